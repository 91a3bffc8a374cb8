package audit

import (
	"cmp"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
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

	awaitsMigration, err := a.booksAwaitMigration(ctx)
	if err != nil {
		return err
	}
	reportMismatch := func(m sums.BooksMismatch) {
		if !awaitsMigration {
			a.report(checkDerived, "reports defer %d for wallet %s of tenant %s, but its books defer %d", m.Reported, m.Wallet, m.Wallet.Tenant, m.Booked)
		}
	}

	return a.s.sums().Audit(ctx, report, reportMismatch, func(buckets int) {
		a.count(uint64(buckets), checkDerived)
		a.progress("report sums", a.checks[checkDerived].Checked)
	})
}

// booksAwaitMigration reports whether the store may have wallets from before format 5 whose books are yet to be restated.
func (a *audit) booksAwaitMigration(ctx context.Context) (awaits bool, err error) {
	err = a.s.db.Read(ctx, func(r kv.Reader) error {
		raisedRead, cursorRead := r.Get(a.s.keys.Meta(schema.MetaRaised)), r.Get(a.s.keys.MigrationCursor(schema.MigrationOfBooks))
		_, predatesLots, raisedErr := raisedRead.Wait()
		next, started, cursorErr := cursorRead.Wait()

		done := started && len(next) == 0
		awaits = predatesLots && !done
		return cmp.Or(raisedErr, cursorErr)
	})
	return awaits, err
}
