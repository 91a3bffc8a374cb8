package ledger

import (
	"fmt"
	"slices"
	"strings"
)

// replay returns the response to a command that already has a receipt.
func replay(c *Command, a *Attempt, rc *Receipt) Decision {
	if rc.Void {
		return reject(&Rejection{
			Code: Voided, Attempt: c.Attempt, Replayed: true,
			Message: fmt.Sprintf("%s of attempt %d was voided by a resolve", rc.Op, c.Attempt),
		})
	}

	if fields := c.differences(rc.Request); len(fields) > 0 {
		return reject(&Rejection{
			Code: IdempotencyConflict, Fields: fields, Attempt: c.Attempt, State: rc.Outcome.State.String(),
			Message: fmt.Sprintf("%s with this key was first sent with different values for %s%s; %s",
				c.Op, strings.Join(fields, ", "), describeValues(c.Op, rc.Request, fields), rc.describeOutcome()),
		})
	}

	if rc.Rejection != "" {
		return reject(rc.Refusal(c.Attempt))
	}
	return Decision{Result: resultOf(c, a.outcomeOf(rc), true)}
}

// describeOutcome describes the outcome of the receipt's command, for error messages.
func (r *Receipt) describeOutcome() string {
	if r.Rejection == "" {
		return "the original request took effect"
	}
	if r.Delivered {
		return "the original request is still to be paid"
	}
	return fmt.Sprintf("the original request was permanently rejected (%s)", r.Rejection)
}

// Refusal rebuilds a recorded rejection with its original amounts.
func (r *Receipt) Refusal(attempt uint32) *Rejection {
	if r.Rejection == CodeRefused {
		rej := RefuseCode(r.CodeReason)
		rej.Attempt, rej.Replayed = attempt, true
		return rej
	}

	rej := &Rejection{
		Code: r.Rejection, State: r.Outcome.State.String(), Attempt: attempt, Replayed: true,
		Requested: r.Requested, Available: r.Available,
		Message: fmt.Sprintf("attempt %d was permanently rejected for this reason", attempt),
	}

	if r.Delivered {
		rej.Message = fmt.Sprintf("attempt %d is delivered, and still to be paid", attempt)
	}
	if r.Rejection == InsufficientBudget {
		rej.Field, rej.Value, rej.Limit = "amount_minor", itoa(r.Requested), itoa(max(0, r.Available))
		rej.Message = fmt.Sprintf("exceeded what %s had available; attempt %d is permanently rejected", r.Outcome.Bucket.Budget, attempt)
	}
	if len(r.Limits) > 0 {
		original := limitRejection(r.Limits)
		rej.Limits = original.Limits
		rej.Message = fmt.Sprintf("%s; attempt %d is permanently rejected", original.Message, attempt)
	}
	return rej
}

// resolve returns the outcome of a command, or writes a VOID receipt that prevents it from ever taking effect. Only a
// durable VOID receipt proves that the command did not happen.
func resolve(v *View, c *Command) Decision {
	a := v.Row.Attempt(c.Attempt)
	rc := a.receipt(c.Target, c.ID)
	if rc == nil && c.Target == OpCharge { // a void would forgive delivered work
		rc = a.UnpaidCharge()
	}
	if rc == nil && c.Target == OpSettle && c.ID == "" { // the step of a total may be a charge, a release or a refund
		rc = a.StandingTotal()
	}
	if rc == nil {
		return voidTarget(v, c, a)
	}

	res := resultOf(c, a.outcomeOf(rc), true)
	res.Void = rc.Void
	if rc.Rejection != "" {
		res.Refusal = rc.Refusal(c.Attempt)
	}
	return Decision{Result: res}
}

// voidTarget blocks the command that the Resolve c asks about, which has not arrived. a may be nil.
func voidTarget(v *View, c *Command, a *Attempt) Decision {
	next := Attempt{Number: c.Attempt, Created: v.Now}
	if a != nil {
		next = *a
	}
	res := Result{Key: c.Key, Attempt: c.Attempt, Void: true, Outcome: Outcome{State: next.State, At: v.Now}}

	blockedByTombstone := c.Target.Opens() && next.State == StateCancelled
	if blockedByTombstone {
		return Decision{Result: res}
	}

	if r := checkRowSize(v.Row, c.Attempt); r != nil {
		return reject(r)
	}
	if r := checkReceiptLimit(v, c, &next); r != nil {
		return reject(r)
	}

	if c.Target.Opens() && next.State == StateNone {
		next.State = StateVoid
		res.Outcome.State = StateVoid
	}
	next.Receipts = append(slices.Clip(next.Receipts), Receipt{Op: c.Target, ID: c.ID, Void: true, Outcome: res.Outcome})
	return Decision{Result: res, Attempt: &next}
}
