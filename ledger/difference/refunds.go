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
	allRefunded, noneRefunded := f.refundStatus(b)
	if f.isWallet(b) { // it can be refunded alone, or stay spent
		allRefunded, noneRefunded = false, false
	}
	unreturned := f.unreturned(b)
	spent, currency := b.spent(), b.Leg.Currency
	// A full refund is reported in two rounds. The first case covers the amounts that the refunds list for this
	// benefit. Once that case is repaired, a second case covers whatever is still spent. An archived benefit cannot be
	// repaired, so a single case reports its total.
	switch {
	case refunded > b.Leg.Reversed && spent > 0 && (!allRefunded || !b.archived):
		f.add(casefile.RefundNotReversed, b, min(refunded-b.Leg.Reversed, spent), "%s refunded %s of it to the customer, and %s", source, money.Text(refunded, currency), b.describe())
	case allRefunded && spent > 0:
		f.add(casefile.RefundNotReversed, b, spent, "the order was fully refunded to the customer, and %s", b.describe())
	case unreturned > 0:
		f.add(casefile.RefundNotReversed, b, unreturned, "the payment for %s of it was fully refunded to the customer, and %s",
			money.Text(unreturned, currency), b.describe())
	case noneRefunded && refunded == 0 && b.Leg.Reversed > 0:
		f.add(casefile.ReversedNotRefunded, b, b.Leg.Reversed, "%s was returned to budget %s, but the customer was not refunded",
			money.Text(b.Leg.Reversed, currency), b.Leg.Bucket.Budget)
	}
}

// unreturned returns how much of b is still spent for one of an edited order's payments that has gone back in full.
func (f *finder) unreturned(b *benefit) int64 {
	refunded := func(p payment.Payment) bool { return p.Message().Refunded }
	pending := func(p payment.Payment) bool { return refundPending(&p) }
	if f.isWallet(b) || !slices.ContainsFunc(f.Payments, refunded) || slices.ContainsFunc(f.Payments, pending) {
		return 0
	}

	payments := map[string]string{}
	for i := range f.Payments {
		for _, r := range f.Payments[i].Refunds {
			payments[r.ID] = f.Payments[i].ID
		}
	}
	return f.History.Unreturned(b.key, b.Attempt, payments)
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

// refundStatus reports whether the payments for b were all refunded in full, or not refunded at all. Both results are
// false if no payment is known or a refund is pending.
func (f *finder) refundStatus(b *benefit) (allRefunded, noneRefunded bool) {
	if l := f.File; l != nil && l.Money && b.current {
		return l.Paid > 0 && l.Refunded >= l.Paid, l.Paid > 0 && l.Refunded == 0
	}
	paid := false
	allRefunded, noneRefunded = true, true
	for i := range f.Payments {
		p := &f.Payments[i]
		if p.State != payment.Succeeded || !f.paidFor(p, b) {
			continue
		}
		paid = true
		if refundPending(p) {
			return false, false
		}
		allRefunded, noneRefunded = allRefunded && p.RefundedAmount() >= p.Amount, noneRefunded && p.RefundedAmount() == 0
	}
	if slices.ContainsFunc(f.History.Buyers(), f.unregistered) {
		return false, false // nothing is known about the refunds of that payment
	}
	return paid && allRefunded, paid && noneRefunded
}

// paidFor reports whether the successful payment p may have paid for b. An attempt that was reserved after p settled is
// taken to belong to another purchase, with two exceptions: the attempt has a receipt with p's ID, or nothing of the
// attempt is committed and the whole order was refunded.
func (f *finder) paidFor(p *payment.Payment, b *benefit) bool {
	return !b.Created.After(p.Settled) ||
		slices.ContainsFunc(b.Receipts, func(r ledger.Receipt) bool { return r.ID == p.ID }) ||
		b.Leg.Committed == 0 && f.view.RefundedInFull()
}

// unregistered reports whether the order has no registered payment with the given ID.
func (f *finder) unregistered(id string) bool {
	return !slices.ContainsFunc(f.Payments, func(p payment.Payment) bool { return p.ID == id })
}
