package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

func viewOf(o *Order, standing revision.Standing) (view *ledger.Order) {
	if o.History.IsOrder() {
		view = viewOfBenefits(o, standing.Shown())
	} else {
		view = viewOfReservations(o)
	}

	view.Bill = billOf(o, standing)
	return view
}

// billOf returns the bill of an ID. Reservations have no verdict.
func billOf(o *Order, standing revision.Standing) ledger.Bill {
	mayBeArchivedOrder := func(res *ledger.Reservation) bool { return isArchived(res) && res.InCart }

	switch {
	case o.History.Started():
		return standing.Bill(o.Now)
	case slices.ContainsFunc(o.Benefits, mayBeArchivedOrder):
		return ledger.Bill{Verdict: archivedVerdict(o)}
	case o.IsReservations():
		return ledger.Bill{}
	case len(o.History.Payments.Successes()) > 0: // the payment has overtaken the first revision
		return ledger.Bill{Verdict: ledger.VerdictReview}
	default:
		return ledger.Bill{Verdict: ledger.VerdictUnpaid}
	}
}

// archivedVerdict returns what the benefits alone tell. The archive keeps no payments, so it is never ship.
func archivedVerdict(o *Order) ledger.Verdict {
	switch {
	case !o.paid():
		return ledger.VerdictUnpaid
	case paidState(o) == ledger.StateReversed:
		return ledger.VerdictRefunded
	default:
		return ledger.VerdictReview
	}
}

func viewOfBenefits(o *Order, r *revision.Revision) *ledger.Order {
	view := &ledger.Order{Revision: r.Number}
	for _, res := range o.benefits() {
		a := revision.Latest(res)
		if a == nil {
			continue
		}

		switch cost := r.Cost(res.Key.Benefit); {
		case cost != nil && r.End != revision.Released:
			view.Benefits = append(view.Benefits, costView(r, cost, o.attempt(cost)))
		case revision.IsPaid(a):
			view.Benefits = append(view.Benefits, benefitView(res.Key.Benefit, a, a.Leg.Committed))
		}
	}
	return view
}

// viewOfReservations is the view of an ID that is no order.
func viewOfReservations(o *Order) *ledger.Order {
	view := &ledger.Order{Revision: o.Accepted}
	for _, res := range o.benefits() {
		a := revision.Latest(res)
		refunded := a != nil && a.State == ledger.StateReversed
		switch {
		case !refunded && revision.InCart(res) == nil:
		case revision.IsPaid(a) && !isHeld(a): // without what it has released
			view.Benefits = append(view.Benefits, benefitView(res.Key.Benefit, a, a.Leg.Committed))
		default:
			view.Benefits = append(view.Benefits, attemptView(res.Key.Benefit, a))
		}
	}
	return view
}

// costView returns the state of a benefit of the current revision r.
func costView(r *revision.Revision, cost *revision.Cost, a *ledger.Attempt) ledger.OrderBenefit {
	b := benefitView(cost.Benefit, a, cost.Amount)
	b.Leg.Amount -= cost.StillRefunded(a)

	if a.Removed() && r.End == revision.Live && cost.State == revision.Open {
		b.State = ledger.StateExpired // a rejected commit has taken the expired hold and returned it
	}
	return b
}

// benefitView returns the state of an attempt as if it had the given amount. Anything more that it holds is pinned by a
// payment for another revision.
func benefitView(key string, a *ledger.Attempt, amount int64) ledger.OrderBenefit {
	b := attemptView(key, a)
	b.Leg.Amount = amount
	b.Leg.Held = min(a.Leg.Held, max(0, amount-a.Leg.Committed))

	heldOnlyForPin := isHeld(a) && b.Leg.Held == 0 && revision.IsPaid(a)
	switch {
	case heldOnlyForPin && a.Leg.Reversed > 0:
		b.State = ledger.StatePartlyReversed
	case heldOnlyForPin:
		b.State = ledger.StateCommitted
	}
	return b
}

func attemptView(key string, a *ledger.Attempt) ledger.OrderBenefit {
	return ledger.OrderBenefit{Key: key, Attempt: a.Number, State: a.State, Leg: a.Leg, Expires: a.Expires}
}
