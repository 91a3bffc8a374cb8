package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// save returns the state to which an attempt can be rolled back.
func save(a *ledger.Attempt) Hold {
	return Hold{Attempt: a.Number, Live: a.State.HoldsMoney(), Amount: revision.Taken(a), Expires: a.Expires}
}

// undoSteps returns the steps that roll back the increases of a rejected revision.
func undoSteps(o *Order) (steps []ledger.Command) {
	c := pendingCart(o)
	for i, before := range c.Before {
		res := o.benefit(c.benefits()[i].Key)
		a := revision.Active(res)
		if !isHeld(a) {
			continue
		}

		opened := !before.Live || a.Number != before.Attempt
		raised := revision.Taken(a) > before.Amount || !a.Expires.Equal(before.Expires)
		if opened || raised {
			steps = append(steps, restoreStep(o, res, a, before))
		}
	}
	return steps
}

// restoreStep returns the step that rolls a hold back to a saved state.
func restoreStep(o *Order, res *ledger.Reservation, a *ledger.Attempt, before Hold) ledger.Command {
	step := o.step(ledger.OpAdjust, res, a)
	step.Step.Undo = true

	switch {
	case a.Number != before.Attempt:
		step.Step.Discard = true
	case before.Live:
		setAmount(&step, before.Amount)
		step.Step.Expires = before.Expires
	}
	return step
}

// rejectRevision ends the Undo phase.
func rejectRevision(o *Order, _ []ledger.Refusal) outcome {
	c := pendingCart(o)
	c.blamePins()

	// An invalid request, such as one with an unknown budget, can be corrected and resent under the same number.
	if !slices.ContainsFunc(c.Refusals, invalidRequest) {
		o.useUp(c.Revision, rejectedDigest(&c.Command), c.Refusals)
	}
	return refused
}
