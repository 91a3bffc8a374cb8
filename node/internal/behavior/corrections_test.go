//go:build long

package behavior_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// correction allows the differences that match one line of correctionsFile.
type correction struct {
	line    string
	pattern *regexp.Regexp
	used    bool
}

type corrections []*correction

// parseCorrections reads the format that the head of correctionsFile describes.
func parseCorrections(text string) (all corrections, err error) {
	explained := false
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		switch {
		case line == "":
			explained = false
		case strings.HasPrefix(line, "#"):
			explained = true
		case !explained:
			return nil, fmt.Errorf("no comment names the wrong result that this line corrects: %s", line)
		default:
			pattern := strings.ReplaceAll(regexp.QuoteMeta(line), `\*`, ".*")
			all = append(all, &correction{line: line, pattern: regexp.MustCompile("^" + pattern + "$")})
		}
	}
	return all, nil
}

// allow reports whether a difference is listed, and marks its line as used.
func (all corrections) allow(difference string) bool {
	for _, c := range all {
		if c.pattern.MatchString(difference) {
			c.used = true
			return true
		}
	}
	return false
}

func (all corrections) unused() (lines []string) {
	for _, c := range all {
		if !c.used {
			lines = append(lines, c.line)
		}
	}
	return lines
}

func TestCorrections(t *testing.T) {
	listed, err := parseCorrections("# A refund lost credits.\ns #* balance: 90 -> 100\nstale\n")
	check(t, err)

	for line, want := range map[string]bool{
		"s #4 GetWallet balance: 90 -> 100":      true,
		"s #4 GetWallet balance: 90 -> 1000":     false,
		"others #4 GetWallet balance: 90 -> 100": false,
	} {
		if got := listed.allow(line); got != want {
			t.Errorf("%s: allowed is %v, want %v", line, got, want)
		}
	}
	if got := listed.unused(); !slices.Equal(got, []string{"stale"}) {
		t.Errorf("the unused lines are %q, want only stale", got)
	}

	if _, err := parseCorrections("# A reason.\na\n\nb\n"); err == nil {
		t.Error("a paragraph without a reason is accepted")
	}
}
