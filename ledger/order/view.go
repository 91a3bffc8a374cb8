package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

func viewOf(o *Order, standing revision.Standing) *ledger.Order {
	view := viewOfBenefits(o, standing.Shown())
	view.Bill = billOf(o, standing)
	return view
}

// billOf returns the order's bill. An order without a recorded revision has only a verdict.
func billOf(o *Order, standing revision.Standing) ledger.Bill {
	switch {
	case o.History.Current() != nil:
		return standing.Bill(o.Now)
	case !o.paid() && len(o.History.Payments.Successes()) == 0:
		return ledger.Bill{Verdict: ledger.VerdictUnpaid}
	case paidState(o) == ledger.StateReversed:
		return ledger.Bill{Verdict: ledger.VerdictRefunded}
	case !o.paid(), slices.ContainsFunc(o.Benefits, isArchived): // the archive keeps no payments
		return ledger.Bill{Verdict: ledger.VerdictReview}
	default:
		return ledger.Bill{Verdict: ledger.VerdictShip}
	}
}

func viewOfBenefits(o *Order, r *revision.Revision) *ledger.Order {
	if r == nil {
		return viewOfReservations(o)
	}

	view := &ledger.Order{Revision: r.Number}
	for _, res := range o.Benefits {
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

// viewOfReservations is the View of an order without a recorded revision.
func viewOfReservations(o *Order) *ledger.Order {
	view := &ledger.Order{Revision: o.Accepted}
	for _, res := range o.Benefits {
		a := revision.Latest(res)
		refunded := a != nil && a.State == ledger.StateReversed
		if refunded || revision.InCart(res) != nil {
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
