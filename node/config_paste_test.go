package node

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func TestPastedYAMLNamesItsFault(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"```yaml\ntokens: []\n```\n": "remove the Markdown fence",
		"tokens:\n\t- id: a\n":       "indented with spaces, not tabs",
		"tokens:\u00a0[]\n":          "no-break space",
	} {
		cfg := DefaultConfig()
		_, tokensErr := access.Parse([]byte(text))
		for _, err := range []error{cfg.LoadYAML([]byte(text)), tokensErr} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q gives %v, want %q", text, err, want)
			}
		}
	}
}
