package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Reversing a payment returns what that payment bought.

// Scope is what a refund of everything returns.
type Scope uint8

// Scopes of refunds. Their numbers are stored, and all but the first require store format 5.
const (
	WholeOrder  Scope = iota // all that is spent
	OnePayment               // what one of several payments has bought
	LastPayment              // all that is spent, because the other payments have gone back already
	NoBenefit                // nothing, for a reversal; requires store format 6
)

// ScopeOf returns the scope of a new refund. covered is set if a refund of the whole order has already returned what the
// payment bought, so that the reversal matters only if that refund is undone.
func (h *History) ScopeOf(request *ledger.RefundRequest) (scope Scope, covered bool) {
	p := h.Payment(request.Payment)
	reversal := request.Everything && request.KeepWallets && p != nil && p.Pays()
	if !reversal || !h.Format5 {
		return WholeOrder, false
	}

	var others []*Payment
	for _, purchase := range h.purchases() {
		if payers := h.payers(purchase); !slices.Contains(payers, p) {
			others = append(others, payers...)
		}
	}
	covers := func(r *Refund) bool { return r.Whole() && r.Scope == WholeOrder && r.Revision >= p.purchase() }

	switch {
	case len(others) == 0:
		return WholeOrder, false
	case h.findRefund(covers) != nil:
		return OnePayment, true
	case slices.ContainsFunc(others, h.isCaptured):
		return OnePayment, false
	default:
		return LastPayment, false
	}
}

// BoughtBy returns how much of a benefit is still spent only because of the given payment. A duplicate keeps as much
// spent as its own revision states, which is all of it unless that customer paid more for a smaller discount.
func (h *History) BoughtBy(payment, benefit string, a *ledger.Attempt) (amount int64) {
	p := h.Payment(payment)
	for _, part := range h.portions(benefit, a, nil) {
		if !slices.Contains(part.payers, p) {
			continue
		}

		own := part.left
		for _, other := range h.duplicates(p, part.purchase) {
			unspent := max(0, part.cost.Amount-a.Leg.Committed) // after a late payment
			own = min(own, max(0, h.beyond(other, part.cost)-unspent))
		}
		amount += own
	}
	return amount
}

// beyond returns how much more a paid cost states than the revision of another of its payers.
func (h *History) beyond(other *Payment, paid *Cost) int64 {
	r := h.Find(other.Revision)
	if other.Bought || r == nil {
		return 0
	}

	if cost := r.Cost(paid.Benefit); cost != nil {
		return max(0, paid.Amount-cost.Amount)
	}
	return paid.Amount
}

// SpentWithoutPayment returns how much of a benefit is still spent for purchases whose registered payments have all gone back.
// registered gives the payment of each registered refund. h may be nil.
func (h *History) SpentWithoutPayment(benefit string, a *ledger.Attempt, registered map[string]string) (amount int64) {
	if !h.Started() || len(h.purchases()) < 2 || !h.RemembersPurchases() {
		return 0
	}

	for _, part := range h.portions(benefit, a, registered) {
		if part.refunded() {
			amount += part.left
		}
	}
	return amount
}
