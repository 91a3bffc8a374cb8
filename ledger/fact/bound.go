package fact

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// A fact about a payment is a message to the history of its order (see package revision). The order does
// the work. The fact only reports the outcome, and becomes an exception if the payment has a problem.

// paymentOutcomes maps the kinds of facts about a payment to what they say.
var paymentOutcomes = map[Kind]revision.Outcome{
	PaymentSucceeded: revision.Succeeded, PaymentFailed: revision.Failed, PaymentDeclined: revision.Waiting,
}

// Message returns what the fact tells its order's history, and false if it tells it nothing.
func (f *Fact) Message() (revision.Message, bool) {
	outcome, ok := paymentOutcomes[f.Kind]
	if !ok || len(f.Lines) > 0 || f.isPaidPart() {
		return revision.Message{}, false
	}
	m := revision.Message{
		ID: f.Ref, Revision: f.Revision, Outcome: outcome, Tracked: true,
		Amount: revision.AmountOf(f.Amount, f.Currency, f.Revision),
		Cause:  revision.Cause{By: f.By, Correlation: f.Correlation, Resent: f.Resent},
	}
	if f.Ref == "" {
		m.ID, m.Anonymous = CommandID(f.ID), true
	}
	if f.Kind == PaymentFailed {
		m.Cause.Failure = CommandID(f.ID)
	}
	// A decline that names no payment cannot be followed up, so it must not keep a revision from failing.
	return m, f.Ref != "" || f.Kind != PaymentDeclined
}

// OfPaidCommit returns the fact that reports the problem of a payment whose success came with a CommitOrder.
func OfPaidCommit(tenant, order, payment string, number uint64) Fact {
	digest := sha256.Sum256(fmt.Appendf(nil, "%d/%s/%s", len(order), order, payment))
	return Fact{
		ID:   ID{Tenant: tenant, Source: SourcePayment, Event: fmt.Sprintf("%x-paid", digest[:16])},
		Kind: PaymentSucceeded, Order: order, Ref: payment, Revision: number,
	}.Normalize()
}

// binding returns the binding of the payment that a fact is about, or nil if the order has none.
func (v *View) binding(f *Fact) *revision.Payment {
	if v.History == nil || len(v.History.Payments) == 0 {
		return nil
	}

	m, ok := f.Message()
	if !ok {
		return nil
	}

	if p := v.History.Payment(m.ID); p != nil && p.Bound && p.Tracked {
		return p
	}
	return nil
}

// planBound decides a fact about a payment that is bound to a revision.
func (p *planner) planBound(f *Row, binding *revision.Payment) Verdict {
	switch f.Kind {
	case PaymentSucceeded:
		return p.conclude(f, p.successSteps(f, binding)...)
	case PaymentFailed:
		return p.conclude(f, p.failureSteps(f, binding)...)
	default: // after a decline, the holds stay for the next try
		return p.conclude(f)
	}
}

// failureSteps returns the releases that a failure has led to, or its contradiction of a purchase.
func (p *planner) failureSteps(f *Row, binding *revision.Payment) []step {
	// A registered payment opens its own case.
	if binding.Bought && f.Ref != "" && f.Source != SourcePayment {
		reason := fmt.Sprintf("revision %d was paid for by payment %.40q, which is now reported as failed", binding.Revision, f.Ref)
		return []step{{permanent: true, reason: reason}}
	}
	return findInAll(f, p.view.benefits(), (*subject).findRelease)
}

// successSteps returns the commits that a success has led to, and its problem.
func (p *planner) successSteps(f *Row, binding *revision.Payment) (steps []step) {
	if problem := p.view.standing().Problems().OfPayment(binding); problem != nil {
		st := p.reportOnce(f, binding, problem)
		if st.permanent {
			st.stake = stakeOf(p.view.History.Standing(p.withArchived()).Problems().OfPayment(binding))
		}
		steps = append(steps, st)
	}

	for _, s := range p.view.bought(f, binding) {
		st, found := s.findCommit()
		if found && s.attempt.State.HoldsMoney() && p.wasCancelled(s.attempt) {
			st.wait = true
			st.reason = s.name() + " was paid for after its order had been cancelled: it needs a refund"
		}
		steps = append(steps, st)
	}
	return steps
}

// bought returns the attempts that the payment of f has paid for.
func (v *View) bought(f *Row, p *revision.Payment) (subjects []*subject) {
	r := v.History.Revisions.Find(p.Revision)
	if r == nil || !p.Bought {
		return nil
	}

	benefits := v.benefits()
	for cost := range r.EachCost() {
		if a := benefits.Attempt(cost); a != nil && cost.State != revision.Open {
			subjects = append(subjects, subjectOf(f, cost.Benefit, a))
		}
	}
	return subjects
}

// reportOnce returns the step by which f reports a payment's problem, or refers to the fact that does.
func (p *planner) reportOnce(f *Row, binding *revision.Payment, problem *revision.Problem) step {
	if problem.InOrderCase {
		return step{reason: "the order's case reports its problem: " + problem.Reason}
	}
	if p.reopenedByUndo(binding) {
		return step{reason: "the undo of a refund reports the same problem: " + problem.Reason}
	}
	if first := p.firstReport(binding); first != f {
		return step{reason: "fact " + excerpt(first.ID.String()) + " reports the same problem: " + problem.Reason}
	}
	return problemStep(problem)
}

// reopenedByUndo reports whether a refund has closed the payment's case, and its undo has opened another.
func (p *planner) reopenedByUndo(binding *revision.Payment) bool {
	closed := func(f Row) bool {
		return f.Kind == PaymentSucceeded && f.State == Applied && p.view.binding(&f.Fact) == binding
	}
	return slices.ContainsFunc(p.facts, closed) && p.view.standing().Problems().ReportedByUndo(binding)
}

// firstReport returns the fact that carries the problem of a payment, so that one problem opens one case. That is the
// earliest success for the same purchase that is not applied, or else the earliest of all.
func (p *planner) firstReport(binding *revision.Payment) (first *Row) {
	for i := range p.facts {
		f := &p.facts[i]
		other := p.view.binding(&f.Fact)
		if f.Kind != PaymentSucceeded || other == nil {
			continue
		}

		boughtTogether := other.Bought && binding.Bought && other.Revision == binding.Revision
		if other != binding && !boughtTogether {
			continue
		}

		if f.State != Applied {
			return f
		}
		first = cmp.Or(first, f)
	}
	return first
}
