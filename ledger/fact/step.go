package fact

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// step is the decision for one line of a fact: send a command, wait, or fail permanently. If send is nil and both wait
// and permanent are false, the line is done.
type step struct {
	send            *ledger.Command
	wait, permanent bool
	code            ledger.Code
	reason          string
	effects         []Effect
}

// step decides one line. It looks for an existing effect first, and otherwise runs the action for the attempt's
// state.
func (p *planner) step(s *subject, r *rule) step {
	if s.refunded {
		r = &fullyRefundedRule
	}

	st, found := r.findEffect(s)
	if !found {
		st = p.act(s, r)
	}
	if st.send == nil {
		return st
	}

	if s.currencyDiffers() {
		reason := fmt.Sprintf("%s is in %s, but the fact is in %s", s.name(), s.currency(), s.fact.Currency)
		return step{permanent: true, code: ledger.CurrencyMismatch, reason: reason}
	}
	return p.unlessRefused(s, st)
}

// act decides a line that has had no effect yet.
func (p *planner) act(s *subject, r *rule) step {
	switch {
	case s.attempt == nil:
		return r.on[ledger.StateNone](s)
	case s.fact.Kind == PaymentSucceeded && s.reclaimed() > 0:
		return matchReclaim(s)
	case s.repaired > 0:
		return matchRepair(s)
	case p.paidWithoutEdit(s):
		const format = "%s: %s was already committed, and this payment does not cover the later edit"
		return step{reason: fmt.Sprintf(format, s.name(), s.money(s.attempt.Leg.Committed))}
	default:
		return r.on[s.attempt.State](s)
	}
}

// unlessRefused returns st, unless the ledger has already rejected its command. It then falls back to another command
// if there is one, and otherwise reports the rejection.
func (p *planner) unlessRefused(s *subject, st step) step {
	rej := p.view.refusal(st.send)
	if rej == nil {
		return st
	}

	switch {
	case rej.Code == ledger.RefundExceedsCommit && s.cancelled:
		// A cancelled refund need not wait until it fits.
		st.send = s.void(ledger.OpReverse)
		rej = p.view.refusal(st.send)

	case rej.Code == ledger.OverCommitRefused && s.fact.Kind == PaymentSucceeded:
		// Commit as much as possible. The next plan sees the different amount and moves the fact to state EXCEPTION.
		st.send.Amount = s.attempt.Leg.Held + s.attempt.Returned()
		if st.send.Amount > 0 {
			rej = p.view.refusal(st.send)
		}
	}
	if rej == nil {
		return st
	}

	text := money.Reword(rejectionText(rej), s.currency())
	return refusedStep(rej.Code, fmt.Sprintf("%s: %s was refused: %s", s.name(), st.send.Op, text))
}

// refusedStep returns the step that follows a rejection with the given code.
func refusedStep(code ledger.Code, reason string) step {
	return step{wait: Transient(code), permanent: !Transient(code), code: code, reason: reason}
}

// problemStep returns the step that reports a problem of the order's history.
func problemStep(problem *revision.Problem) step {
	return step{wait: problem.Waits, permanent: !problem.Waits, code: problem.Code, reason: problem.Reason}
}

// lineStep is the step of one benefit, or of the whole fact if benefit is empty.
type lineStep struct {
	benefit string
	step
}

// conclude completes the verdict v on a fact from the steps of its lines.
func (p *planner) conclude(f *Row, v Verdict, steps []lineStep) Verdict {
	var wait, permanent, done []step
	for _, st := range steps {
		switch {
		case st.send != nil:
			p.enqueue(&v, st.benefit, st.send)
		case st.permanent:
			permanent = append(permanent, st.step)
		case st.wait:
			wait = append(wait, st.step)
		default:
			done = append(done, st.step)
		}
		v.Effects = append(v.Effects, st.effects...)
	}

	// A fact is applied only once all its lines are, so the worst line decides.
	switch {
	case len(permanent) > 0:
		v.State = Exception
		v.Code, v.Reason = permanent[0].code, summarizeReasons(permanent)

	case len(wait) > 0:
		v.State = Pending
		v.Code, v.Reason = wait[0].code, summarizeReasons(wait)
		if p.overdue(f) && !slices.ContainsFunc(wait, ignoresDeadline) {
			v.State = Exception
			v.Reason = fmt.Sprintf("still not applicable at its deadline, %s: %s", formatTime(f.Deadline), v.Reason)
		}

	default:
		v.Reason = summarizeReasons(done)
	}

	v.Reason = ledger.Truncate(v.Reason, maxReasonText)
	return v
}

// enqueue adds a command to v. A plan sends only one for each benefit, because the next depends on its result. The empty
// benefit stands for the whole order.
func (p *planner) enqueue(v *Verdict, benefit string, c *ledger.Command) {
	if p.busy[benefit] {
		v.Blocked = true
		return
	}

	p.busy[benefit] = true
	v.Send = append(v.Send, *c)
}

// ignoresDeadline reports whether a step waits for an approval or for the store to recover. Such waits never move the
// fact to state EXCEPTION.
func ignoresDeadline(s step) bool {
	return s.code == ledger.ApprovalRequired || s.code != "" && s.code.Retryable()
}

// maxReasonText is the maximum length of a stored reason in bytes.
const maxReasonText = 1024

// summarizeReasons returns the first reason, followed by a count of the others.
func summarizeReasons(steps []step) string {
	var reasons []string
	for _, s := range steps {
		if s.reason != "" {
			reasons = append(reasons, s.reason)
		}
	}
	switch len(reasons) {
	case 0:
		return ""
	case 1:
		return reasons[0]
	}
	return fmt.Sprintf("%s (and %d more)", reasons[0], len(reasons)-1)
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }
