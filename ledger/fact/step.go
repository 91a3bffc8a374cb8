package fact

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// step is one decision about a fact: send a command, wait, or fail permanently. It is done if it is none of these.
type step struct {
	send            *ledger.Command
	wait, permanent bool
	code            ledger.Code
	reason          string
	effects         []Effect
	stake           Stake
}

func (st step) isDone() bool { return st.send == nil && !st.wait && !st.permanent }

// refusedStep returns the step that follows a rejection with the given code.
func refusedStep(code ledger.Code, reason string) step {
	return step{wait: Transient(code), permanent: !Transient(code), code: code, reason: reason}
}

// problemStep returns the step that reports a problem of the order's history.
func problemStep(problem *revision.Problem) step {
	return step{wait: problem.Waits, permanent: !problem.Waits, code: problem.Code, reason: problem.Reason}
}

// conclude returns the verdict that the steps of a fact add up to.
func (p *planner) conclude(f *Row, steps ...step) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Applied}

	var wait, permanent, done []step
	for _, st := range steps {
		switch {
		case st.send != nil:
			p.enqueue(&v, st.send)
		case st.permanent:
			permanent = append(permanent, st)
		case st.wait:
			wait = append(wait, st)
		default:
			done = append(done, st)
		}
		v.Effects = append(v.Effects, st.effects...)
		v.Stake.add(st.stake.Amount, st.stake.Currency)
	}

	// A fact is applied only once all its steps are done, so the worst step decides.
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

// enqueue adds a command to v. A plan sends only one for the order and one for the charge, because the next depends on its
// result.
func (p *planner) enqueue(v *Verdict, c *ledger.Command) {
	if p.busy[c.Key.Benefit] {
		v.Blocked = true
		return
	}

	p.busy[c.Key.Benefit] = true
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
