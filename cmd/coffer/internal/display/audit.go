package display

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// AuditTable prints a report. It lists the checks that failed, or every check if verbose is set.
func AuditTable(c *cli.Context, r *cofferv1.AuditReport, verbose bool) {
	passed := 0
	t := c.Table([]string{"check", "checked", "problems", "invariant"}, "checked", "problems")
	for _, k := range r.Checks {
		if k.Problems == 0 {
			passed++
		}
		if verbose || k.Problems > 0 {
			t.Row(k.Name, k.Checked, k.Problems, c.WithProgramName(k.Statement)) // the text may suggest a coffer command
		}
	}
	if verbose || passed < len(r.Checks) {
		t.Print()
		c.Printf("\n")
	}

	c.Printf("%d of %d checks passed\n", passed, len(r.Checks))
	for _, k := range r.Checks {
		for _, e := range k.Examples {
			c.Printf("  %s: %s\n", k.Name, e)
		}
	}
	for _, k := range r.GetKnown() {
		c.Printf("  known: %s\n", k)
	}
	for _, f := range r.GetMissing() {
		c.Printf("  missing: %s\n", f)
	}
	count := func(v uint64, noun string) string { return terminal.Count(int64(v), noun) }
	c.Printf("%s, %s, %s, %s, %s, %s, %s\n", count(r.Budgets, "budget"), count(r.Buckets, "bucket"), count(r.Blocks, "block"),
		count(r.Entries, "entry"), count(r.Reservations, "reservation"), count(r.Events, "event"), count(r.Cases, "case"))
	for _, m := range r.Totals {
		b, cur := m.GetBalances(), m.GetCurrency()
		c.Printf("%s: funded %s, available %s, reserved %s, committed %s, reversed %s\n", cur, terminal.Major(b.GetFundedMinor(), cur),
			terminal.Major(b.GetAvailableMinor(), cur), terminal.Major(b.GetReservedMinor(), cur), terminal.Major(b.GetCommittedMinor(), cur), terminal.Major(b.GetReversedMinor(), cur))
	}
	c.Verdict("audit", r.Ok)
}
