package revision

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// HasAccount reports whether the paid revision, or else the current one, states a total. h may be nil.
func (h *History) HasAccount() bool { return h.Started() && h.Accounted().hasTotal() }

// Accounted returns the revision that the order's account is about.
func (h *History) Accounted() *Revision { return cmp.Or(h.judged(), h.Current()) }

// Account returns the account of an order that has one.
func (h *History) Account(benefits Benefits) account.Account {
	return h.accountOf(h.Accounted(), benefits)
}

// accountOf returns the order's account for a priced revision.
func (h *History) accountOf(r *Revision, benefits Benefits) account.Account {
	o := account.Order{Price: *r.Price, RefundedAsWhole: h.refundedAsWhole(r), Benefits: h.sumBenefits(r, benefits), Money: h.Money()}
	if r.hasLines() {
		o.Returns = Lines{h, r, benefits}.figures()
	}
	return account.Of(o)
}

// sumBenefits adds up the benefits in the currency of a priced revision.
func (h *History) sumBenefits(r *Revision, benefits Benefits) account.Benefits {
	currency := r.Price.Currency
	sum := account.Benefits{Spent: benefits.spent(currency), Archived: h.lacksArchived(benefits)}

	benefits.eachRefund(func(a *ledger.Attempt, rc *ledger.Receipt) {
		if a.Leg.Currency == currency && h.lowersTotal(rc.ID) {
			sum.Refunded += rc.Outcome.Amount
		}
	})

	for i := range r.Costs {
		cost := &r.Costs[i]
		if a := benefits.Attempt(cost); a != nil && a.Leg.Currency == currency && cost.State == Open {
			lacks, _ := benefits.Lacks(cost)
			sum.Offered += lacks
		}
	}
	return sum
}

// refundedAsWhole reports whether a refund of the whole order has taken back the goods of r.
func (h *History) refundedAsWhole(r *Revision) bool {
	purchase := h.purchaseOf(r.Number)
	return h.findRefund(func(refund *Refund) bool {
		return refund.Whole() && refund.ofGoods() && refund.Revision >= purchase
	}) != nil
}

// IsForGoods reports whether what a benefit has returned under a refund ID lowers the total. A share that an undo could
// not take back does not, so the order lacks it.
func (h *History) IsForGoods(id string) bool {
	if r := h.Refund(id); r != nil {
		// A repair has reversed the payment, and the real call says that goods came back for it.
		claimant := h.ClaimantOf(r)
		claimedForGoods := claimant != nil && claimant.inEffect() && claimant.ofGoods()

		return (r.ofGoods() || claimedForGoods) && !r.Undone
	}

	registered := h.registeredRefund(id)
	return registered == nil || registered.Kind != OfPayment
}

// lowersTotal is like IsForGoods, but leaves out the returns of priced lines, which count with their whole price.
func (h *History) lowersTotal(id string) bool {
	r := h.Refund(id)
	ofLines := r != nil && r.Return != nil
	return !ofLines && h.IsForGoods(id)
}

// lacksArchived reports whether a benefit that was bought is in the archive, so that its amounts are not at hand. A later
// revision has no cost for it, but its total still counts it.
func (h *History) lacksArchived(benefits Benefits) bool {
	return slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool {
		boughtIt := func(r Revision) bool { return r.Cost(res.Key.Benefit) != nil && h.bought(r.Number) }
		return len(res.Attempts) == 0 && slices.ContainsFunc(h.Revisions, boughtIt)
	})
}
