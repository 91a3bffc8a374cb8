package revision

// paidByOther reports whether another payment has bought p's revision, and is not refunded.
func (h *History) paidByOther(p *Payment) bool {
	return h.hasPayment(p.Revision, func(other *Payment) bool {
		return other != p && other.Bought && !other.Claimed && !other.Refunded && !h.returnedAsSpare(other)
	})
}

// IsSpare reports whether the order does not need a successful payment: it has bought nothing, or another one has paid
// for the same revision. Its refund then returns no benefit.
func (h *History) IsSpare(payment string) bool {
	p := h.Payment(payment)
	if p == nil || p.Outcome != Succeeded || !p.Bound {
		return false
	}

	return !p.Pays() || h.hasPayment(p.Revision, func(other *Payment) bool {
		duplicate := p.Fault == PaidTwice || other.Fault == PaidTwice && !p.sharesPrice(other)
		stands := other.Pays() && !other.Anonymous && !other.Refunded && !h.returnedAsSpare(other)
		return other != p && duplicate && stands
	})
}

func (h *History) returnedAsSpare(p *Payment) bool {
	return h.findRefund(func(r *Refund) bool { return r.Spare && !r.Undone && r.returns(p) }) != nil
}
