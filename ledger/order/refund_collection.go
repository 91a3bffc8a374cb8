package order

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// undoCollection records the reversal r of a payment that was never received. Unlike a provider's report, it never waits.
func (f refundIntake) undoCollection(c *ledger.Command, r *revision.Refund) error {
	s := f.standing()
	if rejection := revision.CheckUndoCollection(s, r.Request.Payment); rejection != nil {
		return rejection
	}

	// Whoever has pocketed 90 in cash could undo their collection, so the rules for refunds apply.
	p := f.History.Payment(r.Request.Payment)
	undone := ledger.BenefitAmount{Currency: s.CurrencyOf(p), Amount: s.MoneyOf(p).Amount}
	if err := f.tx.Admit(f.command(r, c.By), []ledger.BenefitAmount{undone}); err != nil {
		return err
	}

	revision.UndoCollection(s, *r)
	return nil
}

// checkUndoneID rejects another amount for a collection that is undone. 9 were recorded instead of 90, and undone. The 90
// would not count under the same ID.
func checkUndoneID(c call) *ledger.Rejection {
	amount := c.command.Order.Amount
	if c.command.Op != ledger.OpCommitOrder || amount == nil || !c.History.IsUndoneCollection(c.command.ID) {
		return nil
	}

	if p := c.History.Payment(c.command.ID); p != nil && p.Amount.Minor == *amount { // a delayed retry
		return nil
	}
	return ledger.Invalid("payment_id", ledger.Excerpt(c.command.ID), "a new ID", "belongs to a collection that was undone")
}

// checkExpectedDue rejects a new payment whose sender has seen another amount due. An order has 90 to collect, and two people
// each enter the same 40 under an ID of their own. Without the check, the shop would collect only 10 of the other 50.
func checkExpectedDue(c call) *ledger.Rejection {
	expected := c.command.Order.ExpectedDue
	if expected == nil {
		return nil
	}

	known := c.History.Payment(successMessage(c.History, c.command).ID)
	isRepeat := known != nil && known.Outcome == revision.Succeeded
	bill := billOf(c.Order, c.standing())
	if isRepeat || bill.Due != nil && *bill.Due == *expected {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "expected_due_minor", Value: fmt.Sprint(*expected), Currency: bill.Currency,
		Message: "is not what is due now", Instead: "read the order again (coffer order get)",
	}
}

// checkExpectedOwed rejects a new refund whose sender has seen another debt. An order owes 8, and two people each enter a
// payout of 4 for the same refund. Without the check, the order would count as settled.
func (f refundIntake) checkExpectedOwed(c *ledger.Command) *ledger.Rejection {
	expected := c.Order.ExpectedOwed
	if expected == nil {
		return nil
	}

	s := f.standing()
	if s.Owed == *expected {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "expected_owed_minor", Value: fmt.Sprint(*expected), Limit: fmt.Sprint(s.Owed),
		Currency: s.Account.Price.Currency, Message: "is not what the order owes now", Instead: "read the order again (coffer order get)",
	}
}
