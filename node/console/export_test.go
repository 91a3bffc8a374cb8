package console

import (
	"maps"
	"slices"
)

// Views exposes the paths of all pages that are not actions to tests.
func Views() []string { return append(slices.Sorted(maps.Keys(views)), importPath[1:]) }

// Actions exposes the paths of all actions to tests.
func Actions() map[string]string {
	out := map[string]string{}
	for at, a := range maps.All(actions) {
		out[at] = a.procedure
	}
	return out
}

// HasSubject reports whether an action's form is checked against its subject.
func HasSubject(path string) bool { return subjectReaders[path] != nil }

// RewordImport exposes the rewording of an import's advice to tests.
func RewordImport(advice string) string { return new(importData).reword(advice) }
