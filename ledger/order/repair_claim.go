package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// This file decides what becomes of a repair when the real call, or its undo, arrives.

// repairToUndo returns the repair that the undo of the given ID takes along, or nil.
func (f refundIntake) repairToUndo(id string) *revision.Refund {
	r := f.History.Refunds.RepairFor(id)
	if r == nil || r.Cancelled() {
		return nil
	}

	// The goods stay returned if only their payout fails.
	claimant := f.History.Refunds.ClaimantOf(r)
	claimedAsWhole := claimant != nil && claimant.Request.Everything
	if f.History.HasLines() && r.Reversal == nil && !claimedAsWhole {
		return nil
	}
	return r
}

// withdrawRepair takes back the reversal that has stood in for the new call r, if it has returned what r leaves spent.
//
// A statement has deducted all 40, and the repair has returned the coupon's 10 and the gift card's 50. The real call
// pays the 40 for half of the goods. So the 10 and the 50 are spent again, and the call then returns 5 and 25.
func (f refundIntake) withdrawRepair(r *revision.Refund) error {
	repair := f.repairToUndo(r.ID)
	if repair == nil || repair.Reversal == nil || !r.Waits() {
		return nil
	}

	// The repair stays only so that no share moves twice. Without shares, it would just keep r from returning its own.
	covered, err := f.refundsAll(&r.Request, repair.Shares)
	onlyBlocks := len(repair.Shares) == 0 && !r.Request.Everything
	if covered && !onlyBlocks || err != nil {
		return err
	}

	f.History.Refunds.Withdraw(repair)
	return nil
}

// refundsAll reports whether a request would have returned all of the given shares.
func (f refundIntake) refundsAll(request *ledger.RefundRequest, shares []revision.Share) (bool, error) {
	if request.Everything {
		wallets, err := f.wallets()
		isKept := func(s revision.Share) bool { return request.KeepWallets && slices.Contains(wallets, s.Benefit) }
		return !slices.ContainsFunc(shares, isKept), err
	}

	staysSpent := func(s revision.Share) bool {
		isArchived := f.benefit(s.Benefit).Attempt(s.Attempt) == nil // and so cannot be spent again
		return !isArchived && request.Amounts[s.Benefit] < s.Amount
	}
	return !slices.ContainsFunc(shares, staysSpent), nil
}

// undoRepair takes back the repair that has stood in for what c undoes, if there is one.
func (f refundIntake) undoRepair(c *ledger.Command) {
	r := f.repairToUndo(c.ID)
	if r == nil {
		return
	}

	if r.Reversal != nil {
		r.Reversal.Cancelled = true
	} else {
		r.BeginUndo()
		r.Shares = f.refunded(r)
	}

	f.attributeUndo(r, c)
	f.History.Refunds.Uncover()
}

// undoRepairLate is like undoRepair for a refund r whose undo came first. Only the refund itself shows that a repair has
// stood in for it.
func (f refundIntake) undoRepairLate(c *ledger.Command, r *revision.Refund) error {
	if c.Op == ledger.OpRefundOrder && !c.By.Proposes {
		f.History.ClaimRepair(&revision.Refund{ID: r.ID, Request: *c.Order.Refund})
	}
	if f.repairToUndo(r.ID) == nil {
		return nil
	}

	if err := f.admitUndo(r, c.By); err != nil {
		return err
	}
	f.undoRepair(c)
	return nil
}
