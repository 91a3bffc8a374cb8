package ledger

import (
	"fmt"
	"time"
)

// Decide returns the effect of a normalized, valid order command in the given view. It is a pure function.
func Decide(v *View, c *Command) Decision {
	d := decide(v, c)

	reallocates := d.Allocation != nil && d.Entry != nil
	switch {
	case reallocates && v.atLeast(5):
		keepFunders(v, &d)
	case reallocates && v.atLeast(4):
		keepFundersInFormat4(v, &d)
	}

	hasRevisions := v.Row.InCart && v.atLeast(4)
	d.Amends = hasRevisions && d.Attempt != nil && c.amendsCart(&d)
	return d
}

func decide(v *View, c *Command) Decision {
	if v.Row.Archive != 0 {
		return reject(v.Row.Archived())
	}

	v = v.withOwner().withEligibility(c).withExcusedCredits().withCard(c)
	if v.Row.InCart || c.Step != nil {
		if d, ok := decideInCart(v, c); ok {
			return d
		}
	}

	// Resolve and Release need no attempt either, because they may overtake the command that opens it.
	switch c.Op {
	case OpReserve, OpHold:
		return reserve(v, c)
	case OpCharge:
		return charge(v, c)
	case OpResolve:
		return resolve(v, c)
	case OpRelease:
		return release(v, c)
	case OpCommit, OpExtend, OpExpire, OpReclaim, OpReverse, OpReinstate, OpSettle, OpRefund, OpReclaimCharge:
		return decideOnAttempt(v, c)
	default:
		return reject(Invalid("operation", c.Op.String(), "a command on an order", "is not an order command"))
	}
}

// decideOnAttempt decides a command that needs an attempt to act on.
func decideOnAttempt(v *View, c *Command) Decision {
	a := v.Row.Attempt(c.Attempt)
	if rc := a.receipt(c.Op, c.ID); rc != nil {
		return replay(c, a, rc)
	}

	neverOpened := a == nil || a.State == StateNone || a.State == StateVoid
	if neverOpened {
		return reject(attemptMissing(v.Row.Key, c.Attempt))
	}
	if r := checkBudgetHint(c, a); r != nil {
		return reject(r)
	}

	switch c.Op {
	case OpCommit, OpSettle:
		d := commit(v, c, a)
		d = recordUnpaid(v, c, a, d)
		d = requote(v, c, a, d)
		return applyEditQuote(c, d)
	case OpRefund:
		return refund(v, c, a)
	case OpReclaimCharge:
		return reclaimCharge(v, c, a)
	case OpExtend:
		return extend(v, c, a)
	case OpExpire:
		return expire(v, c, a)
	case OpReclaim:
		return applyEditQuote(c, reclaim(v, c, a))
	case OpReverse:
		return reverse(v, c, a)
	default:
		return reinstate(v, c, a)
	}
}

func attemptMissing(k OrderKey, attempt uint32) *Rejection {
	message := fmt.Sprintf("has no reservation of benefit %s, attempt %d", Excerpt(k.Benefit), attempt)
	if k.IsJob() {
		message = fmt.Sprintf("has no charge and no hold in attempt %d", attempt)
	}
	return &Rejection{Code: ReservationNotFound, Field: k.field(), Value: Excerpt(k.Order), Message: message}
}

// checkBudgetHint rejects a command that names another budget than its attempt has. A tombstone has none.
func checkBudgetHint(c *Command, a *Attempt) *Rejection {
	actual := a.Leg.Bucket.Budget
	bothKnown := !c.Budget.IsZero() && !actual.IsZero()
	if !bothKnown || c.Budget == actual {
		return nil
	}

	return &Rejection{
		Code: BudgetMismatch, Field: "budget", Value: c.Budget.String(),
		Limit: actual.String(), Message: "is not the reservation's budget",
	}
}

func reject(r *Rejection) Decision { return Decision{Rejection: r} }

// illegalState rejects a command that is not allowed in the attempt's state. If the money was spent, the rejection
// says when and by which command, and how to refund it.
func illegalState(c *Command, a *Attempt, requiredState string) Decision {
	r := &Rejection{
		Code: IllegalState, State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("%s requires state %s; attempt %d is %s", c.Op, requiredState, a.Number, a.State),
	}

	refundable := a.State.refundable()
	switch {
	case c.Op == OpRelease && refundable && c.Key.IsJob() && !a.Delivered():
		r.Instead = "refund the charge instead (coffer charge refund)"
	case c.Op == OpRelease && refundable && !c.Key.IsJob():
		r.Instead = "refund the committed amount (coffer order refund)"
	case c.Op == OpReverse && a.State == StateReserved && a.Edit() != nil:
		r.Message += ": an edit of the paid order is still held"
		r.Instead = "release the edit (coffer order release) or commit it (coffer order commit), then refund"
	case c.Increase && a.State == StateReserved:
		r.Instead = "commit the hold first (coffer order commit)"
	case c.Op == OpCommit && a.Reclaimable():
		r.Instead = "if the order was paid, reclaim the released amount (coffer order reclaim)"
	}

	if rc := a.lastSpending(); rc != nil && a.State.spent() {
		res := resultOf(c, rc.Outcome, true)
		r.Spent = &res
		r.Message += fmt.Sprintf(": %s took %d minor units at %s", rc.Op, rc.Outcome.Amount, formatTime(rc.Outcome.At))
	}
	return reject(r)
}

func resultOf(c *Command, o Outcome, replayed bool) Result {
	return Result{Key: c.Key, Attempt: c.Attempt, Budget: o.Bucket.Budget, Outcome: o, Replayed: replayed}
}

// Later returns the later of two times. It is used, for example, to keep a bucket's block timestamps monotonic.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// insufficientFunds asks the store to move funds from the budget's other buckets (NeedPull), if the policy allows
// that and it has not been tried yet. Otherwise it rejects the command.
func insufficientFunds(v *View, requested int64) Decision {
	mayPull := v.Budget.Policy.Exhaustion == Exact || v.swap
	if mayPull && !v.Pulled {
		return Decision{Need: NeedPull, Short: requested - v.spendable()}
	}

	available := v.available()
	if v.Pulled {
		available = v.TotalAvailable - v.ineligible
	}
	available += v.overdraftAllowance()

	return reject(&Rejection{
		Code: InsufficientBudget, Field: "amount_minor", Value: itoa(requested), Limit: itoa(max(0, available)),
		Requested: requested, Available: available, Message: "exceeds what " + v.Budget.label() + " has available",
	})
}
