package saga

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
)

// Definition describes the steps of a saga. Users write it as YAML or JSON; see [Schema].
type Definition struct {
	// Name is a label shared by sagas of the same kind.
	Name string `json:"name"`
	// Timeout limits the total time of the steps, after which the saga is compensated. Zero means no limit.
	Timeout Duration `json:"timeout,omitzero"`
	Steps   []Step   `json:"steps"`

	text string // JSON with defaults filled in
}

// Text returns the definition as JSON, with defaults filled in.
func (d *Definition) Text() string { return d.text }

// RedactedText is like Text, but hides the paths and query values in the steps' URLs.
func (d *Definition) RedactedText() string {
	redacted := *d
	redacted.Steps = slices.Clone(d.Steps)
	for i := range redacted.Steps {
		redacted.Steps[i].URL = redact.Endpoint(redacted.Steps[i].URL)
	}
	text, _ := json.Marshal(&redacted) // cannot fail: it was decoded from JSON
	return string(text)
}

// Step is one participant's part of a saga. Exactly one of Command, URL and Queue is set.
type Step struct {
	// Name identifies the step in references and the history. It consists of lower-case letters, digits, - and _.
	Name string `json:"name"`
	// After lists the steps that must be done first. Nil means the previous step, so steps run in order by default.
	// An empty list starts the step immediately.
	After []string `json:"after,omitzero"`
	// Command is a ledger command: "hold_order", "commit_order", "release_order", "reserve", "commit" or "charge".
	Command string `json:"command,omitempty"`
	// URL receives signed messages over HTTP. Insecure allows http://.
	URL      string `json:"url,omitempty"`
	Insecure bool   `json:"insecure,omitempty"`
	// Queue receives the messages as tasks.
	Queue string `json:"queue,omitempty"`
	// With is the JSON object sent to the participant. Its strings may refer to the saga's ID, its input, and results
	// of earlier steps.
	With json.RawMessage `json:"with,omitempty"`
	// Confirm requests a confirm message once all steps are done.
	Confirm bool `json:"confirm,omitempty"`
	// Final marks a step that cannot be cancelled.
	Final bool `json:"final,omitempty"`
	// Timeout is the time allowed for a response, or for completing a queue task.
	Timeout Duration `json:"timeout,omitzero"`
	Retry   Retry    `json:"retry,omitzero"`
}

// Retry is the retry policy for a try message that gets no response.
type Retry struct {
	// Attempts is the maximum number of times that the message is sent.
	Attempts uint32 `json:"attempts,omitzero"`
	// First is the backoff delay before the first retry. The delay then doubles, up to Longest.
	First   Duration `json:"first,omitzero"`
	Longest Duration `json:"longest,omitzero"`
}

// Duration is a time.Duration that is encoded as a string, such as "15m".
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(b []byte) error {
	v, err := bounds.ParseDuration(string(b))
	*d = Duration(v.Truncate(time.Millisecond))
	return err
}

// Defaults of a step.
const (
	defaultTimeout      = 10 * time.Second
	defaultQueueTimeout = 24 * time.Hour
	defaultAttempts     = 5
	defaultFirstBackoff = time.Second
	defaultMaxBackoff   = time.Minute
)

// Parse decodes a JSON definition, fills in defaults and validates it. The result is shared and must not be modified.
func Parse(text string) (*Definition, *ledger.Rejection) {
	if d := cache.get(text); d != nil {
		return d, nil
	}
	d := &Definition{}
	if len(text) > MaxDefinition {
		return nil, tooLarge("definition", len(text), MaxDefinition)
	}
	if err := decodeStrict([]byte(text), d); err != nil {
		return nil, invalid("definition", "given", "an object that matches the schema (coffer saga schema)", "cannot be read: "+err.Error())
	}
	for i := range d.Steps {
		d.Steps[i].normalize(d.Steps[:i])
	}
	if r := d.check(); r != nil {
		return nil, r
	}
	encoded, err := json.Marshal(d)
	if err != nil {
		return nil, invalid("definition", "given", "JSON", "cannot be encoded: "+err.Error())
	}
	if len(encoded) > MaxDefinition { // defaults and escaping add bytes
		return nil, tooLarge("definition", len(encoded), MaxDefinition)
	}
	if d, err = Stored(string(encoded)); err != nil {
		return nil, invalid("definition", "given", "JSON", "cannot be decoded after encoding: "+err.Error())
	}
	cache.put(text, d)
	return d, nil
}

// Stored decodes the Text of a previously accepted definition. It skips validation, so that running sagas can finish
// even if the rules change.
func Stored(text string) (*Definition, error) {
	if d := cache.get(text); d != nil {
		return d, nil
	}
	d := &Definition{text: text}
	if err := json.Unmarshal([]byte(text), d); err != nil {
		return nil, err
	}
	cache.put(text, d)
	return d, nil
}

// cache holds recently parsed definitions by text. Most sagas share a few definitions.
var cache definitionCache

type definitionCache struct {
	mu     sync.RWMutex
	byText capped.Map[string, *Definition]
}

// maxCached is the size at which the cache is cleared.
const maxCached = 256

func (k *definitionCache) get(text string) *Definition {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.byText[text]
}

func (k *definitionCache) put(text string, d *Definition) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.byText.Put(strings.Clone(text), d, maxCached)
}

// normalize fills in the step's defaults, given the steps that precede it in the definition.
func (s *Step) normalize(earlier []Step) {
	if s.After == nil {
		s.After = []string{}
		if len(earlier) > 0 {
			s.After = append(s.After, earlier[len(earlier)-1].Name)
		}
	}
	fill := func(d *Duration, def time.Duration) {
		if *d == 0 {
			*d = Duration(def)
		}
	}
	if s.Queue != "" {
		fill(&s.Timeout, defaultQueueTimeout)
	}
	fill(&s.Timeout, defaultTimeout)
	fill(&s.Retry.First, defaultFirstBackoff)
	fill(&s.Retry.Longest, max(defaultMaxBackoff, time.Duration(s.Retry.First)))
	if s.Retry.Attempts == 0 {
		s.Retry.Attempts = defaultAttempts
	}
	// Re-encode With, so that a JSON escape cannot hide a ${...} reference from validation.
	if v, err := decode(s.With); err == nil {
		// Rewrite a TTL given in days, as stored sagas have it, so that a repeated start has the same definition.
		if with, ok := v.(map[string]any); ok && s.Command != "" {
			ttl, _ := with["ttl"].(string)
			if d, err := bounds.ParseDuration(ttl); err == nil && strings.Contains(ttl, "d") {
				with["ttl"] = d.String()
			}
		}
		s.With, _ = json.Marshal(v)
	}
}

// decodeStrict decodes a single JSON value and rejects unknown fields.
func decodeStrict(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "json: "))
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the JSON value")
	}
	return nil
}

// predecessors returns the names of the steps that s depends on, directly or transitively.
func (d *Definition) predecessors(s *Step) []string {
	names := slices.Clone(s.After)
	for i := d.Index(s.Name) - 1; i >= 0; i-- {
		if !slices.Contains(names, d.Steps[i].Name) {
			continue
		}
		for _, name := range d.Steps[i].After {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// Index returns the index of the named step, or -1.
func (d *Definition) Index(step string) int {
	return slices.IndexFunc(d.Steps, func(s Step) bool { return s.Name == step })
}
