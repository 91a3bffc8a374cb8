package fact

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// A fact about a payment, without lines, is a message to the history of its order (see package revision). The order does
// the work. The fact only reports the outcome, and becomes an exception if the payment has a problem.

// paymentOutcomes maps the kinds of facts about a payment to what they say.
var paymentOutcomes = map[Kind]revision.Outcome{
	PaymentSucceeded: revision.Succeeded, PaymentFailed: revision.Failed, PaymentDeclined: revision.Waiting,
}

// Message returns what the fact tells its order's history, and false if it tells it nothing.
func (f *Fact) Message() (revision.Message, bool) {
	outcome, ok := paymentOutcomes[f.Kind]
	if !ok || len(f.Lines) > 0 {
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

// binding returns the binding of the payment that a fact is about, or nil if the rules for single benefits apply to it.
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

// standing returns the standing of the order, without its archived benefits.
func (v *View) standing() revision.Standing {
	return v.History.Standing(revision.BenefitsOf(v.Reservations))
}

// Bound reports whether the order's history decides the effect of a fact, and whether its payment has bought anything.
func (v *View) Bound(f *Fact) (bound, bought bool) {
	p := v.binding(f)
	if p == nil {
		return false, false
	}

	// A commit with a date relies on no payment, so a collection that fails has bought nothing.
	isCollection := !p.Bought && v.History.IsBoughtOnCredit(p.Revision)
	return true, v.History.Payments.Commits(p) && !isCollection
}

// bought returns the attempts that a payment has paid for.
func (v *View) bought(p *revision.Payment) (lines []Line) {
	r := v.History.Revisions.Find(p.Revision)
	if r == nil || !p.Bought {
		return nil
	}
	benefits := revision.BenefitsOf(v.Reservations)
	for i := range r.Costs {
		if a := benefits.Attempt(&r.Costs[i]); a != nil && r.Costs[i].State != revision.Open {
			lines = append(lines, Line{Benefit: r.Costs[i].Benefit, Attempt: a.Number})
		}
	}
	return lines
}

// planBound decides a fact about a payment that is bound to a revision.
func (p *planner) planBound(f *Row, binding *revision.Payment) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Applied}

	var steps []lineStep // a decline has none, because the holds stay for the next try
	switch f.Kind {
	case PaymentSucceeded:
		steps, v.Stake = p.successSteps(f, binding)
	case PaymentFailed:
		steps = p.failureSteps(f, binding)
	}
	return p.conclude(f, v, steps)
}

// failureSteps returns the releases that a failure has led to, or its contradiction of a purchase.
func (p *planner) failureSteps(f *Row, binding *revision.Payment) (steps []lineStep) {
	if binding.Bought && f.reportsContradiction() {
		reason := fmt.Sprintf("revision %d was paid for by payment %.40q, which is now reported as failed", binding.Revision, f.Ref)
		return []lineStep{{step: step{permanent: true, reason: reason}}}
	}

	for _, l := range p.view.selectLatest(f).Lines {
		st, _ := findRelease(p.subject(f, l))
		steps = append(steps, lineStep{l.Benefit, st})
	}
	return steps
}

// successSteps returns the commits that a success has led to, and its problem.
func (p *planner) successSteps(f *Row, binding *revision.Payment) (steps []lineStep, stake Stake) {
	if problem := p.view.standing().Problems().OfPayment(binding); problem != nil {
		st := p.reportOnce(f, binding, problem)
		if st.permanent {
			stake = stakeOf(p.view.History.Standing(p.withArchived()).Problems().OfPayment(binding))
		}
		steps = append(steps, lineStep{step: st})
	}

	for _, l := range p.view.bought(binding) {
		s := p.subject(f, l)
		st, found := s.findCommit()
		if found {
			st = s.unlessCancelled(st)
		}

		// The only command here is the reversal of a zero-cost benefit.
		if st.send != nil && p.view.refusal(st.send) != nil {
			st.send = nil
			st.wait = true
		}
		steps = append(steps, lineStep{l.Benefit, st})
	}
	return steps, stake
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

// Missing returns what the payment of a fact has bought and the ledger has not spent.
func (v *View) Missing(f *Fact) []revision.Missing {
	if f.Kind == OrderUnbalanced && v.History.Started() {
		_, missing := v.standing().Problems().Missing()
		return missing
	}

	binding := v.binding(f)
	if binding == nil || f.Kind != PaymentSucceeded {
		return nil
	}
	if problem := v.standing().Problems().OfPayment(binding); problem != nil {
		return problem.Missing
	}
	return nil
}
