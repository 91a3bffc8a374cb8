package revision

import "slices"

// The revision in force is the one that the customer is to get. That is the latest purchase, until its payment goes back.

// InForce returns that revision, or nil if nothing is paid any more.
func (h *History) InForce() *Revision {
	if len(h.Refunds) == 0 {
		return h.lastBought()
	}
	if all := h.fallbacks(); len(all) > 0 {
		return all[0]
	}
	return nil
}

// judged returns the revision that the verdict is about, or nil if none was ever bought.
func (h *History) judged() *Revision {
	if r := h.InForce(); r != nil {
		return r
	}
	return h.lastBought()
}

func (h *History) lastBought() *Revision {
	if paid, ok := h.Paid(); ok {
		return h.Find(paid)
	}
	return nil
}

// Shown returns the current revision or, if a reversal has ended it, the one that applies again. h may be nil.
func (h *History) Shown() *Revision {
	r := h.Current()
	if r != nil && h.HasReversal() && h.ended(r.Number) {
		return h.judged()
	}
	return r
}

// fallbacks returns the revisions that can be in force, in order of precedence: each purchase from the latest down,
// followed by the other versions of it that duplicates were made for.
func (h *History) fallbacks() (revisions []*Revision) {
	for _, purchase := range slices.Backward(h.purchases()) {
		numbers := []uint64{purchase}
		for _, p := range h.payers(purchase) {
			if p.Fault == SecondPayment && h.MoneyOf(p).HasFunds() {
				numbers = append(numbers, p.Revision)
			}
		}

		for _, number := range numbers {
			if r := h.Find(number); r != nil && !h.ended(number) && !slices.Contains(revisions, r) {
				revisions = append(revisions, r)
			}
		}
	}
	return revisions
}

// purchaseOf returns the purchase of which a revision is a version, or the revision itself.
func (h *History) purchaseOf(number uint64) uint64 {
	second := h.findPayment(func(p *Payment) bool { return p.Fault == SecondPayment && p.Revision == number })
	if second == nil || h.bought(number) {
		return number
	}
	return second.Original
}

// ended reports whether a revision has gone back with a payment, and no other has been made for it since.
func (h *History) ended(number uint64) bool {
	ends := func(r *Refund) bool {
		if r.Reversal != nil {
			return r.ends(number) && h.keepsPaymentAway(r)
		}

		chargeback := r.inEffect() && r.Request.KeepWallets && !r.Spare && len(r.Kept) == 0
		return chargeback && slices.ContainsFunc(h.payers(number), r.givesBack)
	}
	return h.findRefund(ends) != nil && !h.isFunded(number)
}

// isFunded reports whether a payment that was made for the given revision stands.
func (h *History) isFunded(number uint64) bool {
	purchase := h.purchaseOf(number)
	return slices.ContainsFunc(h.payers(purchase), func(p *Payment) bool {
		madeForIt := p.Revision == number || p.Bought && number == purchase
		return madeForIt && h.MoneyOf(p).HasFunds()
	})
}

// hasCapturedPayer is like isFunded for any version of a purchase, and for a payment of any amount.
func (h *History) hasCapturedPayer(purchase uint64) bool {
	return slices.ContainsFunc(h.payers(purchase), h.isCaptured)
}
