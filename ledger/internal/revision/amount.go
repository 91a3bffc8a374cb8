package revision

import (
	"cmp"
	"slices"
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
	if r := h.Find(p.Revision); r.priced() {
		return cmp.Or(p.Amount.Currency, r.Price.Currency)
	}
	return p.Amount.Currency
}

func (p *Payment) inCurrency(currency string) bool {
	return p.Amount.Currency == "" || p.Amount.Currency == currency
}

// Successes returns the payments for which the customer was charged, each once.
func (h *History) Successes() (found []*Payment) {
	for i := range h.Payments {
		if p := &h.Payments[i]; h.isCharge(p) {
			found = append(found, p)
		}
	}
	return found
}

// isCharge reports whether p is a success of its own. One without an ID may be another word on an earlier payment.
func (h *History) isCharge(p *Payment) bool {
	if p.Outcome != Succeeded || p.Claimed {
		return false
	}
	if !p.Anonymous {
		return true
	}

	first := h.findPayment(func(other *Payment) bool {
		return other.Outcome == Succeeded && !other.Claimed && other.Revision == p.Revision
	})
	return first == p
}

// Balance is what has become of a successful payment.
type Balance struct {
	// Amount and Standing, which the customer is still charged, are valid if Known is set.
	Amount, Standing int64
	Known            bool
	// Returned is set if all of it has gone back.
	Returned bool

	// refunded is the part that has gone back for goods, and reversed the part that has gone back without.
	refunded, reversed int64
	// allReversed is set if a reversal has left nothing of it.
	allReversed bool
}

// BalanceOf returns the balance of a successful payment.
func (h *History) BalanceOf(p *Payment) (b Balance) {
	b.Amount, b.Known = h.amountOf(p)

	var everything *Refund
	for i := range h.Refunds {
		switch r := &h.Refunds[i]; {
		case !r.Undone && r.returns(p):
			everything = r
		case r.Request.Payment == p.ID:
			b.deduct(r)
		}
	}
	h.deductRegistered(&b, p)

	b.Standing = max(0, b.Amount-b.refunded-b.reversed)
	b.allReversed = b.allReversed || b.Known && b.reversed > 0 && b.Standing == 0
	if everything != nil {
		b.deductRest(everything, p)
	}
	if p.Refunded {
		b.Standing = 0
	}

	wentBack := everything != nil || b.allReversed || p.Refunded || b.Amount > 0
	b.Returned = wentBack && b.Standing == 0
	return b
}

// deductRest counts a refund of everything.
func (b *Balance) deductRest(r *Refund, p *Payment) {
	var notRepaid int64
	if repaid := r.repaid(p.ID); repaid != nil {
		notRepaid = min(repaid.Reversed, b.Amount)
	}

	b.Standing = min(b.Standing, max(0, notRepaid-b.reversed))
	if r.ofGoods() {
		b.refunded = b.Amount - notRepaid
	}
}

// deduct counts a refund or a reversal that names the payment.
func (b *Balance) deduct(r *Refund) {
	switch amount := r.Request.PaymentAmount; {
	case r.reversesNow() && amount == nil:
		b.allReversed = true
		b.reversed += b.Amount
	case r.reversesNow():
		b.reversed += *amount
	case r.inEffect() && amount != nil:
		b.refunded += *amount - r.Excess
		b.reversed += r.Excess
	}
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
		if !r.priced() || r.Price.Unclear {
			return 0, false
		}
		amount += r.Price.Due
	}
	return amount, true
}

// sumPayments adds up the selected payments that stand. unknown counts those of an unknown amount or another currency.
func (h *History) sumPayments(currency string, selected func(*Payment) bool) (sum int64, unknown uint32) {
	for i := range h.Payments {
		p := &h.Payments[i]
		if !selected(p) || !h.isCharge(p) {
			continue
		}

		switch b := h.BalanceOf(p); {
		case b.Returned:
		case b.Known && p.inCurrency(currency):
			sum += b.Standing
		default:
			unknown++
		}
	}
	return sum, unknown
}

// arrived reports whether the revision of p has arrived. A payment that overtakes its hold must not change that hold.
func (h *History) arrived(p *Payment) bool { return p.Bound && !h.LacksRevisionOf(p) }

func isSettled(p *Payment) bool { return p.Settled }

// anyWentBack reports whether a payment has gone back in full.
func (h *History) anyWentBack() bool {
	return slices.ContainsFunc(h.Successes(), func(p *Payment) bool { return !h.stands(p) })
}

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
