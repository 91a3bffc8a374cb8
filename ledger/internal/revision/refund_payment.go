package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Awaits reports whether the commit of the payment that a request names is still to come.
func (h *History) Awaits(request *ledger.RefundRequest) bool {
	payment := request.Payment
	needsBalance := request.Reversal || request.PaymentAmount != nil && h.HasTotal()
	if payment != "" && needsBalance {
		return !h.isSettledSuccess(payment)
	}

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

// isGivenBack reports whether a refund has given back all of p, so that nothing need be spent for it.
func (h *History) isGivenBack(p *Payment) bool {
	isShort := func(benefit string) bool {
		cost := h.Find(p.Revision).Cost(benefit)
		return cost != nil && cost.State == Short
	}
	return h.isReversed(p) || h.findRefund(func(r *Refund) bool {
		return !r.Undone && (r.givesBack(p) || r.takesBackPurchase(p)) && !slices.ContainsFunc(r.Kept, isShort)
	}) != nil
}

// givesBack reports whether r, unless it is undone, gives back all of p. For reversals, see isReversed.
func (r *Refund) givesBack(p *Payment) bool {
	named := r.Request.Payment == p.ID || r.repaid(p.ID) != nil
	return r.ofEverything() && named || r.takesBackPurchase(p) && !r.OnlyRepaid
}

// takesBackPurchase reports whether r, unless it is undone, refunds the whole order with the revision that p has bought.
func (r *Refund) takesBackPurchase(p *Payment) bool {
	ofWholeOrder := r.ofEverything() && !r.Spare && r.Scope == WholeOrder
	boughtEarlier := p.Bought && p.Revision <= r.Revision
	return ofWholeOrder && boughtEarlier
}

// ofEverything reports whether r takes back both the goods and the money.
func (r *Refund) ofEverything() bool {
	onlyOneSide := r.Reversal != nil || r.Return != nil
	return r.Priced && r.Request.Everything && !onlyOneSide
}
