package blackbox

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/cmd/coffer/demo"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/ledger/long"
)

// The demo succeeds and is deterministic for a given seed.
func TestDemo(t *testing.T) {
	long.Test(t)
	t.Parallel()
	text := must(t, "demo", "--orders", "300", "--seed", "3", "--json")
	contains(t, text, `"audit":"ok"`)
	a := decode[demo.Report](t, text)
	if a.Audit != "ok" || !a.OK || a.Orders != 300 || a.Entries == 0 || a.Entries != a.Events || len(a.Faults) > 0 {
		t.Errorf("demo: %+v", a)
	}
	for _, l := range a.Lines() {
		if l.Count == 0 {
			t.Errorf("nothing happened of: %s", l.Text)
		}
	}
	out := must(t, "demo", "--orders", "300", "--seed", "3", "--verbose")
	checkAudit(t, out)
	contains(t, out, "chain_intact")
	for _, b := range a.Budgets {
		contains(t, out, terminal.Major(b.Committed, b.Currency), terminal.Major(b.Available, b.Currency))
	}
}

// The demo can run repeatedly on a persistent store. Its output and the next prompt fit a terminal of 80 by 24.
func TestDemoOnStore(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir := t.TempDir()
	if a := decode[demo.Report](t, must(t, "demo", "--orders", "200", "--store", dir, "--json")); !a.OK {
		t.Errorf("demo: %+v", a)
	}
	code, out, errs := coffer(t, "demo", "--orders", "200", "--store", dir)
	checkAudit(t, out)
	lines := slices.Collect(strings.Lines(errs + out))
	tooWide := slices.ContainsFunc(lines, func(l string) bool { return utf8.RuneCountInString(l) > 80 })
	if code != exitOK || len(lines) > 23 || tooWide || strings.Contains(out, "chain_intact") || strings.Contains(out, " 0\n") {
		t.Errorf("exit code %d, %d lines:\n%s%s", code, len(lines), errs, out)
	}
	checkAudit(t, must(t, "audit", "--store", dir))
	fails(t, exitFailed, noEngine, "demo", "--orders", "200", "--store", "fdb:x")
}
