package revision

import (
	"cmp"
)

// Amount is what a payment's messages have said about its amount. It requires store format 6.
type Amount struct {
	// Stated is false if they have said nothing.
	Stated bool
	Minor  int64
	// Currency is empty for that of the total.
	Currency string
	// Revision is the highest revision that the amount was stated for.
	Revision uint64
}

// AmountOf returns the Amount of a message. minor is nil if it states none.
func AmountOf(minor *int64, currency string, number uint64) Amount {
	if minor == nil {
		return Amount{}
	}
	return Amount{Stated: true, Minor: *minor, Currency: currency, Revision: number}
}

// raise merges the amount of another message. An authorization only grows, so a lower amount comes from a delayed one.
func (a *Amount) raise(other Amount) {
	a.Stated = a.Stated || other.Stated
	a.Minor = max(a.Minor, other.Minor)
	a.Currency = cmp.Or(a.Currency, other.Currency)
	a.Revision = max(a.Revision, other.Revision)
}

// StateAmount records the amount of an accepted CommitOrder without paid. id is empty if it names no payment.
func (h *History) StateAmount(id string, amount Amount) {
	if !amount.Stated {
		return
	}

	anonymous := AnonymousID(cmp.Or(amount.Revision, h.currentNumber()))
	if p := h.Payment(cmp.Or(id, anonymous)); p != nil {
		p.Amount.raise(amount)
	}
}

// CurrencyOf returns the currency of a payment, or "" if it is unknown.
func (h *History) CurrencyOf(p *Payment) string {
	if r := h.Find(p.Revision); r.hasTotal() {
		return cmp.Or(p.Amount.Currency, r.Price.Currency)
	}
	return p.Amount.Currency
}

// amountOf returns the amount of a payment. For each revision that it has bought without stating one, it counts as what
// was due.
func (h *History) amountOf(p *Payment) (amount int64, known bool) {
	amount = p.Amount.Minor

	for i := range h.Payments {
		binding := &h.Payments[i]
		ownUnstated := binding == p && !p.Amount.Stated
		editUnstated := binding.Payer == p.ID && binding.Revision > p.Amount.Revision
		if !ownUnstated && !editUnstated {
			continue
		}

		r := h.Find(binding.Revision)
		if !r.hasTotal() || r.Price.Unclear {
			return 0, false
		}
		amount += r.Price.Due
	}
	return amount, true
}

// arrived reports whether the revision of p has arrived. A payment that overtakes its hold must not change that hold.
func (h *History) arrived(p *Payment) bool { return p.Bound && !h.LacksRevisionOf(p) }

// Refundable returns how much of a payment the order's refunds of goods have left, and false if that is unknown.
// Reversals do not count, since a refund's report may arrive after them.
func (h *History) Refundable(p *Payment) (amount int64, known bool) {
	amount, known = h.amountOf(p)
	for i := range h.Refunds {
		if r := &h.Refunds[i]; r.Request.Payment == p.ID && r.Request.PaymentAmount != nil && r.inEffect() && r.ofGoods() {
			amount -= *r.Request.PaymentAmount
		}
	}
	return amount, known
}
