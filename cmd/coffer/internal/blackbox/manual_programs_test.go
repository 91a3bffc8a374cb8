package blackbox

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/node"
)

// patientSamples lengthens the deadlines of the manual's samples, so that a busy machine cannot fail them.
var patientSamples = strings.NewReplacer(
	`:7420").orders`, `:7420", deadline=60).orders`,
	`:7420" });`, `:7420", deadlineMs: 60000 });`,
	", regions={", ", deadline=60, regions={",
	", regions: {", ", deadlineMs: 60000, regions: {",
	"deadline=5)", "deadline=60)",
	"deadlineMs: 5000 ", "deadlineMs: 60000 ",
	", 5*time.Second)", ", time.Minute)",
	"curl -sS -m 5 ", "curl -sS -m 60 ",
)

// patientGo gives a Go sample a deadline of a minute, in nanoseconds because the sample need not import time.
var patientGo = strings.NewReplacer("ctx := context.Background()", "ctx, _ := context.WithTimeout(context.Background(), 60e9)")

// sampleFor adapts a sample of the manual to a test's server.
func sampleFor(serverURL, source string) string {
	return strings.ReplaceAll(patientSamples.Replace(source), "http://"+node.DefaultListen, serverURL)
}

// documentedOutput returns what a program prints according to its comments.
func documentedOutput(source string) (output string) {
	for _, m := range printedLine.FindAllStringSubmatch(source, -1) {
		output += m[1] + "\n"
	}
	return output
}

// manualProgram is all blocks of a page in one language.
type manualProgram struct {
	path, fence string
	run         func(*testing.T, string) string
	// payers is set if the program replaces the console blocks before it but the first. It names the budgets and wallets
	// that must then end with the same balances.
	payers []string
}

var manualPrograms = []manualProgram{
	{"README.md", "python", runPythonApart, nil},
	{"docs/integrate.md", "python", runPython, nil},
	{"docs/integrate.md", "ts", runTypeScript, nil},
	{"docs/recipes/checkout-go.md", "go", runGo, nil},
	{"docs/recipes/model-calls.md", "go", runGo, nil},
	{"docs/recipes/model-calls.md", "python", runAsyncPython, nil},
	{"docs/recipes/selling-credits.md", "python", runPythonApart, nil},

	{"docs/recipes/checkout.md", "python", runPython, []string{"SUMMER"}},
	{"docs/recipes/checkout.md", "ts", runTypeScript, []string{"SUMMER"}},
	{"docs/recipes/outages.md", "python", runPython, []string{"card-1"}},
	{"docs/recipes/outages.md", "ts", runTypeScript, []string{"card-1"}},
	{"docs/recipes/refunds.md", "python", runPython, []string{"SUMMER", "card-1"}},
	{"docs/recipes/refunds.md", "ts", runTypeScript, []string{"SUMMER", "card-1"}},
}

// check runs the program after the first console block of its page, which has the given steps. It must print what its
// comments say. check returns the server.
func (p manualProgram) check(t *testing.T, page string, steps []transcriptStep) *served {
	t.Helper()
	setup := transcript(consoleCommand, codeBlocks(page, "console")[0])
	s := serverAfterSteps(t, steps[:len(setup)])
	source := strings.Join(codeBlocks(page, p.fence), "")

	printed := p.run(t, sampleFor(s.url, source))
	documented := documentedOutput(source)
	if printed == "" || printed != documented {
		t.Errorf("the code prints\n%sbut the page has\n%s", printed, documented)
	}
	return s
}

// After a page's first console block, its program prints what its comments say.
func TestManualPrograms(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, p := range manualPrograms {
		if p.payers != nil {
			continue // see TestManualRecipesInEachLanguage
		}
		t.Run(p.path+"/"+p.fence, func(t *testing.T) {
			t.Parallel()
			page := readPage(t, p.path)
			p.check(t, page, consoleSteps(page))
		})
	}
}

// The meter bills each call once, despite cancellations, outages and a crash.
func TestPythonMeter(t *testing.T) {
	long.Test(t)
	t.Parallel()
	python := pythonWithAiohttp(t)

	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	args := []string{"env", "PYTHONPATH=python"}
	for _, role := range []string{"operator", "service", "approver"} {
		var token, problem strings.Builder
		create := []string{"coffer", "token", "new", "--id", role, "--person", role, "--role", role, "--tenant", "*", "--file", tokens}
		if run(t.Context(), create, &token, &problem, nil) != 0 {
			t.Fatal(problem.String())
		}
		args = append(args, "COFFER_TEST_TOKEN_"+strings.ToUpper(role)+"="+strings.TrimSpace(token.String()))
	}

	// The stories advance the clock by years, which is slow on a server that has the tenants of the other tests.
	for _, modules := range [][]string{
		{"test_meter", "test_meter_faults", "test_meter_holds", "test_meter_journals", "test_meter_recipe", "test_meter_totals", "test_meter_usage"},
		{"test_stories"},
	} {
		s := dev(t, io.Discard, "--temp", "--tokens", tokens)
		unittest := []string{"COFFER_TEST_SERVER=" + s.url, python, "-m", "unittest"}

		out := foreign(t, "Python", slices.Concat(args, unittest, modules)...)
		contains(t, out, "\nOK\n") // and so nothing was skipped
	}
}

// Billing leaves each wallet with what was paid for, in any order of webhooks and despite crashes.
func TestPythonBilling(t *testing.T) {
	long.Test(t)
	t.Parallel()
	python := pythonWithAiohttp(t)
	s := dev(t, io.Discard, "--temp")

	for _, module := range []string{"test_billing", "test_billing_periods", "test_billing_refunds", "test_billing_upgrade"} {
		out := foreign(t, "Python", "env", "PYTHONPATH=python", "COFFER_TEST_SERVER="+s.url, python, "-m", "unittest", module)
		contains(t, out, "\nOK\n") // and so nothing was skipped
	}
}

func runGo(t *testing.T, source string) string {
	t.Helper()
	source = patientGo.Replace(source)
	file := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	return foreign(t, "Go", "go", "run", file)
}

// runPythonApart runs a program in a directory of its own.
func runPythonApart(t *testing.T, source string) string {
	t.Helper()
	return runApart(t, "python3", source)
}

// runAsyncPython is like runPythonApart, for a program that needs aiohttp.
func runAsyncPython(t *testing.T, source string) string {
	t.Helper()
	return runApart(t, pythonWithAiohttp(t), source)
}

func runApart(t *testing.T, python, source string) string {
	t.Helper()
	const script = `export PYTHONPATH="$PWD/python" PYTHONDONTWRITEBYTECODE=1 && cd "$0" && exec "$@"`
	return foreign(t, "Python", "sh", "-c", script, t.TempDir(), python, "-c", source)
}

// pythonWithAiohttp returns an interpreter that has aiohttp, or skips the test. Debian's package serves only the
// system's interpreter, which need not be the first on the path.
func pythonWithAiohttp(t *testing.T) string {
	t.Helper()
	for _, python := range []string{"python3", "/usr/bin/python3"} {
		err := exec.CommandContext(t.Context(), python, "-c", "import aiohttp").Run()
		if err == nil {
			return python
		}
	}

	t.Skip("Python: aiohttp is not installed")
	return ""
}
