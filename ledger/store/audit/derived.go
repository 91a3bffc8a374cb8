package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
)

// checkDerived compares the indexes of budgets and the sums of reports with what they are derived from. It must run last,
// and does nothing if their sources are damaged.
func (a *audit) checkDerived(ctx context.Context) error {
	if len(a.rep.Known) > 0 || slices.ContainsFunc(a.checks[:], func(c Check) bool { return c.Problems > 0 }) {
		return nil
	}

	report := func(format string, args ...any) {
		a.report(checkDerived, format+` (run "coffer store reindex")`, args...)
	}
	if err := catalog.Audit(ctx, a.s.db, report); err != nil {
		return err
	}

	reportMismatch := func(m sums.BooksMismatch) {
		a.report(checkDerived, "reports defer %d for wallet %s of tenant %s, but its books defer %d", m.Reported, m.Wallet, m.Wallet.Tenant, m.Booked)
	}
	return a.s.sums().Audit(ctx, report, reportMismatch, func(buckets int) {
		a.count(uint64(buckets), checkDerived)
		a.progress("report sums", a.checks[checkDerived].Checked)
	})
}
