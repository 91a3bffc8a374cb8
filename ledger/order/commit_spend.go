package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// spendSteps returns the steps that commit what is held for the revision, and apply its quotes. What a later revision
// has added stays held.
func spendSteps(o *Order) (steps []ledger.Command) {
	r := o.History.Revisions.Find(o.Pending.Revision)
	for i := range r.Costs {
		if step, needed := spendStep(o, &r.Costs[i]); needed {
			step.Step.Sale = saleToRecord(o, r, &r.Costs[i], steps)
			steps = append(steps, step)
		}
	}
	return steps
}

func spendStep(o *Order, cost *revision.Cost) (step ledger.Command, needed bool) {
	p := o.Pending
	a := o.attempt(cost)
	if a == nil || cost.State == revision.Spent {
		return step, false
	}

	step = o.step(ledger.OpCommit, o.benefit(cost.Benefit), a)
	step.Step.Exact = true
	step.Step.Refunded = cost.Refunded
	step.Quote = quoteToApply(cost, a)

	switch lacks, unspent := o.benefits().Lacks(cost); {
	case unspent && isHeld(a):
		step.ID = spendID(p, a)
		step.Amount = min(lacks, a.Leg.Held)
	case step.Quote != nil && awaitsQuote(p, cost, a, step.Quote):
		step.ID = quoteID(p.Revision)
	default:
		return step, false
	}
	step.Partial = step.Amount < a.Leg.Held

	// The usual step is a plain Commit, so that a caller's Commit with the same payment ID is a replay.
	if step.Amount > 0 && !step.Partial && step.Quote == nil {
		step.Amount = 0
		step.Step.Exact = false
	}
	return step, true
}

// quoteToApply returns the quote that the commit of a cost carries, or nil.
func quoteToApply(cost *revision.Cost, a *ledger.Attempt) *ledger.Quote {
	q := cost.Quote
	if q == nil {
		return nil
	}

	appliedWithHold := !revision.IsPaid(a) && a.HasQuote(q)
	fixedByRefund := a.CheckRequote(q) != nil
	if appliedWithHold || fixedByRefund {
		return nil
	}
	return q
}

// awaitsQuote reports whether a cost that has nothing to commit still needs the quote q.
func awaitsQuote(p *Change, cost *revision.Cost, a *ledger.Attempt, q *ledger.Quote) bool {
	paidInFull := revision.IsPaid(a) && a.State.HoldsMoney() && a.Leg.Committed == cost.Amount

	return paidInFull && !a.HasQuote(q) && !hasReceipt(a, ledger.OpCommit, quoteID(p.Revision))
}

// quoteID returns the command ID of the commit that only applies a revision's quote.
func quoteID(number uint64) string { return revision.AnonymousID(number) + " quote" }

// spendID returns the command ID under which p commits attempt a: the payment's, unless a has used it before.
func spendID(p *Change, a *ledger.Attempt) string {
	if !hasReceipt(a, ledger.OpCommit, p.Command.ID) {
		return p.Command.ID
	}

	base := revision.AnonymousID(p.Revision)
	id := base
	for n := 2; hasReceipt(a, ledger.OpCommit, id); n++ {
		id = fmt.Sprint(base, " #", n)
	}
	return id
}

// endSpend records the purchase. Only a full row can cause refusals in this phase.
func endSpend(o *Order, refusals []ledger.Refusal) outcome {
	p := o.Pending
	if p.cause() == byRequest && len(refusals) > 0 {
		return endWithRefusals(o, refusals)
	}

	var shortfall ledger.Code
	if all := slices.Concat(p.Refusals, refusals); len(all) > 0 {
		shortfall = all[0].Rejection.Code
	}

	// A commit that only spends what a paid revision was short of is no new purchase.
	isShort := func(cost revision.Cost) bool { return cost.State == revision.Short }
	triesAgain := isRepairing(o) || p.Command.By.Resent
	collects := triesAgain && slices.ContainsFunc(o.History.Revisions.Find(p.Revision).Costs, isShort)
	if p.cause() == bySuccess && !collects || o.History.Payments.Unpaid(p.Revision) {
		announcePaid(o, &p.Command, p.Revision)
	}

	o.settlement().RecordSpent(p.Command.ID, p.Revision, shortfall)
	o.History.StateAmount(p.Command.ID, amountOf(&p.Command, p.Revision))
	recordDate(o, &p.Command, p.Revision)
	return passed
}
