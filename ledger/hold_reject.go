package ledger

import "fmt"

// This file has the rejections that the rules of several operations share.

func reject(r *Rejection) Decision { return Decision{Rejection: r} }

func attemptMissing(k OrderKey, attempt uint32) *Rejection {
	message := fmt.Sprintf("has no reservation of benefit %s, attempt %d", Excerpt(k.Benefit), attempt)
	if k.IsCharge() {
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

// illegalState rejects a command that is not allowed in the attempt's state. If the money was spent, the rejection
// says when and by which command, and how to refund it.
func illegalState(c *Command, a *Attempt, requiredState string) Decision {
	r := &Rejection{
		Code: IllegalState, State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("%s requires state %s; attempt %d is %s", c.Op, requiredState, a.Number, a.State),
	}
	suggestNextStep(r, c, a)

	spending := a.lastSpending()
	if spending != nil && a.State.spent() {
		spent := resultOf(c, spending.Outcome, true)
		r.Spent = &spent
		r.Message += fmt.Sprintf(": %s took %d minor units at %s", spending.Op, spending.Outcome.Amount, formatTime(spending.Outcome.At))
	}
	return reject(r)
}

// suggestNextStep adds to the rejection r of an illegal command what its sender has probably meant.
func suggestNextStep(r *Rejection, c *Command, a *Attempt) {
	releasesSpentMoney := c.Op == OpRelease && a.State.refundable()
	isCharge := c.Key.IsCharge()
	isHeld := a.State == StateReserved

	switch {
	case releasesSpentMoney && isCharge && !a.Delivered():
		r.Instead = "refund the charge instead (coffer charge refund)"
	case releasesSpentMoney && !isCharge:
		r.Instead = "refund the committed amount (coffer order refund)"
	case c.Op == OpReverse && isHeld && a.Edit() != nil:
		r.Message += ": an edit of the paid order is still held"
		r.Instead = "release the edit (coffer order release) or commit it (coffer order commit), then refund"
	case c.Increase && isHeld:
		r.Instead = "commit the hold first (coffer order commit)"
	case c.Op == OpCommit && a.Reclaimable():
		r.Instead = "if the order was paid, reclaim the released amount (coffer order reclaim)"
	}
}

// insufficientFunds asks the store to move funds from the budget's other buckets (NeedPull), if the policy allows
// that and it has not been tried yet. Otherwise it rejects the command.
func insufficientFunds(v *View, requested int64) Decision {
	// A hold of 50 meets a bucket with 30, so the other buckets are asked for 20.
	mayPull := v.Budget.Policy.Exhaustion == Exact || v.swap
	if mayPull && !v.Pulled {
		return Decision{Need: NeedPull, Short: requested - v.spendable()}
	}

	// They had only 15. The rejection then names the 45 of the whole budget, and not the 30 of this bucket.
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
