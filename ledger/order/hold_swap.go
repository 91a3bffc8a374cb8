package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// This file nets a revision's increases against its decreases; see the package comment.

// decreases calls visit for each hold that the cart lowers or removes. It passes the attempt as it is now (a) and a copy
// with the change applied (after).
func (c cart) decreases(visit func(res *ledger.Reservation, a, after *ledger.Attempt)) {
	for _, res := range c.order.benefits() {
		a := revision.Active(res)
		if !isHeld(a) {
			continue
		}
		b := c.remaining(res, a)
		if b != nil && b.Amount >= revision.Taken(a) {
			continue
		}

		after := *a
		after.Leg.Held = 0
		switch {
		case b != nil:
			after.Leg.Amount = b.Amount
			after.Leg.Held = b.Amount - a.Leg.Committed
		case !revision.IsPaid(a):
			after.State = ledger.StateReleased
		}
		visit(res, a, &after)
	}
}

// credits returns the limit usage that the cart's decreases will release.
func (c cart) credits() (credits []ledger.LimitCredit) {
	c.decreases(func(_ *ledger.Reservation, a, after *ledger.Attempt) {
		for i := range a.Uses {
			u := &a.Uses[i]
			if freed := a.Usage(u) - after.Usage(u); freed > 0 {
				credit := ledger.LimitCredit{Limit: u.Limit, Window: u.Window, Subject: u.Subject(a.Attributes), Amount: freed}
				credits = append(credits, credit)
			}
		}
	})
	return credits
}

// freesFundsOf reports whether the cart's decreases will return money to a budget.
func (c cart) freesFundsOf(budget ledger.BudgetID) (found bool) {
	c.decreases(func(_ *ledger.Reservation, a, after *ledger.Attempt) {
		if a.Leg.Bucket.Budget == budget && after.Leg.Held < a.Leg.Held {
			found = true
		}
	})
	return found
}

func swapSteps(o *Order) []ledger.Command { return pendingCart(o).increaseSteps(Swap) }

// swap runs the decreases that the given increases depend on, and then the increases. If an increase is rejected, swap
// rolls back both in the same transaction, before another order can take the released funds.
func (c cart) swap(increases []ledger.Command, tx Transaction) ([]ledger.Refusal, error) {
	lower, restore := c.makeRoom(increases)
	if _, err := tx.Run(lower); err != nil {
		return nil, err
	}

	// What those decreases have freed is no longer a credit.
	credits := c.credits()
	for i := range increases {
		increases[i].Step.Credits = credits
	}

	refusals, err := tx.Run(increases)
	if err != nil {
		return nil, err
	}
	refusals = c.neededOnly(refusals)
	if len(refusals) == 0 {
		return nil, nil
	}

	retract := slices.DeleteFunc(undoSteps(c.order), func(undo ledger.Command) bool {
		return !slices.ContainsFunc(increases, func(raise ledger.Command) bool { return raise.Key == undo.Key })
	})
	_, err = tx.Run(append(retract, restore...))
	return refusals, err
}

// makeRoom returns the decreases that free the funds or the benefit key of an increase, and the steps that undo them.
func (c cart) makeRoom(increases []ledger.Command) (lower, restore []ledger.Command) {
	c.decreases(func(res *ledger.Reservation, a, _ *ledger.Attempt) {
		depends := func(raise ledger.Command) bool { return raise.Budget == a.Leg.Bucket.Budget || raise.Key == res.Key }
		if !slices.ContainsFunc(increases, depends) {
			return
		}
		lower = append(lower, c.adjust(res, a, c.remaining(res, a)))

		undo := restoreStep(c.order, res, a, save(a))
		undo.Step.Swap = true
		restore = append(restore, undo)
	})
	return lower, restore
}

func endSwap(o *Order, refusals []ledger.Refusal) outcome {
	c := pendingCart(o)
	refusals = c.neededOnly(refusals)

	c.leaveMinimumCharge()
	return endWithRefusals(o, refusals)
}
