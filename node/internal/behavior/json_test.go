//go:build long

package behavior_test

import (
	"encoding/json"
	"fmt"
	"strings"
)

// The functions of this file work on decoded JSON. A path is like "wallet.grants.0.leftMinor".

func toJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // v was decoded from JSON
	}
	return string(text)
}

func childPath(path string, name any) string {
	return strings.TrimPrefix(fmt.Sprint(path, ".", name), ".")
}

// rewrite returns a copy of v in which f has replaced each value, from the outside in.
func rewrite(path string, v any, f func(path string, v any) any) any {
	switch v := f(path, v).(type) {
	case map[string]any:
		object := make(map[string]any, len(v))
		for name, field := range v {
			object[name] = rewrite(childPath(path, name), field, f)
		}
		return object
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i] = rewrite(childPath(path, i), item, f)
		}
		return list
	default:
		return v
	}
}

// stringsOf returns the strings in v that are not empty, by path.
func stringsOf(v any) map[string]string {
	found := map[string]string{}
	rewrite("", v, func(path string, v any) any {
		if text, _ := v.(string); text != "" {
			found[path] = text
		}
		return v
	})
	return found
}
