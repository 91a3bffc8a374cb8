// Package breaks reads .ci/breaks.txt, which lists where this tree differs on purpose from what the last release promised.
// Each compatibility gate describes its differences as lines, and fails on those that the list does not allow.
package breaks

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// File is the path of the list in the repository. Its head describes the format.
const File = ".ci/breaks.txt"

// List holds the differences that one gate allows. It is not safe for concurrent use.
type List struct{ entries []*entry }

type entry struct {
	line    string
	pattern *regexp.Regexp
	used    bool
}

// Load returns the list of a gate, given the root of the repository.
func Load(root, gate string) (*List, error) {
	text, err := os.ReadFile(filepath.Join(root, File))
	if err != nil {
		return nil, err
	}

	changelog, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	if err != nil {
		return nil, err
	}
	return parse(string(text), newestSection(string(changelog)), gate)
}

// newestSection returns the changelog's text about the release that is being built.
func newestSection(changelog string) string {
	_, sections, _ := strings.Cut(changelog, "\n## ")
	newest, _, _ := strings.Cut(sections, "\n## ")
	return newest
}

// parse returns the lines of a gate. It fails unless each paragraph begins with a quotation from changes.
func parse(text, changes, gate string) (*List, error) {
	list := &List{}
	announced := false

	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		quotation, isQuotation := strings.CutPrefix(line, "> ")
		difference, isOfGate := strings.CutPrefix(line, gate+": ")

		switch {
		case strings.HasPrefix(line, "#"):
		case line == "":
			announced = false
		case isQuotation && !strings.Contains(changes, quotation):
			return nil, fmt.Errorf("%s quotes what the changelog's newest section does not say: %s", File, quotation)
		case isQuotation:
			announced = true
		case !announced:
			return nil, fmt.Errorf("%s quotes no line of the changelog for this break: %s", File, line)
		case isOfGate:
			pattern := strings.ReplaceAll(regexp.QuoteMeta(difference), `\*`, ".*")
			list.entries = append(list.entries, &entry{line: line, pattern: regexp.MustCompile("(?s)^" + pattern + "$")})
		}
	}
	return list, nil
}

// Allow reports whether a difference is listed, and marks its line as used.
func (l *List) Allow(difference string) bool {
	for _, e := range l.entries {
		if e.pattern.MatchString(difference) {
			e.used = true
			return true
		}
	}
	return false
}

// CheckUsed returns an error if a line has allowed no difference. Call it once the gate has compared everything.
func (l *List) CheckUsed() error {
	var unused []string
	for _, e := range l.entries {
		if !e.used {
			unused = append(unused, e.line)
		}
	}

	if len(unused) > 0 {
		return fmt.Errorf("%s lists what does not differ:\n%s", File, strings.Join(unused, "\n"))
	}
	return nil
}
