package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// increase is what a requested benefit needs beyond what the order has.
type increase uint8

const (
	noIncrease  increase = iota
	newHold              // the benefit has no hold
	largerHold           // its hold is too small
	replacement          // its hold has another budget or code, or is moved by an attribute
)

func (c cart) increaseOf(b *ledger.CartBenefit) increase {
	switch a := c.active(b); {
	case c.unneeded(b):
		return noIncrease
	case a == nil:
		return newHold
	case !c.continues(b, a):
		return replacement
	case c.amount(b) > revision.Taken(a):
		return largerHold
	default:
		return noIncrease
	}
}

// runsIn reports whether the increase of b is tried in the given phase, Raise or Swap.
func (c cart) runsIn(phase Phase, b *ledger.CartBenefit, kind increase) bool {
	switch {
	case kind == noIncrease:
		return false
	case kind == replacement: // the old hold must end first
		return phase == Swap
	case phase == Raise:
		return true
	default: // a second try
		return c.freesFundsOf(b.Budget) || kind == newHold && c.sharesTotal(b)
	}
}

func raiseSteps(o *Order) []ledger.Command { return pendingCart(o).increaseSteps(Raise) }

// increaseSteps returns the steps of Raise or Swap. The result is valid only until the next call.
func (c cart) increaseSteps(phase Phase) []ledger.Command {
	credits := c.credits()
	steps := c.order.Scratch.steps[:0]

	for i := range c.benefits() {
		b := &c.benefits()[i]
		kind := c.increaseOf(b)
		if !c.runsIn(phase, b, kind) {
			continue
		}

		step := c.increaseStep(b, kind)
		step.Step.Credits = credits
		step.Step.Swap = phase == Swap
		steps = append(steps, step)
	}

	c.order.Scratch.steps = steps
	return steps
}

func (c cart) increaseStep(b *ledger.CartBenefit, kind increase) ledger.Command {
	res := c.order.benefit(b.Key)
	a := revision.Active(res)
	if kind == largerHold {
		return c.adjust(res, a, c.wanted(res, a))
	}

	step := b.Reserve(&c.Command)
	step.Attempt = c.nextAttempt(b, res)
	step.Step = &ledger.Step{Fence: c.order.Fence, Revision: c.Revision, Relabel: c.Recorded}

	// A quote must add up to the amount, so a quoted benefit takes all of it, and Lower returns the excess.
	if b.Quote == nil {
		step.Amount = c.amount(b)
	}

	// A hold that only moves takes nothing new, so a revoked code does not stop it.
	if kind == replacement && sameSource(b, a) && b.Amount <= revision.Taken(a) {
		step.Step.Continues = a
	}

	// A reused attempt gets its quote in Lower, because Undo could not restore the old one.
	if res.Attempt(step.Attempt) != nil {
		step.Quote = nil
	}
	return step
}

// adjust returns the step that sets a hold to the amount of b, or removes the hold if b is nil.
func (c cart) adjust(res *ledger.Reservation, a *ledger.Attempt, b *ledger.CartBenefit) ledger.Command {
	step := c.order.step(ledger.OpAdjust, res, a)
	if b == nil {
		return step
	}
	step.Amount, step.UpTo, step.ZeroCost = b.Amount, b.UpTo, b.ZeroCost
	step.Step.Expires = a.Expires

	// A revision renews the holds that it lists, but not those that only a pin keeps.
	if c.requested(res.Key.Benefit) != nil {
		step.TTL = c.Command.TTL
		step.Step.Expires = RenewedEnd(&c.Command, c.Started, a.Expires)
	}
	return step
}

func endRaise(o *Order, refusals []ledger.Refusal) outcome {
	c := pendingCart(o)
	refusals = c.neededOnly(refusals)

	switch {
	case slices.ContainsFunc(refusals, c.isFinal):
		return endWithRefusals(o, c.blame(refusals))
	case len(swapSteps(o)) > 0:
		return needsSwap
	default:
		c.leaveMinimumCharge()
		return endWithRefusals(o, refusals)
	}
}

// isFinal reports whether a step that Raise has rejected could not succeed in Swap either.
func (c cart) isFinal(f ledger.Refusal) bool {
	b := c.requested(f.Benefit)
	if b == nil {
		return true
	}

	mayBecomeUnneeded := c.sharesTotal(b) && c.active(b) == nil
	mayGetFunds := f.Rejection.Code == ledger.InsufficientBudget && c.freesFundsOf(b.Budget)
	return !mayBecomeUnneeded && !mayGetFunds
}

// blame selects the refusals to report, given that one of them is final. It leaves out the benefits that might have fitted,
// so that the caller keeps them.
func (c cart) blame(refusals []ledger.Refusal) []ledger.Refusal {
	return slices.DeleteFunc(refusals, func(f ledger.Refusal) bool { return !c.isFinal(f) })
}
