package scripts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard"
)

// variant is what sets a node apart from the others of its story.
type variant struct {
	// format is the format in which the store was created.
	format uint64
	// raisedAt is the position of the step before which the store was raised, if it was.
	raisedAt string
	// apart is set if no two campaigns share a transaction.
	apart bool
	// correlation is added to each request that has no correlation ID.
	correlation string
}

// tracingID is the text that the ledger itself shows for free credits, and so the likeliest to be misread.
const tracingID = "$free"

func (v variant) isRaised() bool { return v.raisedAt != "" }

func (v variant) isOld() bool { return v.format < schema.MaxFormat && !v.isRaised() }

// blame adds the variant to an error, which may be nil.
func (v variant) blame(err error) error {
	switch {
	case err == nil:
		return nil
	case v.isRaised():
		return fmt.Errorf("raised from format %d before %s: %w", v.format, filepath.Base(v.raisedAt), err)
	case v.apart:
		return fmt.Errorf("with campaigns on different nodes: %w", err)
	case v.correlation != "":
		return fmt.Errorf("with the correlation ID %s: %w", v.correlation, err)
	default:
		return fmt.Errorf("in format %d: %w", v.format, err)
	}
}

// formatOption matches a heading that selects an older format.
var formatOption = regexp.MustCompile(`(?m)^(?:story|given)\b.* format=(\d+)`)

// startNamedNodes starts a node in the newest format, and one in each format that a file selects.
func (s *script) startNamedNodes(file string) {
	text, err := os.ReadFile(file)
	s.must(err)

	first := newNode(s, schema.MaxFormat)
	s.newest, s.nodes = first.services, []*node{first}

	for _, option := range formatOption.FindAllStringSubmatch(string(text), -1) {
		format, _ := strconv.ParseUint(option[1], 10, 64)
		if !slices.ContainsFunc(s.nodes, func(n *node) bool { return n.format == format }) {
			s.nodes = append(s.nodes, newNode(s, format))
		}
	}
}

func (s *script) startAllVariants() {
	first := newNode(s, schema.MaxFormat)
	s.newest, s.comparesVariants = first.services, true

	apart, traced := first.fork(), first.fork()
	apart.apart = true
	traced.correlation = tracingID
	s.nodes = []*node{first, apart, traced}

	for format := uint64(schema.Format2); format < schema.MaxFormat; format++ {
		s.nodes = append(s.nodes, newNode(s, format))
	}
}

// selectNodes applies the options since and format. Only a story has other arguments, which are its title.
func (s *script) selectNodes(heading string, args []datadriven.CmdArg) error {
	for _, arg := range args {
		isOption := len(arg.Vals) > 0
		if !isOption && heading == "story" {
			continue
		}
		if !isOption {
			return fmt.Errorf("%s is no option of %s: begin the commands on the next line", arg, heading)
		}

		format, _ := strconv.ParseUint(arg.Vals[0], 10, 64)
		if arg.Vals[0] == "newest" {
			format = schema.MaxFormat
		}
		only := slices.IndexFunc(s.nodes, func(n *node) bool { return n.format == format })

		switch {
		case arg.Key == "since" && format >= schema.Format2 && format <= s.nodes[0].format:
			s.nodes = slices.DeleteFunc(s.nodes, func(n *node) bool { return n.format < format })
		case arg.Key == "format" && only >= 0:
			s.nodes = []*node{s.nodes[only]}
		default:
			return fmt.Errorf("%s is not since=N or format=N with a format that has run the steps so far", arg)
		}
	}
	return nil
}

// run runs a step on all nodes, and returns its result with the differences of older formats.
func (s *script) run(st step) (string, error) {
	if len(st.lines) == 0 {
		return "", nil
	}
	if s.comparesVariants {
		if err := s.raiseCopies(); err != nil {
			return "", err
		}
	}

	s.sent = map[string]exchange{}
	var remaining []*node
	for _, n := range s.nodes {
		err := n.run(st)
		if errors.Is(err, errLacksCall) {
			continue
		}
		if err != nil {
			return "", n.blame(err)
		}
		remaining = append(remaining, n)
	}

	s.nodes = remaining
	if !s.comparesVariants {
		return s.nodes[0].result, nil
	}
	return s.compare()
}

// errLacksCall ends the story for a node whose format is too old for a command.
var errLacksCall = errors.New("the format lacks this call")

// raiseCopies adds a raised copy of each node of an older format, unless the last copy had the same rows.
func (s *script) raiseCopies() error {
	for _, old := range s.nodes[1:] {
		if !old.isOld() || len(old.history) == 0 || old.copied == old.rows.Version() {
			continue
		}
		old.copied = old.rows.Version()

		n := old.fork()
		n.resume()
		if err := n.raise(s.newest); err != nil {
			return n.blame(err)
		}
		s.nodes = append(s.nodes, n)
	}
	return nil
}

// compare returns the first node's result, followed by the results that differ.
func (s *script) compare() (string, error) {
	want := s.nodes[0].result
	old, raised := differences{}, differences{}

	for _, n := range s.nodes { // a raised node follows its original
		switch {
		case n.result == want:
		case n.isOld():
			old.add(n)
		case !n.isRaised():
			return "", n.blame(fmt.Errorf("the result is\n%sinstead of\n%s", n.result, want))
		case !slices.Contains(old[n.result], n.format):
			raised.add(n)
		}
	}
	return want + old.text("format", "formats") + raised.text("raised from", "raised from"), nil
}

// differences holds the sorted formats that gave each result.
type differences map[string][]uint64

func (d differences) add(n *node) {
	formats := append(d[n.result], n.format)
	slices.Sort(formats)
	d[n.result] = slices.Compact(formats)
}

// text lists each result under a heading for one or several formats, the oldest first.
func (d differences) text(one, several string) (text string) {
	oldestFirst := func(x, y string) int { return cmp.Or(slices.Compare(d[x], d[y]), cmp.Compare(x, y)) }

	for _, result := range slices.SortedFunc(maps.Keys(d), oldestFirst) {
		formats := d[result]
		first, last := formats[0], formats[len(formats)-1]
		switch {
		case first == last:
			text += fmt.Sprintf("%s %d:\n", one, first)
		case int(last-first) == len(formats)-1:
			text += fmt.Sprintf("%s %d-%d:\n", several, first, last)
		default:
			text += fmt.Sprintf("%s %d:\n", several, formats)
		}
		text += result
	}
	return text
}

// differenceHeading matches the headings that [differences.text] writes.
var differenceHeading = regexp.MustCompile(`(?m)^(?:formats?|raised from) [-\d\[\] ]+:$`)

// listedDifferences returns the part of an expected result that belongs to the older formats.
func listedDifferences(expected string) string {
	heading := differenceHeading.FindStringIndex(expected)
	if heading == nil {
		return ""
	}
	return expected[heading[0]:]
}

// keepApart makes the orders of a story go through their phases on every node, so that the quick test has them as well.
func keepApart(n *node, _ []string) error {
	n.apart = true
	n.exec.SetPeers(nodePerBucket{n.exec})
	return nil
}

// nodePerBucket lets one executor play a node for each bucket.
type nodePerBucket struct{ exec *shard.Executor }

func (nodePerBucket) Prefer(b ledger.BucketID) string { return b.String() }

func (p nodePerBucket) PreferIndex(b ledger.BucketID) string { return p.Prefer(b) }

func (p nodePerBucket) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return p.exec.Local().DoAll(ctx, cmds), nil
}

// correlate gives a request and its items the correlation ID id, where they have none.
func correlate(m protoreflect.Message, id string) {
	if f := m.Descriptor().Fields().ByName("correlation_id"); f != nil && !m.Has(f) {
		m.Set(f, protoreflect.ValueOfString(id))
	}

	for f, v := range m.Range {
		for i := 0; f.IsList() && f.Message() != nil && i < v.List().Len(); i++ {
			correlate(v.List().Get(i).Message(), id)
		}
	}
}
