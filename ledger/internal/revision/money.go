package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// The history records each message as it came. This file merges them into the order's list of money, in which each real
// event is one item.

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

// Money returns the order's list of money.
func (h *History) Money() (all account.Money) {
	for i := range h.Payments {
		if p := &h.Payments[i]; h.isCharge(p) {
			all = append(all, h.MoneyOf(p))
		}
	}
	return all
}

// MoneyOf returns a successful payment with all that has gone back of it.
func (h *History) MoneyOf(p *Payment) account.Payment {
	m := account.Payment{ID: p.ID, Currency: p.Amount.Currency, Arrived: h.arrived(p), Settled: p.Settled, Emptied: p.Refunded}
	m.Amount, m.Known = h.amountOf(p)

	for i := range h.Refunds {
		if item, ok := h.Refunds[i].item(p); ok {
			m.Items = append(m.Items, item)
		}
	}

	for _, registered := range h.Returns {
		if item, ok := registered.item(p, h.Refunds); ok {
			m.Items = append(m.Items, item)
		}
	}
	return m
}

// item returns what a call on the order gives back of p, if anything.
func (r *Refund) item(p *Payment) (_ account.Item, ok bool) {
	switch amount := r.Request.PaymentAmount; {
	case !r.Undone && r.returns(p):
		return r.restOf(p), true
	case r.Request.Payment != p.ID:
		return account.Item{}, false
	case r.reversesNow() && amount == nil:
		return account.Item{Kind: account.Reversal, Extent: account.Whole}, true
	case r.reversesNow():
		return account.Item{Kind: account.Reversal, Amount: *amount}, true
	case r.inEffect() && amount != nil:
		return account.Item{Kind: account.Refund, Amount: *amount, Excess: r.Excess}, true
	default:
		return account.Item{}, false
	}
}

// restOf returns the item of a refund of everything.
func (r *Refund) restOf(p *Payment) account.Item {
	item := account.Item{Kind: account.Refund, Extent: account.Rest}
	if !r.ofGoods() {
		item.Kind = account.Reversal
	}
	if repaid := r.repaid(p.ID); repaid != nil {
		item.Disputed = repaid.Reversed
	}
	return item
}

// item returns what a registered refund gives back of p. One event counts once, so a call with its ID takes precedence.
func (r Return) item(p *Payment, calls []Refund) (_ account.Item, ok bool) {
	if r.Payment != ledger.Hash64(0, p.ID) {
		return account.Item{}, false
	}

	i := slices.IndexFunc(calls, func(call Refund) bool { return call.Priced && ledger.Hash64(0, call.ID) == r.ID })

	switch {
	case i >= 0 && (calls[i].Reversal != nil || calls[i].Request.PaymentAmount != nil):
		return account.Item{}, false
	case i >= 0 && calls[i].ofGoods():
		return account.Item{Kind: account.Refund, Amount: r.Amount}, true
	case r.Kind == OfPayment:
		return account.Item{Kind: account.Reversal, Amount: r.Amount}, true
	default:
		return account.Item{Kind: account.Refund, Amount: r.Amount, Excess: r.Excess}, true
	}
}

// isCaptured reports whether the customer is still charged for p.
func (h *History) isCaptured(p *Payment) bool { return h.MoneyOf(p).Balance().Captured }

// isReversed reports whether reversals have taken all of p. Those of a registered payment alone only set its Refunded.
func (h *History) isReversed(p *Payment) bool {
	return len(h.Refunds) > 0 && h.MoneyOf(p).Balance().FullyReversed
}
