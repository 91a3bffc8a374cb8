package node

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/internal/paste"
)

// LoadYAML overlays a YAML document on c. On error, c is unchanged.
func (c *Config) LoadYAML(raw []byte) error {
	next := *c
	var doc yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(raw))
	if err := d.Decode(&doc); err != nil && !errors.Is(err, io.EOF) {
		return paste.Explain(yamlError(err), raw)
	}
	if err := d.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return errors.New("contains multiple YAML documents; only one is allowed")
	}
	if len(doc.Content) == 0 { // empty, or comments only
		return nil
	}
	w := newYAMLValidator()
	w.checkMapping(doc.Content[0], "")
	if len(w.errs) > 0 {
		return paste.Explain(errors.Join(w.errs...), raw)
	}
	next.ambiguous = strings.Join(append(next.AmbiguousSettings(), w.ambiguous...), " ")
	if err := doc.Decode(&next); err != nil {
		return yamlError(err)
	}
	*c = next
	return nil
}

// AmbiguousSettings names the settings that the loaded files gave as a number such as 12.000, which is read as 12, so that
// the caller can warn about them.
func (c Config) AmbiguousSettings() []string { return strings.Fields(c.ambiguous) }

// yamlError strips the YAML package's prefixes from err.
func yamlError(err error) error {
	var te *yaml.TypeError
	if !errors.As(err, &te) {
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}
	var out []error
	for _, e := range te.Errors {
		out = append(out, errors.New(e))
	}
	return errors.Join(out...)
}

// yamlValidator validates a document against the settings. It runs before the decoder so that errors name YAML keys;
// the decoder's own errors would name Go types.
type yamlValidator struct {
	leaves map[string]setting // the settings, by full name such as expiry.interval
	groups map[string]bool    // the names of sections, such as expiry
	seen   map[visit]bool     // the mappings that were already validated
	errs   []error
	// ambiguous names the settings whose decimal point could be a thousands separator.
	ambiguous []string
}

// visit identifies a mapping that has been validated, and the key prefix under which it appeared.
type visit struct {
	node   *yaml.Node
	prefix string
}

func newYAMLValidator() *yamlValidator {
	scratch := DefaultConfig()
	w := &yamlValidator{leaves: map[string]setting{}, groups: map[string]bool{}, seen: map[visit]bool{}}
	for _, s := range settings(reflect.ValueOf(&scratch).Elem(), "") {
		w.leaves[s.name] = s
		if group, _, nested := strings.Cut(s.name, "."); nested {
			w.groups[group] = true
		}
	}
	return w
}

func (w *yamlValidator) errorf(n *yaml.Node, format string, args ...any) {
	w.errs = append(w.errs, fmt.Errorf("line %d: "+format, append([]any{n.Line}, args...)...))
}

// checkMapping validates the keys of one mapping.
func (w *yamlValidator) checkMapping(n *yaml.Node, prefix string) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if w.seen[visit{n, prefix}] { // stop here, or an alias to its own parent would recurse forever
		return
	}
	w.seen[visit{n, prefix}] = true
	if n.Kind != yaml.MappingNode {
		if n.Tag == "!!null" {
			return
		}
		if prefix == "" {
			w.errorf(n, "the file is %s (allowed: settings, such as listen: %s)", yamlText(n), DefaultListen)
		} else {
			w.errorf(n, "%s is %s (allowed: a group of settings)", strings.TrimSuffix(prefix, "."), yamlText(n))
		}
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		name := prefix + key.Value
		s, leaf := w.leaves[name]
		switch {
		case key.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
			for _, merged := range value.Content {
				w.checkMapping(merged, prefix)
			}
		case key.Tag == "!!merge":
			w.checkMapping(value, prefix)
		case prefix == "" && w.groups[name]:
			w.checkMapping(value, name+".")
		case !leaf:
			w.errorf(key, "unknown key %q; remove it or correct its spelling", key.Value)
		default:
			w.checkValue(s, value)
		}
	}
}

// wholeNumber matches an integer in base 10, such as 1000, 1_000 or 1000.0.
var wholeNumber = regexp.MustCompile(`^([-+]?\d[\d_]*)(?:\.0*)?$`)

// checkValue validates one value. It normalizes numbers and durations, because the decoder would read 010 as 8,
// truncate 1.5 to 1, and reject a duration in days, such as 500d.
func (w *yamlValidator) checkValue(s setting, n *yaml.Node) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n.Tag == "!!null" {
		return // treated as absent
	}
	var err error
	_, isDuration := s.value.Interface().(time.Duration)
	switch {
	case n.Kind != yaml.ScalarNode:
		err = errors.New(s.allowed())
	case isDuration:
		if err = s.set(n.Value); err == nil {
			n.SetString(fmt.Sprint(s.value.Interface()))
		}
	case s.value.CanInt():
		if paste.Grouped(n.Value) {
			w.ambiguous = append(w.ambiguous, s.name)
		}
		if err = s.set(strings.ReplaceAll(wholeNumber.ReplaceAllString(n.Value, "$1"), "_", "")); err == nil {
			n.Tag, n.Style, n.Value = "!!int", 0, fmt.Sprint(s.value.Int())
		}
	case n.Decode(reflect.New(s.value.Type()).Interface()) != nil:
		err = errors.New(s.allowed())
	}
	if err != nil {
		w.errorf(n, "%s is %s (allowed: %w)", s.name, yamlText(n), err)
	}
}

// yamlText formats a value for an error message.
func yamlText(n *yaml.Node) string {
	switch n.Kind {
	case yaml.SequenceNode:
		return "a list"
	case yaml.MappingNode:
		return "a group of settings"
	default:
		return fmt.Sprintf("%.80q", n.Value)
	}
}
