package scripts

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/report"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// bill is what a caller has said of the work behind one charge.
type bill struct {
	delivered bool
	// estimate is the amount of the charge or hold, which settlements replace.
	estimate int64
	// settlements and refunds hold amounts by their IDs.
	settlements, refunds map[string]int64
	// unpaid holds the rejected settlements by their IDs, unless an accepted one has replaced them.
	unpaid map[string]*cofferv1.SettleRequest
	// priced is set once the work has been charged for good, after which a settlement says nothing.
	priced bool
	// hasTotal is set once a settlement has had a stage. The audit and the wallet explorer check those charges.
	hasTotal bool
}

func (b *bill) hear(x exchange) {
	reason := ledger.Code(x.rejection.GetReason())
	switch r, settles := x.request.(*cofferv1.SettleRequest); {
	case r.GetStage() != 0:
		b.hasTotal = b.hasTotal || reason == ""
		return
	case settles && reason != "":
		b.hearRejected(r, reason)
		return
	}
	if reason != "" && reason != ledger.DebtCapReached {
		return
	}

	switch r := x.request.(type) {
	case *cofferv1.ChargeRequest:
		b.estimate, b.priced = r.GetAmountMinor(), true
		b.delivered = b.delivered || r.GetDelivered()
	case *cofferv1.HoldRequest:
		b.estimate = r.GetAmountMinor()
	case *cofferv1.RefundRequest: // the report of a failure has no amount
		b.refunds[r.GetRefundId()] = r.GetAmountMinor()
	case *cofferv1.CreditServiceReclaimRequest:
		b.delivered = true
		b.priced = b.priced || reason == ""

	case *cofferv1.SettleRequest:
		b.delivered = true
		b.settlements[r.GetOperationId()] = r.GetAmountMinor()
		delete(b.unpaid, r.GetOperationId())
		if !r.GetPartial() {
			clear(b.unpaid)
			b.priced = true
		}
	}
}

// hearRejected notes the price of a rejected settlement, unless its hold is missing or was settled in full.
func (b *bill) hearRejected(r *cofferv1.SettleRequest, reason ledger.Code) {
	open := b.estimate
	for _, amount := range b.settlements {
		open -= amount
	}

	_, repeated := b.settlements[r.GetOperationId()]
	if b.priced || open <= 0 || repeated || reason == ledger.InvalidArgument {
		return
	}

	if !r.GetPartial() {
		maps.DeleteFunc(b.unpaid, func(_ string, old *cofferv1.SettleRequest) bool { return !old.GetPartial() })
	}
	b.delivered, b.unpaid[r.GetOperationId()] = true, r
}

// due returns the price, less partial refunds.
func (b *bill) due() (due int64) {
	if len(b.unpaid) == 0 && len(b.settlements) == 0 {
		due = b.estimate
	}

	for _, r := range b.unpaid {
		due += r.GetAmountMinor()
	}
	for _, amount := range b.settlements {
		due += amount
	}
	for _, amount := range b.refunds {
		due -= amount
	}
	return due
}

func billsOf(history []exchange) map[string]*bill {
	bills := map[string]*bill{}
	for _, x := range history {
		r, onCharge := x.request.(interface{ GetJobId() string })
		if !onCharge {
			continue
		}

		id := r.GetJobId()
		if bills[id] == nil {
			bills[id] = &bill{settlements: map[string]int64{}, refunds: map[string]int64{}, unpaid: map[string]*cofferv1.SettleRequest{}}
		}
		bills[id].hear(x)
	}
	return bills
}

// deliveredWorkIsBilled checks that delivered work costs its price, less partial refunds, or that a case is open.
func deliveredWorkIsBilled(n *node, history []exchange) error {
	for id, b := range billsOf(history) {
		hasCase := slices.ContainsFunc(n.seen.cases, func(c casefile.Case) bool { return c.ID() == "UNPAID_WORK/"+id })
		if !b.delivered || b.hasTotal || hasCase {
			continue
		}

		cost, held, err := n.readCost(ledger.ChargeKey(tenant, id))
		if err != nil {
			return err
		}

		canSettleAgain := len(b.unpaid) > 0 && held > 0
		if cost != b.due() && !canSettleAgain {
			return fmt.Errorf("the delivered work %s costs %d minor units instead of %d, and no case is open", id, cost, b.due())
		}
	}
	return nil
}

// readCost returns what a charge or benefit has spent, less refunds, and what it holds.
func (n *node) readCost(key ledger.OrderKey) (cost, held int64, _ error) {
	res, err := n.store.Reservation(n.ctx, key)
	if err != nil {
		return 0, 0, err
	}

	for _, a := range res.Attempts {
		cost += a.Leg.Committed - a.Leg.Reversed
		held += a.Leg.Held
	}
	return cost, held, nil
}

// redemptionsArePaid checks that for each accepted redemption, the campaign has paid what the wallet was granted. It
// leaves refunds and voids to the wallet explorer.
func redemptionsArePaid(n *node, history []exchange) error {
	for _, x := range history {
		response, redeemed := x.response.(*cofferv1.RedeemCodeResponse)
		if !redeemed {
			continue
		}
		request := x.request.(*cofferv1.RedeemCodeRequest)

		ofCampaign, err := n.readEntries(response.GetBudget())
		if err != nil {
			return err
		}
		ofWallet, err := n.readEntries(request.GetWallet())
		if err != nil {
			return err
		}

		var paid, granted int64
		for _, e := range ofCampaign {
			if e.Order == response.GetOrderId() {
				paid += e.Delta.Committed
			}
		}
		for _, e := range ofWallet {
			if e.Type == ledger.EntryFund && e.Cause == request.GetIdempotencyKey() {
				granted += e.Delta.Funded
			}
		}

		if amount := request.GetAmountMinor(); paid != amount || granted != amount {
			return fmt.Errorf("for a redemption of %d minor units, the campaign has paid %d and granted %d", amount, paid, granted)
		}
	}
	return nil
}

// closedPeriod is the report from the start of a script to a time that has passed.
type closedPeriod struct {
	cutoff time.Time
	// figures holds the rows that are not zero, by month and by budget or origin. It ignores their kind, which changes
	// when a wallet gets its first code.
	figures map[string]report.Figures
}

func (n *node) readClosed(cutoff time.Time) (closedPeriod, error) {
	p := closedPeriod{cutoff: cutoff, figures: map[string]report.Figures{}}
	rows, err := n.readReport(until(cutoff))

	for _, row := range rows {
		if row.Figures == (report.Figures{}) {
			continue
		}

		// Wallets and gift cards each have a row for an origin, with these three figures.
		name := row.Period.Month() + " " + row.Budget + row.Origin
		other := p.figures[name]
		row.Spent += other.Spent
		row.Refunded += other.Refunded
		row.Outstanding += other.Outstanding
		p.figures[name] = row.Figures
	}
	return p, err
}

// closedPeriodsStay checks that no figure of a closed period changes, and then closes the time that has passed since.
func closedPeriodsStay(n *node, _ []exchange) (err error) {
	if before := n.closed; !before.cutoff.IsZero() {
		after, err := n.readClosed(before.cutoff)
		if err != nil {
			return err
		}
		if !maps.Equal(before.figures, after.figures) {
			return fmt.Errorf("the report of a closed period has changed from %+v to %+v", before.figures, after.figures)
		}
	}

	if cutoff := n.now.Add(-closingTime); cutoff.After(start) && cutoff.After(n.closed.cutoff) {
		n.closed, err = n.readClosed(cutoff)
	}
	return err
}
