package scripts

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

var (
	rulesSection = regexp.MustCompile(`(?ms)^// # (?:The r|R)ules$(.*?)^(?:// # |package )`)
	// ruleLine matches a list item, or a row of a table, up to its first colon.
	ruleLine = regexp.MustCompile(`(?m)^//(?: +- | +\d+\. |\t)([^:\n]*)`)
)

func TestEveryRuleHasAScript(t *testing.T) {
	t.Parallel()
	for _, dir := range rulePackages {
		rules := ruleLine.FindAllStringSubmatch(rulesSection.FindString(readFile(t, dir+"/doc.go")), -1)
		if rules == nil {
			t.Errorf("%s/doc.go lists no rules", dir)
		}

		for _, rule := range rules {
			text, _ := os.ReadFile(filepath.Join(root, dir, "testdata", rule[1]+".txt"))
			if !bytes.Contains(text, []byte("\n----\n")) {
				t.Errorf(`%s: the rule %q does not start with "NAME:" for a script testdata/NAME.txt`, dir, rule[1])
			}
		}
	}
}
