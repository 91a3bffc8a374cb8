package revision

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// The history records each message as it came. This file merges them into the order's list of money, in which each real
// event is one item.

func (f Funding) listMoney() (all account.Money) {
	for p := range each(f.history.Payments) {
		if f.history.Payments.isOwnSuccess(p) {
			all = append(all, f.MoneyOf(p))
		}
	}
	return all
}

// MoneyOf returns a successful payment with all that has gone back of it.
func (f Funding) MoneyOf(p *Payment) account.Payment {
	h := f.history
	hasLines := h.HasLines()

	m := account.Payment{ID: p.ID, Currency: p.Amount.Currency, Arrived: h.arrived(p), Settled: p.Settled, Emptied: p.Refunded}
	m.Amount, m.Known = f.amountOf(p)
	m.Rows = h.Rows.Of(p.ID).Bookings(m.Amount)

	for i := range h.Refunds {
		r := &h.Refunds[i]
		if item, ok := r.item(p, hasLines); ok {
			item.ID, item.Undone = r.providerID(), r.Cancelled()
			item.Undone = item.Undone || hasLines && item.Extent == account.Rest && h.Refunds.hasFailedPayoutAfter(i, p)
			item.OnlyByID = m.Rows != nil && !f.mayMatchByAmount(r, p)
			m.Items = append(m.Items, item)
		}
	}

	for _, registered := range h.Registered {
		if item, ok := registered.item(p, h.Refunds); ok {
			m.Items = append(m.Items, item)
		}
	}

	if len(m.Items) > 0 && hasLines {
		m.Items = asPayouts(m.Items)
	}
	return m
}

// amountOf returns the amount of a payment. For each revision that it has bought without stating one, it counts as what
// was due.
func (f Funding) amountOf(p *Payment) (amount int64, known bool) {
	amount = p.Amount.Minor

	for binding := range each(f.history.Payments) {
		ownUnstated := binding == p && !p.Amount.Stated
		editUnstated := binding.PaidBy == p.ID && binding.Revision > p.Amount.Revision
		if !ownUnstated && !editUnstated {
			continue
		}

		r := f.history.Revisions.Find(binding.Revision)
		if !r.hasTotal() || r.Price.Unclear {
			return 0, false
		}
		amount += r.Price.Due
	}
	return amount, true
}

// CurrencyOf returns the currency of a payment, or "" if it is unknown.
func (f Funding) CurrencyOf(p *Payment) string {
	if r := f.history.Revisions.Find(p.Revision); r.hasTotal() {
		return cmp.Or(p.Amount.Currency, r.Price.Currency)
	}
	return p.Amount.Currency
}

// asPayouts returns the items of a payment for priced lines. A return moves no money unless it says so, and the money takes
// no goods back.
func asPayouts(items []account.Item) []account.Item {
	for item := range each(items) {
		if item.Kind == account.Refund && item.Extent == account.Part {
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
	return r.ShopID()
}

// mayMatchByAmount reports whether a row of p can be the money of r without having its ID.
func (f Funding) mayMatchByAmount(r *Refund, p *Payment) bool {
	switch request := &r.Request; {
	case f.history.Registered.get(r.ShopID()) != nil: // the payment has matched its row
		return false
	case request.Everything, request.PaymentAmount != nil:
		return true
	case r.OnlyWallets: // a gift card alone needs no bank
		return false
	default: // a refund that names no payment must not explain a row of each
		return request.Payment != "" || p == f.history.Payments.find(f.history.Payments.isOwnSuccess)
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

	i := slices.IndexFunc(calls, func(call Refund) bool { return call.Priced && ledger.Hash64(0, call.ShopID()) == r.ID })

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
func (f Funding) isCaptured(p *Payment) bool { return f.MoneyOf(p).Balance().Captured }

// isReversed reports whether reversals have taken all of p. Those of a registered payment alone only set its Refunded.
func (f Funding) isReversed(p *Payment) bool {
	return len(f.history.Refunds) > 0 && f.MoneyOf(p).Balance().FullyReversed
}

// isGivenBack reports whether a refund has given back all of p, so that nothing need be spent for it. A chargeback
// that keeps the gift card does not excuse the 60 that a late payment could not take from that card.
func (f Funding) isGivenBack(p *Payment) bool {
	isShort := func(benefit string) bool {
		cost := f.history.Revisions.Find(p.Revision).Cost(benefit)
		return cost != nil && cost.State == Short
	}
	return f.isReversed(p) || f.history.Refunds.has(func(r *Refund) bool {
		return !r.Undone && (r.givesBack(p) || r.takesBackPurchase(p)) && !slices.ContainsFunc(r.Kept, isShort)
	})
}

// IsGivenBackByCall reports whether a refund or reversal has named a payment, and nothing is left of that payment.
func (f Funding) IsGivenBackByCall(payment string) bool {
	p := f.history.Payment(payment)
	named := f.history.Refunds.has(func(r *Refund) bool { return r.Request.Payment == payment })
	return p != nil && named && f.MoneyOf(p).Balance().GoneBack
}

// reversesPayout reports whether r is the reversal of a payment that was paid out in full. The shop has paid back all 40,
// and the bank takes them again. The equation cannot show that, because a payment never counts for less than 0.
func (f Funding) reversesPayout(r *Refund) bool {
	p := f.history.Payment(r.Request.Payment)
	if p == nil || !r.reversesNow() || !r.Request.Reversal || r.Repair != nil {
		return false
	}

	m := f.MoneyOf(p)
	return m.Amount > 0 && m.Balance().PaidOut >= m.Amount
}

// Refundable returns how much of a payment the order's refunds of goods have left, and false if that is unknown.
// Reversals do not count, since a refund's report may arrive after them.
func (f Funding) Refundable(p *Payment) (amount int64, known bool) {
	amount, known = f.amountOf(p)
	for r := range each(f.history.Refunds) {
		if r.Request.Payment == p.ID && r.Request.PaymentAmount != nil && r.inEffect() && r.ofGoods() {
			amount -= *r.Request.PaymentAmount
		}
	}
	return amount, known
}
