package saga

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// Bounds of a saga. Together they ensure that its row fits in one store value.
const (
	// MaxDefinition is the maximum size in bytes of a definition's JSON.
	MaxDefinition = 16 << 10
	MaxSteps      = 16
	// MaxID is the maximum length of a saga ID. It is short enough that a task ID can hold the saga ID, a step name and
	// a message type.
	MaxID = 80
	// MaxInput is the maximum total size in bytes of the names and values in a saga's input.
	MaxInput = 4 << 10
	// MaxWith is the maximum size of a message's "with" object after substitution.
	MaxWith = 32 << 10
	// MaxResult is the maximum size of a response that is kept for later steps.
	MaxResult = 2 << 10
	// MaxStory is the maximum number of lines in a saga's history (Saga.Story).
	MaxStory = 120
	// maxText is the length to which stored errors are truncated.
	maxText = 200
)

const (
	minTimeout      = 100 * time.Millisecond
	maxTimeout      = 2 * time.Minute
	maxQueueTimeout = 30 * 24 * time.Hour
)

var stepName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

// check validates the definition. A rejection names the offending field.
func (d *Definition) check() *ledger.Rejection {
	if r := ledger.CheckID("definition.name", d.Name); r != nil {
		return r
	}
	if len(d.Steps) == 0 || len(d.Steps) > MaxSteps {
		return invalid("definition.steps", fmt.Sprint(len(d.Steps)), fmt.Sprintf("1 to %d", MaxSteps), "is not a valid number of steps")
	}
	if d.Timeout < 0 || time.Duration(d.Timeout) > maxQueueTimeout {
		return invalid("definition.timeout", time.Duration(d.Timeout).String(), "up to "+maxQueueTimeout.String(), "is out of range")
	}
	for i := range d.Steps {
		if r := d.checkStep(i); r != nil {
			r.Field = fmt.Sprintf("definition.steps[%d].%s", i, r.Field)
			return r
		}
	}
	return nil
}

func (d *Definition) checkStep(i int) *ledger.Rejection {
	s := &d.Steps[i]
	switch {
	case !stepName.MatchString(s.Name) || s.Name == "id" || s.Name == "input":
		return invalid("name", quote(s.Name), "up to 32 lower-case letters, digits, - and _, beginning with a letter; not id, and not input", "is not a valid step name")
	case d.Index(s.Name) != i:
		return invalid("name", quote(s.Name), "each name once", "is repeated")
	}
	for j, name := range s.After {
		if index := d.Index(name); index < 0 || index >= i || slices.Index(s.After, name) != j {
			return invalid("after", quote(name), "earlier steps, each once", "does not precede step "+s.Name+", or is repeated")
		}
	}
	if r := s.checkKind(); r != nil {
		return r
	}
	if r := s.checkTimes(); r != nil {
		return r
	}
	return d.checkWith(s)
}

// checkKind requires exactly one of Command, URL and Queue, and validates it.
func (s *Step) checkKind() *ledger.Rejection {
	kinds := 0
	for _, name := range []string{s.Command, s.URL, s.Queue} {
		if name != "" {
			kinds++
		}
	}
	c, known := commands[s.Command]
	u, err := url.Parse(s.URL)
	switch {
	case kinds != 1:
		return invalid("command", fmt.Sprintf("%d of three", kinds), "one of command, url and queue", "must specify exactly one participant")
	case s.Command != "" && !known:
		return invalid("command", quote(s.Command), commandNames(), "is unknown")
	case s.Command != "" && s.Confirm && c.confirm == 0:
		return invalid("confirm", "true", "with reserve, hold_order, a url or a queue", "is not supported by "+s.Command)
	case s.Command != "" && !s.Final && c.cancel == 0:
		return invalid("final", "false", "true", "is required for "+s.Command+", which cannot be cancelled")
	case s.Queue != "":
		return ledger.CheckID("queue", s.Queue)
	case s.URL == "":
		return nil
	case err != nil || len(s.URL) > 2048 || u.Host == "" || u.User != nil || u.Fragment != "":
		return invalid("url", quote(redact.Endpoint(s.URL)), "https://host/path, without user info or a fragment", "is not a valid endpoint")
	case u.Scheme != "https" && (u.Scheme != "http" || !s.Insecure):
		return invalid("url", quote(redact.Endpoint(s.URL)), "https, or http with insecure: true", "is not encrypted")
	}
	return nil
}

func (s *Step) checkTimes() *ledger.Rejection {
	limit, d := maxTimeout, time.Duration(s.Timeout)
	if s.Queue != "" {
		limit = maxQueueTimeout
	}
	if d < minTimeout || d > limit {
		return invalid("timeout", d.String(), minTimeout.String()+" to "+limit.String(), "is out of range")
	}
	p := s.policy(Try)
	switch {
	case p.MaxAttempts > queue.LimitMaxAttempts:
		return invalid("retry.attempts", fmt.Sprint(p.MaxAttempts), fmt.Sprintf("1 to %d", queue.LimitMaxAttempts), "is out of range")
	case p.Base < queue.MinBackoff || p.Base > p.Max || p.Max > queue.LimitBackoff:
		return invalid("retry", p.Base.String()+" to "+p.Max.String(), "first <= longest <= "+queue.LimitBackoff.String(), "is out of range")
	}
	return nil
}

// checkWith checks that each reference in a step's "with" object names the saga's ID, an input or a preceding step.
// Whether the referenced value exists is checked later.
func (d *Definition) checkWith(s *Step) *ledger.Rejection {
	if len(s.With) > 0 && json.Unmarshal(s.With, &map[string]any{}) != nil {
		return invalid("with", "given", "an object", "is not a JSON object")
	}
	earlier := d.predecessors(s)
	for _, ref := range references(s.With) {
		if name, field, _ := strings.Cut(ref, "."); ref != "id" && (name != "input" || field == "") && !slices.Contains(earlier, name) {
			return invalid("with", quote("${"+ref+"}"), "id, input.NAME, or STEP.FIELD of a preceding step", "refers to a value that step "+s.Name+" cannot access")
		}
	}
	return nil
}

var invalid = ledger.Invalid

func tooLarge(field string, size, limit int) *ledger.Rejection {
	return invalid(field, fmt.Sprintf("%d bytes", size), fmt.Sprintf("%d bytes", limit), "is too large")
}

func quote(s string) string { return fmt.Sprintf("%.80q", s) }
