package store

import "github.com/coffer-ledger/coffer/ledger"

// runReplacement runs a FUND and voids the grant that it replaces: both, or neither. The wallet therefore keeps the old
// grant while the FUND waits for approval.
func (b *batch) runReplacement(fund *ledger.Command, out *Applied) error {
	void := fund.Replacement()
	if _, err := b.lossBy(void); err != nil {
		return err
	}

	err := b.runBudget(fund, out)
	if err != nil || out.Result.Replayed {
		return err
	}

	var voided Applied
	b.review.Exempt = void
	if err := b.runBudget(void, &voided); err != nil {
		b.applying = true // the FUND must not commit alone
		return err
	}

	out.Result.Totals, out.Result.Grants = voided.Result.Totals, voided.Result.Grants
	return nil
}

// lossBy returns by how much a void would lower its wallet's balance, or its rejection. It does not apply the void.
func (b *batch) lossBy(void *ledger.Command) (int64, error) {
	loss, _, err := b.tryVoid(void)
	return loss, err
}

// tryVoid is like lossBy, and also returns how much the void would take that has expired.
func (b *batch) tryVoid(void *ledger.Command) (loss, expired int64, _ error) {
	v := ledger.BudgetView{Now: b.now}
	if err := b.loadBudgetView(void, &v); err != nil {
		return 0, 0, err
	}

	var d ledger.BudgetDecision
	if err := b.books.WithLots(func() { d = ledger.DecideBudget(&v, void) }); err != nil {
		return 0, 0, err
	}

	switch {
	case d.Rejection != nil:
		return 0, 0, d.Rejection
	case d.Result.Replayed:
		return 0, 0, nil
	}
	return v.Buckets[0].Available - d.Result.Totals.Available, d.Result.Outcome.Expired, nil
}
