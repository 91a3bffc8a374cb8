package order

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// announce adds a milestone that c has brought about. The fence numbers it, and so must have increased since the last.
func announce(o *Order, c *ledger.Command, m event.Milestone) {
	m.Order, m.Sequence, m.Correlation = o.ID, o.Fence, c.Correlation
	m.Resent = c.By.Resent
	o.Milestones = append(o.Milestones, m)
}

// announcePaid announces that the commit c has bought a revision. It leaves out what could not be spent.
func announcePaid(o *Order, c *ledger.Command, number uint64) {
	spent := func(cost *revision.Cost, a *ledger.Attempt) int64 { return min(cost.Amount, a.Leg.Committed) }
	m := event.Milestone{Kind: event.OrderPaid, Revision: number, Payment: c.ID, Benefits: amountsOfCosts(o, o.History.Revisions.Find(number), spent)}

	keepCorrelation(o, c, o.History.Revisions.Find(number))

	p := o.History.Payment(c.ID)
	if p != nil && p.Anonymous {
		m.Payment = ""
	}

	if price := o.History.Revisions.Find(number).Price; price != nil {
		m.Total, m.Currency = new(price.Total), price.Currency

		funding := o.History.Funding()
		if p != nil && cmp.Or(funding.CurrencyOf(p), m.Currency) == m.Currency {
			m.Amount = funding.MoneyOf(p).Amount
		}
	}
	announce(o, c, m)
}

// announceRelease announces the pending release if it ends an unpaid order. That of an edit leaves the order paid.
func announceRelease(o *Order) {
	if r := o.History.Current(); r != nil && r.End != revision.Released && !o.paid() {
		stated := func(cost *revision.Cost, _ *ledger.Attempt) int64 { return cost.Amount }
		announce(o, &o.Pending.Command, event.Milestone{Kind: event.OrderReleased, Revision: r.Number, Benefits: amountsOfCosts(o, r, stated)})
	}
}

// announceRefund announces the pending refund or undo, which has moved the given shares. Shares that can move only later
// get an event of their own.
func announceRefund(o *Order, r *revision.Refund, moved []ledger.BenefitAmount) {
	onlyMoney := r.Spare || r.Scope == revision.NoBenefit || isPayout(o, r)
	if (onlyMoney || r.Announced) && len(moved) == 0 {
		return
	}
	r.Announced = true

	m := event.Milestone{
		Kind: event.OrderRefunded, Revision: r.Revision, Payment: r.Request.Payment, Refund: r.ID, Benefits: moved,
	}
	if r.Undone {
		m.Kind = event.OrderRefundUndone
	}
	announce(o, &o.Pending.Command, m)
}

// amountsOfCosts returns an amount for each cost of a revision, net of the refunds before it.
func amountsOfCosts(o *Order, r *revision.Revision, gross func(*revision.Cost, *ledger.Attempt) int64) (amounts []ledger.BenefitAmount) {
	for cost := range r.EachCost() {
		if a := o.attempt(cost); a != nil {
			amounts = append(amounts, revision.ShareOf(o.benefit(cost.Benefit), a, gross(cost, a)-cost.StillRefunded(a)).BenefitAmount)
		}
	}
	return amounts
}
