package ledger

import (
	"fmt"
	"time"
)

// Retarget redirects a refund, reinstatement or increase of a cart's benefit to the attempt that was paid. It does so
// only if c has the default attempt number 1, which callers of HoldOrder send because they do not know attempt numbers.
// It also finds the attempt of a total. It returns c itself or a modified copy.
func (r *Reservation) Retarget(c *Command) *Command {
	if c.Stage != 0 && c.Op == OpSettle {
		return r.retargetTotal(c)
	}

	op := c.Op
	if op == OpResolve {
		op = c.Target
	}
	if op == OpReinstate { // it belongs to the attempt that has its refund
		op = OpReverse
	}

	followsPayment := op == OpReverse || c.Increase
	namesNoAttempt := c.Step == nil && c.Attempt == 1
	ambiguous := r.InCart && len(r.Attempts) > 1
	if !followsPayment || !namesNoAttempt || !ambiguous {
		return c
	}

	retargeted := *c
	for i := range r.Attempts {
		a := &r.Attempts[i]
		if a.receipt(op, c.ID) != nil { // a retry must find its receipt, even if a later attempt was paid since
			retargeted.Attempt = a.Number
			break
		}
		if a.Paid() {
			retargeted.Attempt = max(retargeted.Attempt, a.Number)
		}
	}
	return &retargeted
}

// decideInCart decides the commands that need special handling for a benefit of a cart. It returns false for all other
// commands.
func decideInCart(v *View, c *Command) (Decision, bool) {
	fence := uint64(0)
	if c.Step != nil {
		fence = c.Step.Fence

		stepView := *v
		stepView.swap = c.Step.Swap
		v = &stepView
	}
	if fence != v.Row.Fence {
		return reject(OrderIsPending(c.Key.Order)), true
	}

	a := v.Row.Attempt(c.Attempt)
	switch {
	case c.Op == OpReserve && c.Step != nil:
		return reserveInCart(v, c, a), true
	case a == nil:
		return Decision{}, false
	case c.Op == OpAdjust && c.Step.Retake:
		return retake(v, c, a), true
	case c.Op == OpAdjust:
		return adjust(v, c, a), true
	case c.Op == OpExpire && a.heldAfterExpiry():
		// Give this expiry its own ID, so that it is not taken for a duplicate of the first.
		withID := *c
		withID.ID = fmt.Sprint("revision ", a.LastAdjustment().Adjustment.Revision)
		return expire(v, &withID, a), true
	}
	return Decision{}, false
}

// heldAfterExpiry reports whether the attempt has expired before and holds again, as a paid benefit does that is
// increased after its first increase expired.
func (a *Attempt) heldAfterExpiry() bool {
	return a.State == StateReserved && a.receipt(OpExpire, "") != nil
}

// unchanged returns the decision for a step that has already taken effect.
func unchanged(c *Command, a *Attempt) Decision {
	return Decision{Result: resultOf(c, a.lastEntry().Outcome, true)}
}

// reserveInCart opens an attempt for a cart's benefit. If an earlier revision removed the attempt, reserveInCart
// restores it, subject to the same checks as a new attempt. A rejection is not recorded, so it does not consume an
// attempt number.
func reserveInCart(v *View, c *Command, a *Attempt) Decision {
	if a != nil && a.State == StateReserved {
		return unchanged(c, a)
	}

	reserveView := *v
	if a.Removed() { // its receipt would answer the command as a duplicate
		reserveView.Row = &Reservation{Key: v.Row.Key}
	}
	if c.Step.Continues != nil && v.Budget != nil { // it takes no additional money
		alwaysOpen := *v.Budget
		alwaysOpen.State = BudgetOpen
		alwaysOpen.Policy.Starts, alwaysOpen.Policy.Ends = time.Time{}, time.Time{}
		reserveView.Budget = &alwaysOpen
	}

	d := reserve(&reserveView, c)
	switch {
	case d.Rejection != nil:
		return reject(d.Rejection)
	case d.accepted() && a.Removed():
		return restoreRemoved(v, c, a, d.Attempt)
	default:
		return d
	}
}

// restoreRemoved adjusts the removed attempt a to the hold that c would get as a new attempt.
func restoreRemoved(v *View, c *Command, a, asNew *Attempt) Decision {
	next := *a
	next.State = StateReserved
	next.Uses = asNew.Uses
	next.Expires = asNew.Expires
	next.Leg.Amount, next.Leg.Held = asNew.Leg.Amount, asNew.Leg.Held
	if c.Step.Relabel {
		next.Attributes = c.Attributes
	}

	adjustment := *c
	adjustment.Op = OpAdjust
	return acceptAdjustment(v, &adjustment, a, &next)
}
