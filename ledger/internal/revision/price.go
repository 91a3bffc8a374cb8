package revision

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// hasTotal reports whether r, which may be nil, states a total.
func (r *Revision) hasTotal() bool { return r != nil && r.Price != nil }

// HasTotal reports whether the paid revision states a total.
func (h *History) HasTotal() bool { return h.judged().hasTotal() }

// RaisesTotal reports whether the current revision costs more than the paid one.
func (h *History) RaisesTotal() bool {
	current, paid := h.Current(), h.InForce()
	return current.hasTotal() && paid.hasTotal() && current.Price.Gross() > paid.Price.Gross()
}

// completePrice records the circumstances under which a new revision states its total.
func (h *History) completePrice(r *Revision, benefits Benefits) {
	_, known := h.Received(r.Price.Currency, benefits)

	r.Price.Unclear = !known
	r.Price.Refunded = h.accountOf(r, benefits).Refunded
	r.Price.Due, _ = h.due(r, benefits)

	if r.hasLines() && h.HasLines() {
		r.Basket.Exchanged = h.accountOf(r, benefits).Exchanges(h.Owed(benefits))
	}
}

// Received returns how much of a new total the payments have covered, allowing for an accepted difference. It returns
// false if that is unknown.
func (h *History) Received(currency string, benefits Benefits) (amount int64, known bool) {
	arrived := h.Money().Arrived(currency)
	mayBeLess := arrived.Amount > 0 && h.HasRefundWithoutAmount(benefits)
	if arrived.Unknown > 0 || mayBeLess || h.lacksArchived(benefits) {
		return 0, false
	}
	return arrived.Amount - h.Owing.credited() + h.notToCharge(currency, benefits), true
}

// notToCharge returns what the order lacks, and must not ask the customer for.
func (h *History) notToCharge(currency string, benefits Benefits) int64 {
	return h.awaitingEdit(currency, benefits) - h.waived(benefits)
}

// HasRefundWithoutAmount reports whether lines have come back, and nobody has said what the payment gave back for them.
func (h *History) HasRefundWithoutAmount(benefits Benefits) (found bool) {
	if h.HasLines() {
		return false
	}

	benefits.eachRefund(func(_ *ledger.Attempt, rc *ledger.Receipt) {
		found = found || rc.ByLines() && h.Refund(rc.ID) == nil && h.registeredRefund(rc.ID) == nil
	})

	for i := range h.Refunds {
		r := &h.Refunds[i]
		stated := r.Request.PaymentAmount != nil || h.registeredRefund(r.ID) != nil

		switch {
		case r.Whole(): // nothing is left of the payments that earlier refunds have lowered
			found = false
		case r.inEffect() && len(r.Request.Lines) > 0 && !stated && !h.Money().States(r.ID):
			found = true
		}
	}
	return found
}

// due returns what the customer has yet to pay for a priced revision, and false if that is unknown.
func (h *History) due(r *Revision, benefits Benefits) (amount int64, known bool) {
	return h.accountOf(r, benefits).Due(h.notToCharge(r.Price.Currency, benefits))
}

// CheckCurrency rejects a total in another currency than the order was paid in.
func (h *History) CheckCurrency(currency string) *ledger.Rejection {
	paid := h.InForce()
	if !paid.hasTotal() || paid.Price.Currency == currency {
		return nil
	}
	return OtherCurrency(currency, paid.Price)
}

// OtherCurrency returns the rejection of a currency that is not that of a total.
func OtherCurrency(currency string, price *account.Price) *ledger.Rejection {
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
	if !r.hasTotal() || r != h.Current() && !h.pinned(r) {
		return false, nil
	}

	further = h.bought(r.Number)
	if repeat := succeeded && (further || cart.Revision <= p.Revision); repeat {
		return further, nil
	}

	onlyCollects := further && (id == "" || cart.Amount == nil && r.isShort(benefits))
	if onlyCollects {
		return false, nil
	}
	if cart.Currency != "" && cart.Currency != r.Price.Currency {
		return false, OtherCurrency(cart.Currency, r.Price)
	}

	var before int64 // a raised authorization includes what it has paid already
	if succeeded {
		before = h.MoneyOf(p).Amount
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
