//go:build long

package behavior_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
)

// Placeholders in a recorded response.
const (
	// anyValue stands for a value that differs between runs of the release itself.
	anyValue = "(any)"
	// anyText stands for a sentence or an opaque token, which may change but not vanish.
	anyText = "(text)"
)

type difference struct{ path, was, is string }

func (d difference) String() string { return fmt.Sprintf("%s: %s -> %s", d.path, d.was, d.is) }

// outcomePath is the path of a difference in whether, or why, a call is refused.
const outcomePath = "call"

// differences compares a result with a release's. A recorded response lists zero values too, so a field that it lacks
// was added since, and is no difference.
func differences(was, is result) []difference {
	if was.Refusal != is.Refusal {
		return []difference{{outcomePath, cmp.Or(was.Refusal, "accepted"), cmp.Or(is.Refusal, "accepted")}}
	}
	return compareValues("", was.Response, is.Response)
}

func compareValues(path string, was, is any) (found []difference) {
	switch was := was.(type) {
	case map[string]any:
		if object, ok := is.(map[string]any); ok {
			for _, name := range slices.Sorted(maps.Keys(was)) {
				found = append(found, compareValues(childPath(path, name), was[name], object[name])...)
			}
			return found
		}
	case []any:
		if list, ok := is.([]any); ok && len(list) == len(was) {
			for i := range was {
				found = append(found, compareValues(childPath(path, i), was[i], list[i])...)
			}
			return found
		}
	default:
		text, _ := is.(string)
		if was == is || was == anyValue || was == anyText && text != "" {
			return nil
		}
	}
	return []difference{{path, describe(was), describe(is)}}
}

func describe(v any) string {
	switch v := v.(type) {
	case nil:
		return "unset"
	case map[string]any:
		return "set"
	case []any:
		return fmt.Sprint(len(v), " items")
	default:
		return cmp.Or(fmt.Sprint(v), "empty")
	}
}

func TestDifferences(t *testing.T) {
	for name, c := range map[string]struct{ was, is, want string }{
		"added field":     {`{"response":{"a":[{"b":"1"}]}}`, `{"response":{"a":[{"b":"1","c":"2"}],"d":{}}}`, "[]"},
		"changed amount":  {`{"response":{"a":[{"b":"0"}]}}`, `{"response":{"a":[{"b":"2"}]}}`, "[a.0.b: 0 -> 2]"},
		"added item":      {`{"response":{"a":[]}}`, `{"response":{"a":[1,2]}}`, "[a: 0 items -> 2 items]"},
		"lost message":    {`{"response":{"a":{}}}`, `{"response":{}}`, "[a: set -> unset]"},
		"new message":     {`{"response":{"a":null}}`, `{"response":{"a":{}}}`, "[a: unset -> set]"},
		"placeholders":    {`{"response":{"a":"(text)","b":"(any)"}}`, `{"response":{"a":"new words","b":[]}}`, "[]"},
		"lost text":       {`{"response":{"a":"(text)"}}`, `{"response":{"a":""}}`, "[a: (text) -> empty]"},
		"new refusal":     {`{"response":{}}`, `{"refusal":"GONE"}`, "[call: accepted -> GONE]"},
		"dropped refusal": {`{"refusal":"DEBT_CAP"}`, `{"response":{}}`, "[call: DEBT_CAP -> accepted]"},
	} {
		var was, is result
		check(t, json.Unmarshal([]byte(c.was), &was))
		check(t, json.Unmarshal([]byte(c.is), &is))

		if got := fmt.Sprint(differences(was, is)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
