package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// checkRefunds compares the customer's refunds with the benefit's reversals.
func (f *finder) checkRefunds(b *benefit) {
	refunded, source := f.refunded(b)
	all, none := f.refundStatus(b)
	spent, currency := b.spent(), b.Leg.Currency
	// A full refund is reported in two steps: first the amounts that refunds name and, once those are repaired, the
	// remainder. An archived benefit cannot be repaired, so its case reports the total at once.
	switch {
	case refunded > b.Leg.Reversed && spent > 0 && (!all || !b.archived):
		f.add(casefile.RefundNotReversed, b, min(refunded-b.Leg.Reversed, spent), "%s refunded %s of it to the customer, and %s", source, money.Text(refunded, currency), b.describe())
	case all && spent > 0:
		f.add(casefile.RefundNotReversed, b, spent, "the order was fully refunded to the customer, and %s", b.describe())
	case none && refunded == 0 && b.Leg.Reversed > 0:
		f.add(casefile.ReversedNotRefunded, b, b.Leg.Reversed, "%s was returned to budget %s, but the customer was not refunded",
			money.Text(b.Leg.Reversed, currency), b.Leg.Bucket.Budget)
	}
}

// refunded returns the total refunded for a benefit, and the source of the last refund.
func (f *finder) refunded(b *benefit) (sum int64, source string) {
	refunds := map[string]int64{}
	for i := range f.claims {
		s := &f.claims[i]
		if amount, applies := s.appliesTo(b); applies && s.Kind == fact.RefundSucceeded {
			refunds[s.Ref], source = amount, s.source
		}
	}
	for i := range f.claims {
		s := &f.claims[i]
		if _, applies := s.appliesTo(b); applies && s.Kind == fact.RefundCancelled {
			delete(refunds, s.Ref)
		}
	}
	for _, amount := range refunds {
		sum += amount
	}
	return sum, source
}

// refundStatus reports whether all or none of the payments for an attempt were refunded. Both are false if that is
// unknown or a refund is pending.
func (f *finder) refundStatus(b *benefit) (all, none bool) {
	if l := f.File; l != nil && l.Money && b.current {
		return l.Paid > 0 && l.Refunded >= l.Paid, l.Paid > 0 && l.Refunded == 0
	}
	paid := false
	all, none = true, true
	for i := range f.Payments {
		p := &f.Payments[i]
		if p.State != payment.Succeeded || !f.paidFor(p, b) {
			continue
		}
		paid = true
		if refundPending(p) {
			return false, false
		}
		all, none = all && p.RefundedAmount() >= p.Amount, none && p.RefundedAmount() == 0
	}
	return paid && all, paid && none
}

// paidFor reports whether the successful payment p may have paid for b. An attempt reserved after p settled belongs
// to another purchase, unless p committed it, or it is unspent and the whole order was refunded.
func (f *finder) paidFor(p *payment.Payment, b *benefit) bool {
	return !b.Created.After(p.Settled) ||
		slices.ContainsFunc(b.Receipts, func(r ledger.Receipt) bool { return r.ID == p.ID }) ||
		b.Leg.Committed == 0 && f.view.RefundedInFull()
}
