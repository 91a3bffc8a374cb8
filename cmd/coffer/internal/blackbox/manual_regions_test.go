package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// Each client pays an order of eu through us.
func TestManualClientsFollowRegions(t *testing.T) {
	long.Test(t)
	t.Parallel()
	page := readPage(t, "docs/operate/misdirected.md")

	for fence, run := range map[string]func(*testing.T, string) string{"ts": runTypeScript, "python": runPython, "go": runGo} {
		t.Run(fence, func(t *testing.T) {
			t.Parallel()
			regionWith := func(name string) *served {
				s := serverAfter(t, "$ coffer campaign create SPRING --currency BRL --region "+name+"\n$ coffer campaign fund SPRING --amount 100\n")
				s.cli(t, "code", "create", "SPRING", "SPRING10", "--payload", `{"percent":10}`)
				return s
			}
			us, eu := regionWith("us"), regionWith("eu")
			us.cli(t, "region", "add", "eu", "--address", eu.url)

			source := strings.Join(codeBlocks(page, fence), "")
			printed := run(t, sampleFor(us.url, strings.ReplaceAll(source, "http://127.0.0.1:7421", eu.url)))
			if documented := documentedOutput(source); printed != documented {
				t.Errorf("the code prints\n%sbut the page has\n%s", printed, documented)
			}

			contains(t, balancesOf(t, eu, []string{"SPRING"}), `"1000"`)
			if balances := balancesOf(t, us, []string{"SPRING"}); strings.Contains(balances, `"1000"`) {
				t.Errorf("us has spent too: %s", balances)
			}
		})
	}
}
