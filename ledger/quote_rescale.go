package ledger

import "slices"

// rescale applies a Commit without a quote to the allocation of a cart's benefit that has refunded units. The increase
// goes to the other units, because no refund by line could reach it otherwise. d is the accepted decision on attempt a.
func rescale(v *View, c *Command, a *Attempt, d Decision) Decision {
	inCart := c.Step != nil || v.Row.InCart
	grows := d.Attempt.Leg.Committed > a.Leg.Committed
	refundedUnits := slices.ContainsFunc(a.Receipts, func(rc Receipt) bool { return !rc.Void && rc.ByLines() })
	if !inCart || !grows || !refundedUnits {
		return d
	}
	if v.Allocation == nil {
		return Decision{Need: NeedAllocation}
	}

	before := v.Allocation
	paid := slices.Clone(before.Quote.Lines)
	for i := range paid {
		paid[i].Amount, _ = before.Lines[i].Paid()
	}

	unrefunded, _ := before.lessRefunds(paid) // which lack nothing
	d.Allocation = before.merge(&before.Quote, withoutRefundedLines(unrefunded), d.Attempt.Leg.Committed)
	return d
}

// withoutRefundedLines keeps the lines that have no units left out of any scaling.
func withoutRefundedLines(unrefunded []QuoteLine) []QuoteLine {
	return slices.DeleteFunc(slices.Clone(unrefunded), func(l QuoteLine) bool { return l.Quantity == 0 })
}

// mergedBy returns the receipt of the Commit that has last merged the attempt's quote with its refunds, which made q add
// up to the committed amount. That is quotedBy, unless a later one has rescaled the quote.
func (a *Attempt) mergedBy(q *Quote, quotedBy *Receipt) *Receipt {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		if rc.Op == OpCommit && rc.Outcome.Seq >= quotedBy.Outcome.Seq && rc.Outcome.Committed == q.total() {
			return rc
		}
	}
	return quotedBy
}
