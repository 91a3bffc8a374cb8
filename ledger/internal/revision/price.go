package revision

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// One equation says whether an order is paid:
//
//	total of the paid revision = benefits spent + payments that stand
//
// A refund of goods lowers both sides. A reversal lowers only the right one.

// Price is the total that a revision states. It requires store format 6.
type Price struct {
	Total    int64
	Currency string
	// Refunded is the value of the goods that were refunded when the revision was held, which Total excludes.
	Refunded int64
	// Due is what was due then.
	Due int64
	// Unclear is set if Refunded and Due are not to be trusted, because an amount was unknown.
	Unclear bool
}

// gross returns the total with the refunded goods, by which revisions from different times compare.
func (p *Price) gross() int64 { return p.Total + p.Refunded }

// priced reports whether r, which may be nil, states a total.
func (r *Revision) priced() bool { return r != nil && r.Price != nil }

// HasTotal reports whether the paid revision states a total.
func (h *History) HasTotal() bool { return h.judged().priced() }

// RaisesTotal reports whether the current revision costs more than the paid one.
func (h *History) RaisesTotal() bool {
	current, paid := h.Current(), h.InForce()
	return current.priced() && paid.priced() && current.Price.gross() > paid.Price.gross()
}

// completePrice records the circumstances under which a new revision states its total.
func (h *History) completePrice(r *Revision, benefits Benefits) {
	_, known := h.Received(r.Price.Currency, benefits)

	r.Price.Unclear = !known
	r.Price.Refunded = h.refundedGoods(r.Price.Currency, benefits)
	r.Price.Due, _ = h.due(r, benefits)
}

// Received returns how much of a new total the payments have covered, allowing for an accepted difference. It returns
// false if that is unknown.
func (h *History) Received(currency string, benefits Benefits) (amount int64, known bool) {
	amount, unknown := h.sumPayments(currency, h.arrived)
	if unknown > 0 || h.lacksArchived(benefits) || amount > 0 && h.hasRefundWithoutAmount(benefits) {
		return 0, false
	}
	return amount + h.notToCharge(currency, benefits), true
}

// notToCharge returns what the order lacks, and must not ask the customer for.
func (h *History) notToCharge(currency string, benefits Benefits) int64 {
	return h.awaitingEdit(currency, benefits) - h.waived(benefits)
}

// hasRefundWithoutAmount reports whether lines have come back, and nobody has said what the payment gave back for them.
func (h *History) hasRefundWithoutAmount(benefits Benefits) (found bool) {
	benefits.eachRefund(func(_ *ledger.Attempt, rc *ledger.Receipt) {
		found = found || rc.ByLines() && h.Refund(rc.ID) == nil && h.registeredReturn(rc.ID) == nil
	})

	for i := range h.Refunds {
		r := &h.Refunds[i]
		stated := r.Request.PaymentAmount != nil || h.registeredReturn(r.ID) != nil

		switch {
		case r.Whole(): // nothing is left of the payments that earlier refunds have lowered
			found = false
		case r.inEffect() && len(r.Request.Lines) > 0 && !stated:
			found = true
		}
	}
	return found
}

// total returns what a priced revision costs now.
func (h *History) total(r *Revision, benefits Benefits) int64 {
	if h.refundedAsWhole(r) {
		return 0
	}
	return max(0, r.Price.gross()-h.refundedGoods(r.Price.Currency, benefits))
}

// refundedAsWhole reports whether a refund of the whole order has taken back the goods of r.
func (h *History) refundedAsWhole(r *Revision) bool {
	purchase := h.purchaseOf(r.Number)
	return h.findRefund(func(refund *Refund) bool {
		return refund.Whole() && refund.ofGoods() && refund.Revision >= purchase
	}) != nil
}

// refundedGoods returns what benefits and payments have given back for goods.
func (h *History) refundedGoods(currency string, benefits Benefits) (sum int64) {
	benefits.eachRefund(func(a *ledger.Attempt, rc *ledger.Receipt) {
		if a.Leg.Currency == currency && h.isForGoods(rc.ID) {
			sum += rc.Outcome.Amount
		}
	})

	for _, p := range h.Successes() {
		if p.inCurrency(currency) {
			sum += h.BalanceOf(p).refunded
		}
	}
	return sum
}

// isForGoods reports whether what a benefit has returned under a refund ID lowers the total. A share that an undo could
// not take back does not, so the order lacks it.
func (h *History) isForGoods(id string) bool {
	if r := h.Refund(id); r != nil {
		return r.ofGoods() && !r.Undone
	}

	registered := h.registeredReturn(id)
	return registered == nil || registered.Kind != OfPayment
}

// due returns what the customer has yet to pay for a priced revision, and false if that is unknown. It counts the
// benefits that the revision states, whether or not they are still held.
func (h *History) due(r *Revision, benefits Benefits) (amount int64, known bool) {
	currency := r.Price.Currency
	received, unknown := h.sumPayments(currency, h.arrived)
	amount = h.total(r, benefits) - benefits.spent(currency) - received - h.notToCharge(currency, benefits)

	for i := range r.Lines {
		l := &r.Lines[i]
		if a := benefits.Attempt(l); a != nil && a.Leg.Currency == currency && l.State == Open {
			lacks, _ := benefits.Lacks(l)
			amount -= lacks
		}
	}
	return max(0, amount), unknown == 0 && !r.Price.Unclear && !h.lacksArchived(benefits)
}

// lacksArchived reports whether a benefit that was bought is in the archive, so that its amounts are not at hand. A later
// revision has no line for it, but its total still counts it.
func (h *History) lacksArchived(benefits Benefits) bool {
	return slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool {
		boughtIt := func(r Revision) bool { return r.Line(res.Key.Benefit) != nil && h.bought(r.Number) }
		return len(res.Attempts) == 0 && slices.ContainsFunc(h.Revisions, boughtIt)
	})
}

// CheckCurrency rejects a total in another currency than the order was paid in.
func (h *History) CheckCurrency(currency string) *ledger.Rejection {
	paid := h.InForce()
	if !paid.priced() || paid.Price.Currency == currency {
		return nil
	}
	return otherCurrency(currency, paid.Price)
}

func otherCurrency(currency string, price *Price) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.CurrencyMismatch, Field: "currency", Value: currency, Limit: price.Currency,
		Message: "is not the currency of the order's total",
	}
}

// CheckAmount rejects a CommitOrder without paid that would leave its revision underpaid. further is set if the commit
// names a payment for a revision that is paid already, which counts like a reported success.
func (h *History) CheckAmount(id string, cart *ledger.Cart, benefits Benefits) (further bool, _ *ledger.Rejection) {
	p := h.Payment(id)
	succeeded := p != nil && p.Outcome == Succeeded

	c := commit{History: h, id: id, named: cart.Revision, payment: p}
	r := h.Find(max(c.number(), cart.Revision))
	if !r.priced() || r != h.Current() && !h.pinned(r) {
		return false, nil
	}

	further = h.bought(r.Number)
	if repeat := succeeded && (further || cart.Revision <= p.Revision); repeat {
		return further, nil
	}

	onlyCollects := further && (id == "" || cart.Amount == nil && r.owes(benefits))
	if onlyCollects {
		return false, nil
	}
	if cart.Currency != "" && cart.Currency != r.Price.Currency {
		return false, otherCurrency(cart.Currency, r.Price)
	}

	var before int64 // a raised authorization includes what it has paid already
	if succeeded {
		before = h.BalanceOf(p).Amount
	}
	offered := before + r.Price.Due
	if cart.Amount != nil {
		offered = *cart.Amount
	}

	if due, known := h.due(r, benefits); known && offered < before+due {
		return false, paymentTooLow(offered, before+due, r.Price.Currency)
	}
	return further, nil
}

func paymentTooLow(offered, required int64, currency string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.PaymentTooLow, Field: "amount_minor", Value: fmt.Sprint(offered), Limit: fmt.Sprint("at least ", required),
		Currency: currency, Requested: offered, Available: required,
		Message: "is " + money.Text(required-offered, currency) + " less than is due",
	}
}
