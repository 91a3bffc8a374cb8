package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
)

// withdrawalID is the ID of the receipt that records a late release; see [Attempt.Withdrawal]. The receipt is stored as
// a voided release, because every store format can represent that. It has this fixed ID rather than the caller's, so
// that a retry of the release gets the original rejection instead of VOIDED.
const withdrawalID = "$withdrawn"

// IsWithdrawal reports whether the receipt records a late release; see [Attempt.Withdrawal].
func (r *Receipt) IsWithdrawal() bool { return r.Void && r.Op == OpRelease && r.ID == withdrawalID }

// Withdrawal returns the receipt of a late release, or nil. A release is late if the hold had already lapsed. A
// late release is rejected and moves no money, but it still removes the benefit from the order's cart.
func (a *Attempt) Withdrawal() *Receipt {
	if rc := a.receipt(OpRelease, withdrawalID); rc != nil && rc.Void {
		return rc
	}
	return nil
}

// Lapsed reports whether the hold has ended without its caller: it has expired, or a fact or the revocation of its gift
// card has released it.
func (a *Attempt) Lapsed() bool {
	lapses := func(r Receipt) bool { return r.Op == OpRelease && !r.Void && ownid.Lapses(r.ID) }
	return a.State == StateExpired || a.State == StateReleased && slices.ContainsFunc(a.Receipts, lapses)
}

// recordLateRelease adds a withdrawal receipt to a rejected release if the hold had already lapsed.
func recordLateRelease(v *View, c *Command, a *Attempt, rejection Decision) Decision {
	// A charge is in no cart, and after a fact's release the customer can still pay.
	leavesCart := a.Lapsed() && !c.Key.IsCharge() && !ownid.Lapses(c.ID)
	if !leavesCart {
		return rejection
	}

	recorded := a.receipt(OpRelease, withdrawalID) != nil
	if recorded || checkReceiptLimit(v, c, a) != nil {
		return rejection
	}

	next := *a
	next.Receipts = append(slices.Clip(next.Receipts), Receipt{Op: OpRelease, ID: withdrawalID, Void: true, Outcome: Outcome{State: next.State, At: v.Now}})
	rejection.Attempt = &next
	return rejection
}
