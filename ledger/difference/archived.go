package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// causes maps a kind of case to the kinds of facts whose rejection produces the same discrepancy.
var causes = map[casefile.Kind][]fact.Kind{
	casefile.PaidNotCommitted:    {fact.PaymentSucceeded},
	casefile.CommittedNotPaid:    {fact.PaymentFailed, fact.OrderCancelled},
	casefile.RefundNotReversed:   {fact.RefundSucceeded},
	casefile.ReversedNotRefunded: {fact.RefundCancelled},
}

// reportedByFacts takes the amount of a discrepancy in the archived benefit b, and returns the part of it that the
// cases of rejected facts already report. An operator corrects each case manually, so an amount reported in two cases
// would be corrected twice.
func (f *finder) reportedByFacts(kind casefile.Kind, b *benefit, amount int64) (sum int64) {
	counted := map[string]bool{}
	for i := range f.Facts {
		row := &f.Facts[i]
		rejected := row.Code == ledger.Gone && (row.State == fact.Exception || row.State == fact.Resolved)
		isPayout := row.Kind == fact.RefundSucceeded && row.Amount != nil && len(row.Lines) == 0 // its case reports no benefit
		if !rejected || isPayout || !slices.Contains(causes[kind], row.Kind) || f.refundCancelled(row) {
			continue
		}

		for _, l := range f.view.Select(row).Lines {
			if l.Benefit != b.key || l.Attempt != b.Number {
				continue
			}
			if l.Amount == 0 { // the fact's case covers the whole benefit
				return amount
			}

			// Count each payment or refund ID once, even if several sources report it.
			if row.Ref == "" || !counted[row.Ref] {
				counted[row.Ref] = true
				sum += l.Amount
			}
		}
	}
	return min(sum, amount)
}

// refundCancelled reports whether row is a refund that another fact cancelled. A cancellation that an operator has
// resolved is ignored, unless the refund is resolved as well.
func (f *finder) refundCancelled(row *fact.Row) bool {
	if row.Kind != fact.RefundSucceeded {
		return false
	}

	return slices.ContainsFunc(f.Facts, func(c fact.Row) bool {
		cancels := c.Kind == fact.RefundCancelled && c.Ref == row.Ref
		resolvedAlone := c.State == fact.Resolved && row.State != fact.Resolved
		return cancels && !resolvedAlone
	})
}
