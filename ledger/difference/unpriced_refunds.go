package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// checkRefunds compares the customer's refunds with the benefit's reversals.
func (f *finder) checkRefunds(b *benefit) {
	extent := b.extent
	if f.isWallet(b) { // it can be refunded alone, or stay spent
		extent = inconclusive
	}

	spent := b.spent()
	refunded, source := f.refunded(b)
	unreturned := f.unreturned(b)
	reversed := b.Leg.Reversed - f.returnedExcess(b)
	single := f.wrongRefund(b)

	// A full refund is reported in two rounds. The first case covers the amounts that the refunds list for this
	// benefit. Once that case is repaired, a second case covers whatever is still spent. An archived benefit cannot be
	// repaired, so a single case reports its total.
	singleCase := extent == allRefunded && b.archived

	switch {
	case refunded > reversed && spent > 0 && !singleCase:
		const format = "%s refunded %s of it to the customer, and %s"
		f.add(casefile.RefundNotReversed, b, min(refunded-reversed, spent), format, source, b.money(refunded), b.describe())

	case extent == allRefunded && spent > 0:
		const format = "the order was fully refunded to the customer, and %s"
		f.add(casefile.RefundNotReversed, b, spent, format, b.describe())

	case unreturned > 0:
		const format = "the payment for %s of it was fully refunded to the customer, and %s"
		f.add(casefile.RefundNotReversed, b, unreturned, format, b.money(unreturned), b.describe())

	case extent != allRefunded && single != nil:
		if c := f.add(casefile.ReversedNotRefunded, b, single.amount, "%s", single.evidence); c != nil {
			c.Refund = single.id
		}

	case extent == noneRefunded && refunded == 0 && reversed > 0:
		const format = "%s was returned to budget %s, but the customer was not refunded"
		f.add(casefile.ReversedNotRefunded, b, reversed, format, b.money(reversed), b.Leg.Bucket.Budget)
	}
}

// unreturned returns how much of b is still spent for one of an edited order's payments that has gone back in full.
func (f *finder) unreturned(b *benefit) int64 {
	refunded := func(p payment.Payment) bool { return p.Message().Refunded }
	if f.History.Funding().ExplainsRefunds() || f.isWallet(b) || !slices.ContainsFunc(f.Payments, refunded) || f.anyRefundPending() {
		return 0
	}

	payments := map[string]string{}
	for i := range f.Payments {
		for _, r := range f.Payments[i].Refunds {
			payments[r.ID] = f.Payments[i].ID
		}
	}
	return f.History.Funding().SpentWithoutPayment(b.key, b.Attempt, payments)
}

// refunded returns the total refunded for a benefit, and the source of the last refund.
func (f *finder) refunded(b *benefit) (sum int64, source string) {
	refunds := map[string]int64{} // by ID, because several sources may report one refund
	for i := range f.claims {
		s := &f.claims[i]
		if amount, applies := s.appliesTo(b); applies && s.Kind == fact.RefundSucceeded {
			refunds[s.Ref] = amount
			source = s.source
		}
	}

	// A cancellation counts whether it has arrived before or after its refund.
	for i := range f.claims {
		if s := &f.claims[i]; s.Kind == fact.RefundCancelled && s.concerns(b) {
			delete(refunds, s.Ref)
		}
	}

	// A registered refund that has failed is cancelled, even if only a fact has named its benefits.
	for _, id := range f.failedRefunds {
		delete(refunds, id)
	}

	for id, amount := range refunds {
		if r := f.History.Refund(id); r == nil || !r.Cancelled() || !f.History.Funding().HasTotal() {
			sum += amount
		}
	}
	return sum, source
}

// extent is how much of the customer's money has been refunded.
type extent uint8

const (
	inconclusive extent = iota // a part, or an unknown amount
	noneRefunded
	allRefunded
)

func extentOf(paid, refunded int64) extent {
	switch {
	case paid > 0 && refunded >= paid:
		return allRefunded
	case paid > 0 && refunded == 0:
		return noneRefunded
	default:
		return inconclusive
	}
}

// refundExtent returns how much of the payments for b has been refunded. An order file overrides the registered payments.
func (f *finder) refundExtent(b *benefit) extent {
	if l := f.File; l != nil && l.Money && b.current {
		return extentOf(l.Paid, l.Refunded)
	}
	if f.History.Funding().ExplainsRefunds() {
		return inconclusive
	}
	if slices.ContainsFunc(f.History.Funding().Buyers(), f.unregistered) {
		return inconclusive // nothing is known about the refunds of that payment
	}

	var paid, refunded int64
	for i := range f.Payments {
		p := &f.Payments[i]
		if p.State != payment.Succeeded || !f.paidFor(p, b) {
			continue
		}
		if refundPending(p) {
			return inconclusive
		}

		paid += p.Amount
		refunded += min(p.RefundedAmount(), p.Amount) // an excess does not refund another payment
	}
	return extentOf(paid, refunded)
}

// paidFor reports whether the successful payment p may have paid for b. An attempt that was reserved after p settled is
// taken to belong to another purchase, with two exceptions: the attempt has a receipt with p's ID, or nothing of the
// attempt is committed and the whole order was refunded.
func (f *finder) paidFor(p *payment.Payment, b *benefit) bool {
	reservedBefore := !b.Created.After(p.Settled)
	namesPayment := slices.ContainsFunc(b.Receipts, func(r ledger.Receipt) bool { return r.ID == p.ID })
	if reservedBefore || namesPayment {
		return true
	}
	return b.Leg.Committed == 0 && f.view.RefundedInFull()
}
