package main

import (
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/demo"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
)

// The demo succeeds and is deterministic for a given seed.
func TestDemo(t *testing.T) {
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
	out := must(t, "demo", "--orders", "300", "--seed", "3")
	checkAudit(t, out)
	for _, b := range a.Budgets {
		contains(t, out, terminal.Major(b.Committed, b.Currency), terminal.Major(b.Available, b.Currency))
	}
}

// The demo can run repeatedly on a persistent store.
func TestDemoOnStore(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		a := decode[demo.Report](t, must(t, "demo", "--orders", "200", "--store", dir, "--json"))
		if !a.OK {
			t.Errorf("demo: %+v", a)
		}
	}
	checkAudit(t, must(t, "audit", "--store", dir))
	fails(t, exitFailed, noEngine, "demo", "--orders", "200", "--store", "fdb:x")
}
