package capped

import (
	"maps"
	"testing"
)

func TestOnlyANewKeyClearsAFullMap(t *testing.T) {
	t.Parallel()
	var m Map[string, int]
	for i, step := range []struct {
		key  string
		want map[string]int
	}{
		{"a", map[string]int{"a": 0}},
		{"b", map[string]int{"a": 0, "b": 1}},
		{"a", map[string]int{"a": 2, "b": 1}},
		{"c", map[string]int{"c": 3}},
	} {
		m.Put(step.key, i, 2)
		if !maps.Equal(m, step.want) {
			t.Errorf("after step %d the map is %v, want %v", i, m, step.want)
		}
	}
}
