package scripts

import (
	"regexp"
	"testing"

	"github.com/cockroachdb/datadriven"
)

func TestExampleForContributors(t *testing.T) {
	example := regexp.MustCompile("(?s)my-fault.txt.*?```text\n(.*?)```").FindStringSubmatch(readFile(t, "CONTRIBUTING.md"))
	if example == nil {
		t.Fatal("CONTRIBUTING.md has no example")
	}
	withScript(t, func(s *script) { datadriven.RunTestFromString(s.t, example[1], s.directive) })
}
