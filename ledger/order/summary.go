package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Summary is the result of GetOrder.
type Summary struct {
	Order *ledger.Order
	// State is that of a single benefit in the same situation, such as StateCommitted for a paid order.
	State ledger.State
	// Paid is the latest revision that is paid, and Last the highest that the order has seen.
	Paid, Last uint64
	Payments   []string
	Refunds    []*ledger.OrderRefund
	// Changing is set while the order has work left, and Archived if any benefit is in the archive.
	Changing, Archived bool
}

// Summarize describes the order, or rejects one that does not exist. It changes o, which must not be stored afterwards.
// o.History must not be nil.
func (o *Order) Summarize() (*Summary, error) {
	if !o.exists() {
		return nil, errNotFound(o.ID)
	}
	h := o.History
	s := &Summary{Last: o.Revision, Changing: !o.Due.IsZero(), Archived: slices.ContainsFunc(o.Benefits, isArchived)}

	switch {
	case o.Pending != nil:
		s.Last = max(s.Last, o.Pending.Revision)
	case h.Started():
		h.Amend(o.Benefits)
	case o.Accepted > 0:
		adopt(o)
	}

	s.Order = o.View()
	s.State = stateOf(o, s.Order)
	s.Paid, _ = h.Paid()

	for i := range h.Payments {
		p := &h.Payments[i]
		if !p.Anonymous && p.Pays() {
			s.Payments = append(s.Payments, p.ID)
		}

		// Any other unsettled payment is being spent, or is one of several parts.
		if p.Outcome == revision.Succeeded && (p.Settled || h.LacksRevisionOf(p)) {
			s.Order.Note = cmp.Or(h.Problem(p, o.Benefits).Note(), s.Order.Note)
		}
	}

	for i := range h.Refunds {
		s.Refunds = append(s.Refunds, refundView(o, &h.Refunds[i]))
	}
	return s, nil
}

// stateOf returns the state of the order that view shows.
func stateOf(o *Order, view *ledger.Order) ledger.State {
	has := func(state ledger.State) bool {
		return slices.ContainsFunc(view.Benefits, func(b ledger.OrderBenefit) bool { return b.State == state })
	}
	current := o.History.Current()
	holdsNothing := current == nil && !has(ledger.StateReserved) && o.Pending == nil
	onlySingleBenefits := o.Revision == 0

	switch {
	case o.paid():
		return paidState(o)
	case current != nil && current.End != revision.Live:
		return ledger.StateReleased
	case has(ledger.StateExpired):
		return ledger.StateExpired
	case holdsNothing && (o.Released || onlySingleBenefits):
		return ledger.StateReleased
	}
	return ledger.StateReserved
}

func paidState(o *Order) ledger.State {
	paid, _ := o.History.Paid()
	whole := slices.ContainsFunc(o.History.Refunds, func(r revision.Refund) bool { return r.Whole() && r.Revision == paid })
	refunded := slices.ContainsFunc(o.Benefits, func(res *ledger.Reservation) bool {
		a := lastPaid(res)
		return a != nil && (a.Leg.Reversed > 0 || a.State == ledger.StateReversed)
	})
	switch {
	case (whole || refunded) && !revision.Benefits(o.Benefits).AnySpent():
		return ledger.StateReversed
	case refunded:
		return ledger.StatePartlyReversed
	}
	return ledger.StateCommitted
}
