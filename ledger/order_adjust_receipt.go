package ledger

import (
	"slices"
	"time"
)

// Adjustment is the part of a receipt that is specific to Adjust. Consecutive adjustments of an attempt share one
// receipt, which holds the latest outcome. Their entries form a chain through Entry.RefersTo.
type Adjustment struct {
	Revision uint64
	// Entries is the number of entries that the receipt covers, and Event is the EventSeq of the last entry.
	Entries, Event uint32
	// Discarded is set if a rejected revision opened the attempt and removed it again.
	Discarded bool
	// Payers lists the grants that pay for the attempt after this adjustment; see Attempt.payers. It is empty unless
	// the wallet has grants.
	Payers []Grant
	// Quote is set if the adjustment increases a benefit that was already paid; see [Attempt.Edit]. It becomes the
	// attempt's quote when that increase is committed.
	Quote *Quote
}

// lastEntry returns the receipt of the attempt's latest entry, or nil.
func (a *Attempt) lastEntry() *Receipt {
	for i := range slices.Backward(a.Receipts) {
		if a.Receipts[i].Outcome.Seq != 0 {
			return &a.Receipts[i]
		}
	}
	return nil
}

// LastAdjustment returns the receipt of the attempt's latest adjustment, or nil.
func (a *Attempt) LastAdjustment() *Receipt {
	for i := range slices.Backward(a.Receipts) {
		if a.Receipts[i].Adjustment != nil {
			return &a.Receipts[i]
		}
	}
	return nil
}

// Revised returns when the hold was opened or last adjusted.
func (a *Attempt) Revised() time.Time {
	if rc := a.LastAdjustment(); rc != nil {
		return rc.Outcome.At
	}
	return a.Created
}

// Removed reports whether a revision removed the hold from the order's cart. A later revision can restore it.
func (a *Attempt) Removed() bool {
	if a == nil || a.State != StateReleased {
		return false
	}
	rc := a.lastEntry()
	return rc != nil && rc.Adjustment != nil
}

// Discarded reports whether the attempt is left over from a rejected revision, and so was never part of the cart.
func (a *Attempt) Discarded() bool { return a.Removed() && a.lastEntry().Adjustment.Discarded }

// AsOpened returns the attempt with the amount that it had before any adjustment.
func (a *Attempt) AsOpened() *Attempt {
	rc := a.receipt(OpReserve, "")
	if rc == nil || a.LastAdjustment() == nil {
		return a
	}
	opened := *a
	opened.Leg.Amount = rc.Outcome.Amount
	return &opened
}

// HasQuote reports whether q is the attempt's quote. If the attempt has an uncommitted edit with a quote, q is compared
// with that quote instead.
func (a *Attempt) HasQuote(q *Quote) bool {
	if pending := a.pendingQuote(); pending != nil {
		return slices.Equal(pending.canonical(), q.canonical())
	}
	rc := a.QuotedBy()
	return rc != nil && rc.hasAddedValues(q.canonical()...)
}

// mergeableAdjustment returns the receipt that the attempt's next adjustment replaces, or nil. That keeps the row from
// growing with every revision of a cart.
func (a *Attempt) mergeableAdjustment(row *Reservation) *Receipt {
	last := a.lastEntry()

	consecutive := last.Adjustment != nil && last.Adjustment.Event == row.EventSeq
	full := len(last.Grants) > MaxGrants
	if !consecutive || full {
		return nil
	}
	return last
}

// mergeAdjustment makes the attempt's last receipt, that of c, stand for prev too, and removes prev.
func (a *Attempt) mergeAdjustment(prev *Receipt, c *Command) {
	rc := a.lastEntry()
	rc.Adjustment.Entries += prev.Adjustment.Entries
	rc.Grants = sumGrants(slices.Concat(prev.Grants, rc.Grants))
	if c.Quote == nil {
		rc.Request = prev.Request // the attempt's quote may be stored only there
	}

	a.Receipts = slices.DeleteFunc(a.Receipts, func(r Receipt) bool { return r.Adjustment == prev.Adjustment })
}

// dropEarlierQuotes leaves a pending quote only in the last receipt, which supersedes the others.
func (a *Attempt) dropEarlierQuotes() {
	for i := range len(a.Receipts) - 1 {
		a.Receipts[i].dropQuote()
	}
}
