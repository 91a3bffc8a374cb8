package blackbox

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

var (
	// printedLine matches a print statement, whose comment states its output.
	printedLine = regexp.MustCompile(`(?m)^[ \t]*(?:console\.log|print|fmt\.Println)\(.* (?://|#) (.*)$`)
	// balancesObject matches the balances of a budget or wallet in JSON.
	balancesObject = regexp.MustCompile(`"balances":\s*\{[^}]*\}`)
)

// A recipe's TypeScript and Python replace the console blocks before them but the first. They print what their comments
// say, and leave the same balances as the commands.
func TestManualRecipesInEachLanguage(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, p := range manualPrograms {
		if p.payers == nil {
			continue // see TestManualPrograms
		}
		t.Run(p.path+"/"+p.fence, func(t *testing.T) {
			t.Parallel()
			page := readPage(t, p.path)
			commands := consoleSteps(page[:strings.LastIndex(page, "```python")])

			want := balancesOf(t, serverAfterSteps(t, commands), p.payers)
			if got := balancesOf(t, p.check(t, page, commands), p.payers); got != want {
				t.Errorf("the code leaves\n%sbut the commands leave\n%s", got, want)
			}
		})
	}
}

// serverAfter returns a new server on which the console blocks have run.
func serverAfter(t *testing.T, blocks ...string) *served {
	t.Helper()
	return serverAfterSteps(t, transcript(consoleCommand, strings.Join(blocks, "")))
}

func serverAfterSteps(t *testing.T, steps []transcriptStep) *served {
	t.Helper()
	session := newShellSession(t)
	for _, step := range steps {
		if output, ok := session.follow(t, step); !ok {
			t.Fatalf("%s\nprints\n%s", step.command, output)
		}
	}
	return session.server
}

func balancesOf(t *testing.T, s *served, payers []string) (all string) {
	t.Helper()
	for _, name := range payers {
		balances := balancesObject.FindString(s.cli(t, "campaign", "get", name, "--json"))
		contains(t, balances, "committed_minor")
		all += balances + "\n"
	}
	return all
}

func runPython(t *testing.T, source string) string {
	t.Helper()
	return foreign(t, "Python", "env", "PYTHONPATH=python", "python3", "-c", source)
}

// runTypeScript checks the types of a program, because the client ignores unknown fields, and then runs it.
func runTypeScript(t *testing.T, source string) string {
	t.Helper()
	return foreign(t, "TypeScript", "sh", "-c", `cd typescript && node "$0"`, compileTypeScript(t, source))
}

// compileTypeScript returns the path of the program's JavaScript.
func compileTypeScript(t *testing.T, source string) string {
	t.Helper()
	const script = `cd typescript && mkdir -p "$0/node_modules/@coffer-ledger" &&
		ln -s "$PWD" "$0/node_modules/@coffer-ledger/client" &&
		node_modules/.bin/tsc --strict --skipLibCheck --module nodenext --lib es2022 --types node "$0/page.mts"`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "page.mts"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	foreign(t, "TypeScript", "sh", "-c", script, dir)
	return filepath.Join(dir, "page.mjs")
}

// Each client bills a debt of 5,000 credits with an overage grant, at a cent each.
func TestClientsBillOverage(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for language, c := range map[string]struct {
		run    func(*testing.T, string) string
		source string
	}{
		"TypeScript": {runTypeScript, `import { Coffer } from "@coffer-ledger/client";
const { wallets } = new Coffer({ baseUrl: "http://127.0.0.1:7420" });
const billed = await wallets.grant({ wallet: "acme", currency: "CREDIT", overage: true, amountMinor: 100_000,
  priceMinor: 100_000, priceCurrency: "USD", idempotencyKey: "overage" });
console.log(billed.overageMinor, billed.overagePriceMinor, billed.wallet.balanceMinor);
`},
		"Python": {runPython, `from coffer import Client
credits = Client("http://127.0.0.1:7420", deadline=5).credits
billed = credits.grant(wallet="acme", currency="CREDIT", overage=True, amount_minor=100_000,
                       price_minor=100_000, price_currency="USD", idempotency_key="overage")
print(billed["overage_minor"], billed["overage_price_minor"], billed["wallet"]["balance_minor"])
`},
	} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			s := serverAfter(t, "$ coffer wallet create acme --currency CREDIT --overdraft 100000\n"+
				"$ coffer charge create j-1 --wallet acme --amount 5000\n")

			if got, want := c.run(t, sampleFor(s.url, c.source)), "5000 5000 0\n"; got != want {
				t.Errorf("the credits, their price and the balance are %q, want %q", got, want)
			}
		})
	}
}
