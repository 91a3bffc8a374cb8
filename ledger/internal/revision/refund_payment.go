package revision

import "slices"

// Awaits reports whether the commit of the given payment is still to come.
func (h *History) Awaits(payment string) bool {
	if payment == "" || !h.Started() {
		return false
	}

	switch p := h.Payment(payment); {
	case p == nil: // unless it is the payment behind a commit without a payment ID
		return h.oldestUnclaimed() == nil
	case p.Outcome == Succeeded:
		return !p.Settled
	case p.Outcome == Waiting: // a commit of a paid revision only binds its payment
		return h.Unpaid(p.Revision)
	default:
		return h.Unpaid(p.Revision) || !h.Commits(p)
	}
}

// givenBack reports whether a refund has returned all of p, so that nothing is owed for it.
func (h *History) givenBack(p *Payment) bool {
	owed := func(benefit string) bool {
		l := h.Find(p.Revision).Line(benefit)
		return l != nil && l.State == Owed
	}
	return h.findRefund(func(r *Refund) bool {
		return !r.Undone && r.returns(p) && !slices.ContainsFunc(r.Kept, owed)
	}) != nil
}

// returns reports whether r, unless it is undone, returns all of p.
func (r *Refund) returns(p *Payment) bool {
	ofOrder := !r.Spare && r.Scope == WholeOrder && p.Bought && p.Revision <= r.Revision
	return r.Priced && r.Request.Everything && (ofOrder || r.Request.Payment == p.ID)
}
