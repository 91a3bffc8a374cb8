package store

import "github.com/coffer-ledger/coffer/ledger"

// runReplacement runs a FUND and voids the grant that it replaces: both, or neither. The wallet therefore keeps the old
// grant while the FUND waits for approval.
func (b *batch) runReplacement(fund *ledger.Command, out *Applied) error {
	void := fund.Replacement()
	if err := b.checkBudgetCommand(void); err != nil {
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

// checkBudgetCommand returns the rejection of a budget command, if there is one. It does not apply the command.
func (b *batch) checkBudgetCommand(c *ledger.Command) error {
	_, err := b.decideBudgetCommand(c, &ledger.BudgetView{Now: b.now})
	return err
}

// decideBudgetCommand loads v for a budget command, and returns the result that the command will have, or its rejection.
func (b *batch) decideBudgetCommand(c *ledger.Command, v *ledger.BudgetView) (*ledger.Result, error) {
	if err := b.loadBudgetView(c, v); err != nil {
		return nil, err
	}

	var d ledger.BudgetDecision
	if err := b.books.WithLots(func() { d = ledger.DecideBudget(v, c) }); err != nil {
		return nil, err
	}
	if d.Rejection != nil {
		return nil, d.Rejection
	}
	return &d.Result, nil
}
