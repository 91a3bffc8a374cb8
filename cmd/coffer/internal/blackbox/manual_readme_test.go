package blackbox

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// readmeSale returns a server after the README's commands, and the paragraphs of the README's sale. The part hold
// shows the cart, and then holds it.
func readmeSale(t *testing.T) (s *served, start, hold, commit string) {
	t.Helper()
	page := readPage(t, "README.md")
	s = dev(t, io.Discard, "--temp")
	for _, step := range transcript(consoleCommand, codeBlocks(page, "console")[0]) {
		s.cli(t, words(step.command)[1:]...)
	}

	source := sampleFor(s.url, codeBlocks(page, "python")[0])
	if found := regexp.MustCompile(`(?m)^\s*(def|for|while|if|try)\b`).FindString(source); found != "" {
		t.Errorf("the sale needs %q", found)
	}

	paragraphs := strings.SplitAfter(source, "\n\n")
	return s, paragraphs[0] + paragraphs[1], paragraphs[2] + paragraphs[3], paragraphs[4]
}

func TestManualReadmeSellsDespiteRefusals(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, c := range map[string]struct {
		before       []string
		typed        string
		due, refused int
	}{
		"empty campaign": {[]string{"campaign defund SPRING --amount 50000"}, "SPRING10", 5000, 1},
		"mistyped code":  {nil, "SPRNG10", 5000, 1},
		"empty card": {[]string{
			"order cart other --currency BRL --item hat=50 --code GIFT-3C5V-8W2Z-K7PA",
			"order commit other --revision 1 --payment-amount 0",
		}, "SPRING10", 9000, 1},
		"nothing due": {[]string{"wallet create c-17 --currency BRL", "wallet grant c-17 --amount 70"}, "SPRING10", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, start, hold, commit := readmeSale(t)
			for _, command := range c.before {
				s.cli(t, words(command)...)
			}

			got := runPython(t, strings.ReplaceAll(start, "SPRING10", c.typed)+hold+commit)
			if want := fmt.Sprintf("due %d refused %d\ncharge %[1]d\nORDER_VERDICT_SHIP\n", c.due, c.refused); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestManualReadmeSellsAfterReloads(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const reloads = 40

	for name, pause := range map[string]string{"holds last": "600s", "holds expire": "960s"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, start, hold, commit := readmeSale(t)
			start += "from uuid import uuid4\n"
			wait := fmt.Sprintf("Client(%q).call('OperatorService/AdvanceClock', duration=%q, idempotency_key=uuid4().hex)\n", s.url, pause)

			got := runPython(t, start+strings.Repeat(hold+wait, reloads)+commit)
			if want := strings.Repeat("due 4000 refused 0\ncharge 4000\n", reloads) + "ORDER_VERDICT_SHIP\n"; got != want {
				t.Errorf("got\n%swant\n%s", got, want)
			}
			s.wantOutput(t, "campaign list", "… 50,000.00 49,990.00 0.00 10.00 …")
		})
	}
}

// The shoes come back before the socks are refunded. The customer has paid 40.00 in money for both.
func TestManualReadmeRefundsEachReturnOnce(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s, start, hold, commit := readmeSale(t)
	source := sampleFor(s.url, codeBlocks(readPage(t, "README.md"), "python")[0])
	socks := strings.TrimPrefix(source, start+hold+commit)
	shoes := strings.NewReplacer("return-1", "return-2", "socks", "shoes").Replace(socks)

	contains(t, runPython(t, source+shoes), " 1600\n", " 2400\n")
}

// An order's own owed_minor covers all of its returns, so a sample may only compare it with zero.
func TestSamplesRefundTheReturnsOwnAmount(t *testing.T) {
	t.Parallel()
	samples := map[string]string{}
	for _, path := range []string{"rpc/client/shop/main.go", "rpc/python/shop.py", "rpc/typescript/shop.ts", "rpc/shop.sh"} {
		samples[path] = readFile(t, filepath.Join(repoRoot, path))
	}
	for path, page := range markdownPages(t) {
		for _, fence := range []string{"go", "python", "ts"} {
			samples[path] += strings.Join(codeBlocks(page, fence), "")
		}
	}

	readsOwed := regexp.MustCompile(`(?i)owed_?minor`)
	isSafe := regexp.MustCompile(`(?i)returned\W+(get|field )?owed_?minor|owed_?minor\W* [!=]==? 0`)
	for path, source := range samples {
		for line := range strings.Lines(source) {
			if readsOwed.MatchString(line) && !isSafe.MatchString(line) {
				t.Errorf("%s reads what the whole order owes: %s", path, line)
			}
		}
	}
}

// The outage recipe's webhook can be delivered again.
func TestManualOutageWebhookRepeats(t *testing.T) {
	long.Test(t)
	t.Parallel()
	page := readPage(t, "docs/recipes/outages.md")
	s := serverAfter(t, codeBlocks(page, "console")...)

	for fence, run := range map[string]func(*testing.T, string) string{"ts": runTypeScript, "python": runPython} {
		t.Run(fence, func(t *testing.T) {
			t.Parallel()
			contains(t, run(t, sampleFor(s.url, codeBlocks(page, fence)[0])), "ORDER_VERDICT_SHIP")
			s.wantOutput(t, "wallet get card-1", "…card-1 ACTIVE 50.00 50.00…")
		})
	}
}

// The programs of the promotions recipe get the tier and the gift of its campaigns.
func TestManualPromotionsInPrograms(t *testing.T) {
	long.Test(t)
	t.Parallel()
	page := readPage(t, "docs/recipes/promotions.md")
	s := serverAfter(t, codeBlocks(page, "console")...)

	for fence, run := range map[string]func(*testing.T, string) string{"ts": runTypeScript, "python": runPython} {
		t.Run(fence, func(t *testing.T) {
			t.Parallel()
			source := codeBlocks(page, fence)[0]
			if printed, documented := run(t, sampleFor(s.url, source)), documentedOutput(source); printed != documented {
				t.Errorf("the code prints\n%sbut the page has\n%s", printed, documented)
			}
		})
	}
}
