package order

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// retakeTTL is the lifetime of a hold that is taken only to be spent. It cannot expire during the change anyway.
const retakeTTL = time.Minute

// lacksHold returns the attempt of a cost if it does not hold all that the cost is to spend.
func lacksHold(o *Order, cost *revision.Cost) *ledger.Attempt {
	if o.benefits().IsHeld(cost) {
		return nil
	}
	return o.attempt(cost)
}

// holdsBeforeRetake returns what Untake restores if the commit of r is rejected.
func holdsBeforeRetake(o *Order, r *revision.Revision) (targets []revision.Target) {
	for cost := range r.EachCost() {
		if a := lacksHold(o, cost); a != nil {
			t := revision.Target{Benefit: cost.Benefit, Attempt: a.Number, Amount: revision.Taken(a), Keep: isHeld(a)}
			targets = append(targets, t)
		}
	}
	return targets
}

// retakeSteps returns the steps that hold again what the revision lacks. Only these steps of a commit can be rejected:
// by the budget's late_commit, its funds, a limit or a code.
func retakeSteps(o *Order) (steps []ledger.Command) {
	p := o.Pending
	r := o.History.Revisions.Find(p.Revision)

	for cost := range r.EachCost() {
		a := lacksHold(o, cost)
		if a == nil {
			continue
		}

		step := o.step(ledger.OpAdjust, o.benefit(cost.Benefit), a)
		setAmount(&step, cost.Amount)
		step.Step.Retake = true
		step.Step.Reported = p.cause() == bySuccess
		step.Step.Reclaim = isRepairing(o)
		step.Step.FromCart = r.FromCart
		step.Step.Expires = a.Expires
		if !isHeld(a) {
			step.Step.Expires = p.Started.Add(retakeTTL)
		}
		steps = append(steps, step)
	}
	return steps
}

// endRetake makes a commit all or nothing. A customer who has paid cannot be refused, so a success spends what it could
// take.
func endRetake(o *Order, refusals []ledger.Refusal) outcome {
	result := endWithRefusals(o, refusals)
	if o.Pending.cause() == bySuccess {
		return passed
	}
	return result
}
