package revision

import "slices"

// One cart is bought once. A shop holds a new revision for each payment page that it opens, so a customer who pays on
// two pages has paid for two revisions, and still gets one cart.

// samePurchase returns the paid revision of which the given one is only another version, or that revision itself if it
// is paid. A version was held before the success arrived, and adds nothing to it.
func (s Standing) samePurchase(number uint64) (paid uint64, ok bool) {
	r := s.history.Revisions.Find(number)
	if s.history.Payments.bought(number) {
		return number, !r.open(s.Benefits)
	}
	if r == nil {
		return 0, false
	}

	for _, paid := range s.history.Payments.purchases() {
		heldBefore := number < paid || s.history.Payments.has(paid, func(p *Payment) bool { return number <= p.LastHeld })
		if bought := s.history.Revisions.Find(paid); heldBefore && bought != nil && bought.includes(r, s.Benefits) {
			return paid, true
		}
	}
	return 0, false
}

// paidAlready returns the purchase for which a payment of the given revision would be the second.
func (s Standing) paidAlready(number uint64) (purchase uint64, ok bool) {
	purchase, ok = s.samePurchase(number)
	return purchase, ok && slices.ContainsFunc(s.history.Payments.ofPurchase(purchase), s.counts)
}

// counts reports whether a payment still pays for its purchase. One whose refund has returned the benefits does
// count, so that the other payment keeps its case: its customer has not been charged for those benefits.
func (f Funding) counts(p *Payment) bool { return !p.Refunded && !f.isReversed(p) }

// duplicates returns the payments that count for a purchase beside p, other than the parts that share its price.
func (f Funding) duplicates(p *Payment, purchase uint64) []*Payment {
	return slices.DeleteFunc(f.history.Payments.ofPurchase(purchase), func(other *Payment) bool {
		duplicate := p.paysTwice() || other.paysTwice() && !p.sharesPrice(other)
		return other == p || !duplicate || !f.counts(other)
	})
}

// isOneTooMany reports whether a payment that counts precedes the second payment p. Of several, all but one get a case.
func (f Funding) isOneTooMany(p *Payment) bool {
	payments := f.history.Payments.ofPurchase(p.Original)
	position := slices.Index(payments, p)

	for i, other := range payments {
		precedes := other.Bought || i < position && !p.sharesPrice(other)
		if precedes && f.counts(other) {
			return true
		}
	}
	return false
}

// paidByOther reports whether another payment that counts has bought p's revision.
func (f Funding) paidByOther(p *Payment) bool {
	return slices.ContainsFunc(f.history.Payments.ofPurchase(p.Revision), func(other *Payment) bool {
		return other != p && other.Bought && f.counts(other)
	})
}

// isSpare reports whether the order does not need a successful payment: it has bought nothing, or another one has paid
// for the same purchase.
func (f Funding) isSpare(payment string) bool {
	p := f.history.Payment(payment)
	if p == nil || p.Outcome != Succeeded || !p.Bound {
		return false
	}
	return !p.Pays() || len(f.duplicates(p, p.purchase())) > 0
}
