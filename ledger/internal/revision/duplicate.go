package revision

import "slices"

// One cart is bought once. A shop holds a new revision for each payment page that it opens, so a customer who pays on
// two pages has paid for two revisions, and still gets one cart.

// samePurchase returns the paid revision of which the given one is only another version, or that revision itself if it
// is paid. A version was held before the success arrived, and adds nothing to it.
func (h *History) samePurchase(number uint64, benefits Benefits) (paid uint64, ok bool) {
	r := h.Find(number)
	if h.bought(number) {
		return number, !r.open(benefits)
	}
	if r == nil {
		return 0, false
	}

	for _, paid := range h.purchases() {
		heldBefore := number < paid || h.hasPayment(paid, func(p *Payment) bool { return number <= p.LastHeld })
		if bought := h.Find(paid); heldBefore && bought != nil && bought.includes(r, benefits) {
			return paid, true
		}
	}
	return 0, false
}

// paidAlready returns the purchase for which a payment of the given revision would be the second.
func (h *History) paidAlready(number uint64, benefits Benefits) (purchase uint64, ok bool) {
	if !h.Format5 {
		return 0, false
	}

	purchase, ok = h.samePurchase(number, benefits)
	return purchase, ok && slices.ContainsFunc(h.payers(purchase), h.counts)
}

// markSecond settles p as a further payment for a purchase.
func (p *Payment) markSecond(purchase uint64) {
	p.Outcome, p.Settled = Succeeded, true
	p.Fault, p.Original = SecondPayment, purchase
}

// paysTwice reports whether p succeeded when its purchase was paid already.
func (p *Payment) paysTwice() bool { return p.Fault == SecondPayment || p.Fault == PaidTwice }

// counts reports whether a payer's money still pays for its purchase. One whose refund has returned the benefits does
// count, so that the other payment keeps its case: its customer has not been charged for those benefits.
func (h *History) counts(p *Payment) bool {
	returnedAsSpare := func(r *Refund) bool { return r.Spare && !r.Undone && r.givesBack(p) }
	return !p.Refunded && !h.isReversed(p) && h.findRefund(returnedAsSpare) == nil
}

// duplicates returns the payments that count for a purchase beside p, other than the parts that share its price.
func (h *History) duplicates(p *Payment, purchase uint64) []*Payment {
	return slices.DeleteFunc(h.payers(purchase), func(other *Payment) bool {
		duplicate := p.paysTwice() || other.paysTwice() && !p.sharesPrice(other)
		return other == p || !duplicate || !h.counts(other)
	})
}

// isOneTooMany reports whether a payer that counts precedes the second payment p. Of several, all but one get a case.
func (h *History) isOneTooMany(p *Payment) bool {
	payers := h.payers(p.Original)
	position := slices.Index(payers, p)

	for i, other := range payers {
		precedes := other.Bought || i < position && !p.sharesPrice(other)
		if precedes && h.counts(other) {
			return true
		}
	}
	return false
}

// paidByOther reports whether another payment that counts has bought p's revision.
func (h *History) paidByOther(p *Payment) bool {
	return slices.ContainsFunc(h.payers(p.Revision), func(other *Payment) bool {
		return other != p && other.Bought && h.counts(other)
	})
}

// IsSpare reports whether the order does not need a successful payment: it has bought nothing, or another one has paid
// for the same purchase.
func (h *History) IsSpare(payment string) bool {
	p := h.Payment(payment)
	if p == nil || p.Outcome != Succeeded || !p.Bound {
		return false
	}
	return !p.Pays() || len(h.duplicates(p, p.purchase())) > 0
}

// IsGivenBackByCall reports whether a refund or reversal has named a payment, and nothing of that payment stands. h may be nil.
func (h *History) IsGivenBackByCall(payment string) bool {
	named := func(r *Refund) bool { return r.Request.Payment == payment }
	if h.findRefund(named) == nil {
		return false
	}

	p := h.Payment(payment)
	return p != nil && h.MoneyOf(p).Balance().GoneBack
}
