package revision

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// The history records each message as it came. This file merges them into the order's list of money, in which each real
// event is one item.

// Successes returns the payments for which the customer was charged, each once.
func (h *History) Successes() (found []*Payment) {
	for i := range h.Payments {
		if p := &h.Payments[i]; h.isOwnSuccess(p) {
			found = append(found, p)
		}
	}
	return found
}

// isOwnSuccess reports whether p is a success of its own. One without an ID may be another word on an earlier payment.
func (h *History) isOwnSuccess(p *Payment) bool {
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
		if p := &h.Payments[i]; h.isOwnSuccess(p) {
			all = append(all, h.MoneyOf(p))
		}
	}
	return all
}

// MoneyOf returns a successful payment with all that has gone back of it.
func (h *History) MoneyOf(p *Payment) account.Payment {
	m := account.Payment{ID: p.ID, Currency: p.Amount.Currency, Arrived: h.arrived(p), Settled: p.Settled, Emptied: p.Refunded}
	m.Amount, m.Known = h.amountOf(p)
	m.Rows = h.RowsOf(p.ID)

	for i := range h.Refunds {
		r := &h.Refunds[i]
		if item, ok := r.item(p, h.HasLines()); ok {
			item.ID, item.Undone = r.providerID(), r.Cancelled()
			item.Undone = item.Undone || item.Extent == account.Rest && h.hasFailedPayoutAfter(i, p)
			item.OnlyByID = m.Rows != nil && !h.mayMatchByAmount(r, p)
			m.Items = append(m.Items, item)
		}
	}

	for _, registered := range h.Registered {
		if item, ok := registered.item(p, h.Refunds); ok {
			m.Items = append(m.Items, item)
		}
	}

	if len(m.Items) > 0 && h.HasLines() {
		m.Items = asPayouts(m.Items)
	}
	return m
}

// hasFailedPayoutAfter reports whether a payout of p has failed that followed the refund with the given index. A refund of
// everything has said that all 40 are back, and the provider then reports that very money, and its failure. From then on
// only payouts count, so the 40 are owed.
func (h *History) hasFailedPayoutAfter(index int, p *Payment) bool {
	hasFailed := func(r Refund) bool {
		isPayout := r.Request.Payment == p.ID && r.Request.PaymentAmount != nil && !r.Request.Reversal
		return r.Undone && (isPayout || r.ID == h.Refunds[index].providerID())
	}
	return h.HasLines() && slices.ContainsFunc(h.Refunds[index+1:], hasFailed)
}

// asPayouts returns the items of a payment for priced lines. A return moves no money unless it says so, and the money takes
// no goods back.
func asPayouts(items []account.Item) []account.Item {
	for i := range items {
		if item := &items[i]; item.Kind == account.Refund && item.Extent == account.Part {
			item.Kind = account.Payout
		}
	}
	return slices.DeleteFunc(items, func(item account.Item) bool { return item.Extent == account.Unstated })
}

// item returns what a call on the order says about p, if anything.
func (r *Refund) item(p *Payment, hasLines bool) (_ account.Item, ok bool) {
	named := r.Request.Payment == p.ID

	// Support has entered the return of b, and a webhook reports b again with its 16. That return does not fit, but the money
	// has moved. If it stayed owed, the shop would pay it twice.
	unfitPayout := hasLines && named && r.Waits() && r.Code != "" && !r.Request.Reversal

	switch amount := r.Request.PaymentAmount; {
	case r.givesBack(p):
		return r.restOf(p), true
	case unfitPayout && amount != nil:
		return account.Item{Kind: account.Payout, Amount: *amount}, true
	case r.Waits(), !named && r.Request.Payment != "":
		return account.Item{}, false
	case r.Reversal != nil && amount == nil:
		return account.Item{Kind: account.Reversal, Extent: account.Whole}, true
	case r.Reversal != nil:
		return account.Item{Kind: account.Reversal, Amount: *amount}, true
	case amount != nil:
		return account.Item{Kind: account.Refund, Amount: *amount, Excess: r.Excess}, true
	default:
		return account.Item{Kind: account.Refund, Extent: account.Unstated}, !r.ofEverything()
	}
}

// providerID returns the ID under which a statement may list r.
func (r *Refund) providerID() string {
	if r.Repair != nil {
		return cmp.Or(r.Repair.For, r.ID)
	}
	return r.ID
}

// mayMatchByAmount reports whether a row of p can be the money of r without having its ID.
func (h *History) mayMatchByAmount(r *Refund, p *Payment) bool {
	switch request := &r.Request; {
	case h.registeredRefund(r.ID) != nil: // the payment has matched its row
		return false
	case request.Everything, request.PaymentAmount != nil:
		return true
	case r.OnlyWallets: // a gift card alone needs no bank
		return false
	default: // a refund that names no payment must not explain a row of each
		return request.Payment != "" || p == h.findPayment(h.isOwnSuccess)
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
func (r RegisteredRefund) item(p *Payment, calls []Refund) (_ account.Item, ok bool) {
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
