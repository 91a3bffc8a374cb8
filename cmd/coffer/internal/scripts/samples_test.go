package scripts

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// The explorer has printed this script for a fault of format 3. TestScripts shows that it passes without the fault.
func TestPrintedScriptFailsWithItsFault(t *testing.T) {
	printed := readFile(t, "node/internal/explorer/testdata/fault-of-format-3.txt")
	withFault := strings.Replace(printed, "format=newest", "format=3", 1)

	withScript(t, func(s *script) {
		var got, want string
		datadriven.RunTestFromString(s.t, withFault, func(t *testing.T, d *datadriven.TestData) string {
			got, want = s.directive(t, d), d.Expected
			return want
		})

		const pinned = "wallet: 0.00 available, 0.02 held"
		if strings.Contains(got, pinned) || !strings.Contains(want, pinned) {
			s.t.Errorf("format 3 gives\n%sand the script expects\n%s", got, want)
		}
	})
}

func TestExampleForContributors(t *testing.T) {
	example := regexp.MustCompile("(?s)my-fault.txt.*?```text\n(.*?)```").FindStringSubmatch(readFile(t, "CONTRIBUTING.md"))
	if example == nil {
		t.Fatal("CONTRIBUTING.md has no example")
	}
	withScript(t, func(s *script) { datadriven.RunTestFromString(s.t, example[1], s.directive) })
}
