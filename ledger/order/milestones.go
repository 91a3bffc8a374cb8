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
	r := announced(o, number, revision.IsPaid)
	spent := func(cost *revision.Cost, a *ledger.Attempt) int64 { return min(cost.Amount, a.Leg.Committed) }
	m := event.Milestone{Kind: event.OrderPaid, Revision: number, Payment: c.ID, Benefits: amountsOfCosts(o, r, spent)}
	keepCorrelation(o, c, r)

	p := o.History.Payment(c.ID)
	if p != nil && p.Anonymous {
		m.Payment = ""
	}

	if r.Price != nil {
		m.Total, m.Currency = new(r.Price.Total), r.Price.Currency
		funding := o.History.Funding()
		if p != nil && cmp.Or(funding.CurrencyOf(p), m.Currency) == m.Currency {
			m.Amount = funding.MoneyOf(p).Amount
		}
	}
	announce(o, c, m)
}

// addVerdict gives the order's verdict to each announcement of a payment among the milestones of a command. shown is the
// command's view of the order, or nil.
//
// A payment of 1.00 buys a cart of 90.00, and a warehouse that ships on the event must learn that 89.00 are missing.
func addVerdict(o *Order, added []event.Milestone, shown *ledger.Order) {
	for i := range added {
		switch m := &added[i]; {
		case m.Kind != event.OrderPaid:
		case !o.Raised: // a node of the last release could not decode the event
		case shown != nil && shown.Pending == nil:
			m.Verdict = shown.Bill.Verdict
		default:
			m.Verdict = billOf(o, o.standing()).Verdict
		}
	}
}

// announceRelease announces the pending release if it ends an unpaid revision. That of an edit leaves the order paid.
func announceRelease(o *Order) {
	ended := o.History.Started() && !o.History.HasUnpaidRevision()
	if o.Accepted == 0 || ended || o.paid() {
		return
	}

	r := announced(o, o.Accepted, func(a *ledger.Attempt) bool { return !a.Removed() })
	stated := func(cost *revision.Cost, _ *ledger.Attempt) int64 { return cost.Amount }
	announce(o, &o.Pending.Command, event.Milestone{Kind: event.OrderReleased, Revision: r.Number, Benefits: amountsOfCosts(o, r, stated)})
}

// announced returns the revision that an event is about. Reservations store none, so theirs lists the selected attempts.
func announced(o *Order, number uint64, selected func(*ledger.Attempt) bool) *revision.Revision {
	if r := o.History.Revisions.Find(number); r != nil {
		return r
	}

	r := &revision.Revision{Number: number}
	for _, res := range o.Benefits {
		if a := revision.Latest(res); a != nil && a.State.HasLeg() && selected(a) {
			r.Costs = append(r.Costs, revision.Cost{Benefit: res.Key.Benefit, Attempt: a.Number, Amount: max(a.Leg.Amount, a.Leg.Committed)})
		}
	}
	return r
}

// announceRefund announces the pending refund or undo, which has moved the given shares. Shares that can move only later
// get an event of their own.
func announceRefund(o *Order, r *revision.Refund, moved []ledger.BenefitAmount) {
	onlyMoney := r.Scope == revision.NoBenefit || isPayout(o, r)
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
