package ledger

import (
	"slices"
	"strings"
)

// withdrawalID is the ID of the receipt that records a withdrawal. The receipt is a void release, which every format
// can store. Its separate ID leaves the caller's key unused, so a retry gets the same rejection.
const withdrawalID = "$withdrawn"

// IsWithdrawal reports whether the receipt records a withdrawal; see [Attempt.Withdrawal].
func (r *Receipt) IsWithdrawal() bool { return r.Void && r.Op == OpRelease && r.ID == withdrawalID }

// Withdrawal returns the receipt recording that the caller released the attempt after its hold had expired or been
// released by a fact, or nil. Such a release is rejected and moves no money, but it removes the benefit from the
// cart.
func (a *Attempt) Withdrawal() *Receipt {
	if rc := a.receipt(OpRelease, withdrawalID); rc != nil && rc.Void {
		return rc
	}
	return nil
}

// recordWithdrawal adds a withdrawal receipt to a rejected release if the hold had expired or been released by a
// fact.
func recordWithdrawal(v *View, c *Command, a *Attempt, refusal Decision) Decision {
	byFact := func(id string) bool { return strings.HasPrefix(id, "fact:") }
	releasedByFact := slices.ContainsFunc(a.Receipts, func(r Receipt) bool { return r.Op == OpRelease && !r.Void && byFact(r.ID) })
	ended := a.State == StateExpired || a.State == StateReleased && releasedByFact
	if !ended || c.Key.IsJob() || byFact(c.ID) || a.receipt(OpRelease, withdrawalID) != nil || checkReceiptLimit(v.Row, c, a) != nil {
		return refusal
	}
	n := *a
	n.Receipts = append(slices.Clip(n.Receipts), Receipt{Op: OpRelease, ID: withdrawalID, Void: true, Outcome: Outcome{State: n.State, At: v.Now}})
	refusal.Attempt = &n
	return refusal
}
