package saga

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// reference matches a placeholder that is substituted at send time: ${id}, ${input.NAME} or ${STEP.FIELD}.
var reference = regexp.MustCompile(`\$\{([^{}]*)\}`)

// references returns the names of the references in a "with" object, without the surrounding ${ and }.
func references(with []byte) (refs []string) {
	for _, m := range reference.FindAllSubmatch(with, -1) {
		refs = append(refs, string(m[1]))
	}
	return refs
}

// expand substitutes the references in a step's "with" object. A string that consists of a single reference is replaced
// by the value itself, which keeps its JSON type and precision.
func (s *Saga) expand(with json.RawMessage) (json.RawMessage, error) {
	if !bytes.Contains(with, []byte("${")) {
		return with, nil
	}
	v, err := decode(with)
	if err != nil {
		return nil, err
	}
	if v, err = (&expander{s, MaxWith}).walk(v); err != nil {
		return nil, err
	}
	out, err := json.Marshal(v)
	if err == nil && len(out) > MaxWith {
		err = errTooLong
	}
	return out, err
}

var errTooLong = fmt.Errorf("the expanded message is too long (allowed: %d bytes)", MaxWith)

// decode decodes JSON without rounding numbers.
func decode(raw []byte) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	return v, d.Decode(&v)
}

// expander substitutes the references of one message. Its field remaining is the number of bytes that substituted
// values may still add. Without that limit, a short definition could expand to a huge message by repeating a long
// value.
type expander struct {
	*Saga
	remaining int
}

// walk substitutes the references in all strings within the decoded JSON value v.
func (f *expander) walk(v any) (_ any, err error) {
	switch v := v.(type) {
	case map[string]any:
		for k := range v {
			if v[k], err = f.walk(v[k]); err != nil {
				return nil, err
			}
		}
	case []any:
		for i := range v {
			if v[i], err = f.walk(v[i]); err != nil {
				return nil, err
			}
		}
	case string:
		return f.expandString(v)
	}
	return v, nil
}

// expandString substitutes the references in one string.
func (f *expander) expandString(t string) (any, error) {
	if m := reference.FindStringSubmatch(t); m != nil && m[0] == t {
		v, isJSON, err := f.value(m[1])
		if isJSON {
			return json.RawMessage(v), err
		}
		return v, err
	}
	var firstErr error
	out := reference.ReplaceAllStringFunc(t, func(ref string) string {
		v, _, err := f.value(ref[2 : len(ref)-1])
		if firstErr == nil {
			firstErr = err
		}
		return v
	})
	return out, firstErr
}

// value returns the value of a reference. A string is returned as is. Any other value is returned as JSON, with isJSON
// set.
func (f *expander) value(ref string) (text string, isJSON bool, err error) {
	name, field, _ := strings.Cut(ref, ".")
	switch name {
	case "id":
		text = f.ID
	case "input":
		text = f.Input[field] // Start checked that it exists
	default:
		if text, isJSON, err = f.result(name, field); err != nil {
			return "", false, err
		}
	}
	if f.remaining -= len(text); f.remaining < 0 {
		return "", false, errTooLong
	}
	return text, isJSON, nil
}

// result returns a field of a step's response, or the whole response if field is empty.
func (s *Saga) result(step, field string) (text string, isJSON bool, err error) {
	p := &s.Steps[s.Definition.Index(step)]
	if len(p.Result) == 0 {
		return "", false, errors.New(strings.TrimSuffix("step "+step+" returned no result: "+p.Error, ": "))
	}
	v, err := decode(p.Result)
	if field != "" {
		for name := range strings.SplitSeq(field, ".") {
			m, _ := v.(map[string]any)
			v = m[name]
		}
	}
	if v == nil || err != nil {
		return "", false, fmt.Errorf("the result of step %s has no %s", step, cmp.Or(field, "value"))
	}
	if text, ok := v.(string); ok {
		return text, false, nil
	}
	b, err := json.Marshal(v)
	return string(b), true, err
}
