package ledger

import (
	"fmt"
	"slices"
)

// An edit is a revision of the cart that increases a benefit after the benefit was paid. The increase is held until a
// new commit pays for it. Until then, the paid amount and the attempt's quote do not change, and the edit's quote is
// kept in [Adjustment.Quote].

// Edit returns the receipt of the attempt's last edit, which is a revision that increased the benefit after it was
// paid. The edit may be held, expired, released or rolled back. Edit returns nil if there is no edit, or if the edit
// was committed.
func (a *Attempt) Edit() *Receipt {
	rc := a.LastAdjustment()
	if rc == nil || !a.settledBefore(rc) {
		return nil
	}
	if a.Leg.Committed > rc.Outcome.Committed && a.Leg.Held == 0 && a.Returned() == 0 {
		return nil
	}
	return rc
}

// settledBefore reports whether the attempt was paid and its hold had ended before receipt rc. If rc is nil, all
// receipts are considered.
func (a *Attempt) settledBefore(rc *Receipt) bool {
	for i := range a.Receipts {
		switch r := &a.Receipts[i]; {
		case r == rc:
			return false
		case r.Outcome.Seq != 0 && r.Outcome.State.spent() && (r.Op == OpCommit || r.Op == OpReclaim || r.Op == OpRelease):
			return true
		}
	}
	return false
}

// CheckEditQuote rejects the quote q for an edit of the given attempt if the quote is too large for the row, where it
// would be stored until the edit is committed. q may be nil.
func (r *Reservation) CheckEditQuote(a *Attempt, q *Quote) *Rejection {
	room := MaxEarlierBytes - r.size() + a.pendingQuote().size()
	if q == nil || !a.settledBefore(nil) || q.size() <= room || a.HasQuote(q) {
		return nil
	}
	return &Rejection{
		Code: OperationLimit, Field: "quote", Value: fmt.Sprint(q.size(), " bytes"), Limit: fmt.Sprint(max(0, room), " bytes"),
		Message: "is too large for an edit of a paid benefit", Instead: "hold without the quote, and send it with the commit",
	}
}

// pendingQuote returns the quote of the attempt's last edit if it has not taken effect, or nil.
func (a *Attempt) pendingQuote() *Quote {
	if rc := a.LastAdjustment(); rc != nil {
		return rc.Adjustment.Quote
	}
	return nil
}

// editQuote returns the quote that is pending on the attempt after the Adjust command c. If c has no quote, the
// previous pending quote is kept in two cases: the edit is still held, or c rolls back the revision that removed the
// edit.
func editQuote(c *Command, a *Attempt) *Quote {
	switch last := a.LastAdjustment(); {
	case c.Quote != nil && c.Amount > a.Leg.Committed:
		return c.Quote
	case a.State == StateReserved, last != nil && c.Step.Undo && last.Adjustment.Revision == c.Step.Revision:
		return a.pendingQuote()
	}
	return nil
}

// dropQuote removes the pending quote from a receipt. It copies the Adjustment first, because the stored row may share
// it.
func (r *Receipt) dropQuote() {
	if r.Adjustment != nil && r.Adjustment.Quote != nil {
		adj := *r.Adjustment
		adj.Quote, r.Adjustment = nil, &adj
	}
}

// applyEditQuote makes an edit's quote the attempt's current quote if the decision d commits the edit. The edit's quote
// is discarded instead if the command has its own quote, or if the attempt has had a refund.
func applyEditQuote(c *Command, d Decision) Decision {
	if d.Entry == nil || c.Increase || c.exact() && c.Partial || d.Attempt.pendingQuote() == nil {
		return d
	}
	q, rc := d.Attempt.pendingQuote(), d.Attempt.LastAdjustment()
	rc.dropQuote()
	if c.Quote == nil && !slices.ContainsFunc(d.Attempt.Receipts, func(r Receipt) bool { return r.Op == OpReverse && !r.Void }) {
		rc.Request = (&Command{Op: OpAdjust, Quote: q}).Canonical()
		d.Allocation = allocate(q, q.total())
	}
	return d
}
