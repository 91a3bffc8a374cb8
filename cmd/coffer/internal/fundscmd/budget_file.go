package fundscmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/paste"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// A campaign file has one YAML document for each campaign. Its keys are the flags of "campaign create", and the parser of
// that command reads their values, so the two cannot differ.

const (
	maxCampaignFile = 1 << 20

	campaignKey = "campaign"
	discountKey = "discount"
	// none stands for a setting that is not set. Unlike an omitted key, it removes the setting.
	none = "none"
)

// removable lists the keys that take none. In quotes, the word is a text like any other.
var removable = []string{
	"name", "starts", "ends", "uses", "per-customer", "limit", "alert-spent", "alert-dry", "reversal-sink", "retention", discountKey,
}

// statedCampaign is a document of a campaign file.
type statedCampaign struct {
	flags   budgetCreate
	request *cofferv1.CreateBudgetRequest
	funds   int64
	// states has the document's keys, other than those inside its discount.
	states map[string]bool
}

// readCampaignFile returns the campaigns of a file, or a usage error for the first one that is invalid.
func readCampaignFile(path string) (campaigns []*statedCampaign, _ error) {
	text, err := cli.ReadText(path, maxCampaignFile)
	if err != nil {
		return nil, err
	}

	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)

		switch isEnd := errors.Is(err, io.EOF); {
		case isEnd && len(campaigns) == 0:
			return nil, cli.Usagef("%s has no campaign", path)
		case isEnd:
			return campaigns, nil
		case err != nil:
			return nil, cli.Usagef("%s: %v", path, paste.Explain(err, text))
		case isNull(document.Content[0]):
			continue
		}

		campaign, err := readCampaign(document.Content[0])
		if err != nil {
			return nil, cli.Usagef("%s: %v", path, paste.Explain(err, text))
		}

		id := campaign.flags.Budget
		if slices.ContainsFunc(campaigns, func(other *statedCampaign) bool { return other.flags.Budget == id }) {
			return nil, cli.Usagef("%s has the campaign %s twice", path, id)
		}
		campaigns = append(campaigns, campaign)
	}
}

// fileFlags has the flags of "campaign create" without that command's check of a launch, because a file may omit the funds.
type fileFlags struct {
	budgetCreate `embed:""`
}

// Check records which flags were given.
func (f *fileFlags) Check(given map[string]bool) error {
	f.given = given
	return nil
}

// flagName matches a flag in a message, which a file writes without the dashes.
var flagName = regexp.MustCompile(`(^|\s)--([a-z])`)

func readCampaign(document *yaml.Node) (*statedCampaign, error) {
	var flags fileFlags
	parser := kong.Must(&flags, commandline.Values(), kong.NoDefaultHelp())

	line := newCommandLine(parser)
	states, err := line.add(document, line.settings)
	switch {
	case err != nil:
		return nil, err
	case !states[campaignKey] || !states["currency"]:
		return nil, fmt.Errorf("line %d: a campaign needs the keys %s and currency", document.Line, campaignKey)
	}

	stated := &statedCampaign{states: states}
	if _, err = (&commandline.Reader{Parser: parser}).Read(append(line.args, "--", line.campaign)); err == nil {
		err = stated.read(flags.budgetCreate)
	}
	if err != nil {
		return nil, fmt.Errorf("campaign %s: %s", line.campaign, flagName.ReplaceAllString(err.Error(), "$1$2"))
	}
	return stated, nil
}

// read converts the flags, and rejects what the server would, so that a dry run does too.
func (s *statedCampaign) read(flags budgetCreate) (err error) {
	s.flags = flags
	if s.request, err = flags.request(); err != nil {
		return err
	}
	if s.funds, err = terminal.ParseMajor("funds", cmp.Or(flags.Funds, "0"), flags.Currency); err != nil {
		return err
	}

	command, invalid := convert.CreateOf("any", s.request)
	if invalid == nil {
		command = command.Normalize()
		invalid = command.Validate()
	}
	if invalid != nil {
		return errors.New(invalid.Reason())
	}
	return nil
}

// commandLine collects the arguments that a document stands for.
type commandLine struct {
	// settings and terms have the keys of a campaign and of its discount. The value says whether a key takes a list.
	settings, terms map[string]bool

	campaign string
	args     []string
}

func newCommandLine(parser *kong.Kong) *commandLine {
	l := &commandLine{settings: map[string]bool{campaignKey: false, discountKey: false}, terms: map[string]bool{}}
	for _, f := range kong.Must(&discountFlags{}, commandline.Values(), kong.NoDefaultHelp()).Model.Flags {
		l.terms[f.Name] = f.IsSlice()
	}

	for _, f := range parser.Model.Flags {
		f.Tag.Sep = -1 // an item of a list may have a comma
		if _, isTerm := l.terms[f.Name]; !isTerm {
			l.settings[f.Name] = f.IsSlice()
		}
	}
	return l
}

// add adds the arguments for a mapping with some of the allowed keys, and returns which it has.
func (l *commandLine) add(mapping *yaml.Node, allowed map[string]bool) (map[string]bool, error) {
	if mapping.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("line %d: expected keys with values, such as \"percent: 10\" below \"discount:\"", mapping.Line)
	}

	has := map[string]bool{}
	for pair := range slices.Chunk(mapping.Content, 2) {
		key, value := pair[0], pair[1]
		takesList, isKnown := allowed[key.Value]

		var err error
		switch {
		case !isKnown:
			err = fmt.Errorf("line %d: the key %.40q %s", key.Line, key.Value, l.adviceFor(key.Value, allowed))
		case has[key.Value]:
			err = fmt.Errorf("line %d: %s is there twice; a line with --- begins the next campaign", key.Line, key.Value)
		default:
			err = l.addValue(key.Value, value, takesList)
		}
		if err != nil {
			return nil, err
		}
		has[key.Value] = true
	}
	return has, nil
}

func (l *commandLine) adviceFor(unknown string, allowed map[string]bool) string {
	if _, isTerm := l.terms[unknown]; isTerm {
		return "belongs below \"discount:\", indented"
	}
	return "is unknown here (allowed: " + strings.Join(slices.Sorted(maps.Keys(allowed)), ", ") + ")"
}

func (l *commandLine) addValue(key string, value *yaml.Node, takesList bool) error {
	isNone := value.Value == none && value.Style == 0

	switch {
	case isNull(value):
		return fmt.Errorf("line %d: %s has no value; give it one, or remove the line", value.Line, key)
	case isNone && slices.Contains(removable, key):
		return nil
	case isNone && key != campaignKey: // "except: none" is not meant as a tag, nor "code: none" as a code
		return fmt.Errorf("line %d: %s cannot be %s; remove the line, or put the word in quotes", value.Line, key, none)
	case key == discountKey:
		_, err := l.add(value, l.terms)
		return err
	}

	items, ok := textsOf(value, takesList)
	if !ok {
		return fmt.Errorf("line %d: %s takes %s", value.Line, key, map[bool]string{false: "one value", true: "a list such as [a, b]"}[takesList])
	}

	if key == campaignKey {
		l.campaign = items[0]
		return nil
	}
	for _, item := range items {
		l.args = append(l.args, "--"+key+"="+item)
	}
	return nil
}

// textsOf returns a value as it is spelled, so that the code 010 stays 010. A list may lack its brackets.
func textsOf(value *yaml.Node, takesList bool) (texts []string, ok bool) {
	switch {
	case value.Kind == yaml.ScalarNode && takesList:
		for item := range strings.SplitSeq(value.Value, ",") {
			texts = append(texts, strings.TrimSpace(item))
		}
		return texts, true
	case value.Kind == yaml.ScalarNode:
		return []string{value.Value}, true
	}

	for _, item := range value.Content {
		if item.Kind != yaml.ScalarNode || isNull(item) {
			return nil, false
		}
		texts = append(texts, item.Value)
	}
	return texts, takesList && value.Kind == yaml.SequenceNode
}

func isNull(value *yaml.Node) bool { return value.ShortTag() == "!!null" }
