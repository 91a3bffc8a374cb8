package fact

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// View is the input of Plan: a snapshot of one order.
type View struct {
	Now time.Time
	// Facts holds all facts of the order.
	Facts []Row
	// Reservations holds up to MaxLines of the order's reservations. More is set if there are others.
	Reservations []ledger.Reservation
	More         bool
	// Archived holds full rows read from the archive, because Reservations has only a stub for an archived benefit.
	// The full rows are used to detect duplicates and to compute Verdict.Stake, never to send commands.
	Archived []ledger.Reservation
	// Payments are the order's registered payments.
	Payments []Payment
	// History holds the order's revisions and what its payments buy. It is nil below store format 4, and for an order
	// with too many benefits to be used as a whole. Unsettled is set while the order has work left.
	History   *revision.History
	Unsettled bool
	// Budgets holds at least the budgets of the attempts whose holds were released or expired.
	Budgets map[ledger.BudgetID]*ledger.Budget
	// Refused holds the rejections of commands that earlier calls to Plan returned while processing this order.
	Refused map[CommandKey]*ledger.Rejection
}

// CommandKey identifies a command within an order. It includes the amount because two facts may use the same ID with
// different amounts.
type CommandKey struct {
	Op      ledger.Op
	Benefit string
	Attempt uint32
	ID      string
	Amount  int64
}

// KeyOf returns the key of c.
func KeyOf(c *ledger.Command) CommandKey {
	return CommandKey{Op: c.Op, Benefit: c.Key.Benefit, Attempt: c.Attempt, ID: c.ID, Amount: c.Amount}
}

// Verdict is the result of planning one fact.
type Verdict struct {
	ID
	// Version is the version of the row that was planned.
	Version uint32
	State   State
	Reason  string
	Code    ledger.Code
	Effects []Effect
	// Stake is the amount that needs review if State is Exception and the fact has no amounts.
	Stake Stake
	// Send lists the commands to run now. If it is not empty, State is provisional: run them and plan again.
	Send []ledger.Command
	// Blocked is set if an earlier fact's command must run first. Plan again afterwards.
	Blocked bool
}

// Plan returns a verdict for each open fact of an order.
func Plan(v *View) []Verdict {
	rows := slices.Clone(v.Facts)
	slices.SortStableFunc(rows, func(a, b Row) int {
		return cmp.Or(
			cmp.Compare(rules[a.Kind].rank, rules[b.Kind].rank), a.Received.Compare(b.Received),
			strings.Compare(a.Source, b.Source), strings.Compare(a.Event, b.Event),
		)
	})
	p := newPlanner(v)
	p.facts = rows
	plan := p.plan
	if v.Revising() {
		plan = p.awaitRevision
	}
	var out []Verdict
	for i := range rows {
		f := &rows[i]
		if !f.State.Open() {
			continue
		}
		verdict := plan(f)
		if len(verdict.Send) == 0 && !verdict.Blocked {
			f.State = verdict.State // later facts see the new state
		}
		out = append(out, verdict)
	}
	return out
}

// planner holds the state of one call to Plan.
type planner struct {
	view           *View
	facts          []Row // in planning order, with updated states
	benefits       map[string]*ledger.Reservation
	busy           map[string]bool     // benefits for which this plan already sends a command
	succeeded      map[uint32]bool     // charge attempts known to have succeeded
	cancelled      map[refundLine]bool // refunds known to be cancelled
	orderCancelled map[Line]bool       // lines cancelled by an applied ORDER_CANCELLED; an empty benefit means all
	// orderCancelledAt is when the last cancellation of the whole order was applied.
	orderCancelledAt time.Time
}

// refundLine identifies a refund of one attempt of a benefit. If benefit is empty, it covers all benefits.
type refundLine struct {
	ref, benefit string
	attempt      uint32
}

func newPlanner(v *View) *planner {
	p := &planner{
		view: v, benefits: map[string]*ledger.Reservation{}, busy: map[string]bool{}, succeeded: map[uint32]bool{}, cancelled: map[refundLine]bool{},
		orderCancelled: map[Line]bool{},
	}
	for i := range v.Reservations {
		p.benefits[v.Reservations[i].Key.Benefit] = &v.Reservations[i]
	}
	for i := range v.Facts {
		f := &v.Facts[i]
		switch {
		case f.State == Resolved:
		case f.Kind == JobSucceeded:
			p.succeeded[f.Attempt] = true
		case f.Kind == OrderCancelled && f.State == Applied && len(f.Lines) == 0:
			p.orderCancelled[Line{Attempt: f.Attempt}] = true
			p.orderCancelledAt = ledger.Later(p.orderCancelledAt, f.Settled)
		case f.Kind == OrderCancelled && f.State == Applied:
			for _, l := range f.Lines {
				p.orderCancelled[l] = true
			}
		case f.Kind == RefundCancelled && len(f.Lines) == 0:
			p.cancelled[refundLine{ref: f.Ref}] = true
		case f.Kind == RefundCancelled:
			for _, l := range v.refundLines(f) {
				p.cancelled[refundLine{f.Ref, l.Benefit, l.Attempt}] = true
			}
		}
	}
	return p
}

// plan decides one fact.
func (p *planner) plan(f *Row) Verdict {
	if binding := p.view.binding(&f.Fact); binding != nil {
		return p.planBound(f, binding)
	}
	if f.isArchivedRefund() {
		return p.planArchivedRefund(f)
	}
	if r := p.view.orderRefund(&f.Fact); r != nil {
		return p.planOrderRefund(f, r)
	}
	if r := p.view.History.Refund(f.Ref); r != nil && f.Kind == RefundCancelled && len(f.Lines) == 0 {
		return p.planUndo(f, r)
	}
	return p.planLines(f)
}

// planLines decides a fact by the state of each benefit that it concerns.
func (p *planner) planLines(f *Row) Verdict {
	rule := rules[f.Kind]
	v := Verdict{ID: f.ID, Version: f.Version, State: Applied}
	sel := p.view.Select(f)
	lines := sel.Lines
	var steps []lineStep
	if r := p.archivedRejection(f); r != nil { // skip the archived benefits, and plan the others below
		if p.doneInArchive(f) {
			steps = append(steps, lineStep{step: step{reason: "the order is archived and already reflects this fact"}})
		} else {
			steps = append(steps, lineStep{step: step{permanent: true, reason: rejectionText(r) + "; " + r.Advice(), code: r.Code}})
			v.Stake = p.archivedStake(f)
		}
		lines = slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { res := p.benefits[l.Benefit]; return res != nil && res.Archive != 0 })
	}
	if p.view.More && (len(f.Lines) == 0 && !f.Kind.isJob() || !p.allLoaded(lines)) {
		v.State, v.Reason = Exception, fmt.Sprintf(
			"the order has more than %d benefits, too many for this fact; commit, release or refund them one by one, and then resolve it", MaxLines)
		return v
	}
	switch {
	case sel.Conflict != "" && !p.refunded(f):
		steps, v.Stake = append(steps, lineStep{step: step{permanent: true, reason: sel.Conflict}}), sel.Stake
	case len(lines)+len(steps) > 0:
	case p.refunded(f):
		v.Reason = refundedInFull
		return v
	case f.Kind == PaymentFailed, f.Kind == PaymentDeclined, !p.view.Now.Before(f.Deadline):
		v.Reason = "the order has no benefits"
		return v
	default: // a delayed reserve may still arrive
		v.State, v.Reason = Pending, "the order has no reservation yet"
		return v
	}
	for _, l := range lines {
		s := p.subject(f, l)
		steps = append(steps, lineStep{l.Benefit, p.step(s, &rule)})
	}
	return p.conclude(f, v, steps)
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
		case st.send != nil && p.busy[st.benefit]:
			v.Blocked = true
		case st.send != nil:
			p.busy[st.benefit] = true
			v.Send = append(v.Send, *st.send)
		case st.permanent:
			permanent = append(permanent, st.step)
		case st.wait:
			wait = append(wait, st.step)
		default:
			done = append(done, st.step)
		}
		v.Effects = append(v.Effects, st.effects...)
	}
	switch {
	case len(permanent) > 0:
		v.State, v.Reason, v.Code = Exception, summarizeReasons(permanent), permanent[0].code
	case len(wait) > 0:
		v.State, v.Reason, v.Code = Pending, summarizeReasons(wait), wait[0].code
		if !p.view.Now.Before(f.Deadline) && !slices.ContainsFunc(wait, ignoresDeadline) {
			v.State = Exception
			v.Reason = fmt.Sprintf("still not applicable at its deadline, %s: %s", f.Deadline.UTC().Format("2006-01-02T15:04:05.000Z"), v.Reason)
		}
	default:
		v.Reason = summarizeReasons(done)
	}
	v.Reason = ledger.Truncate(v.Reason, maxReasonText)
	return v
}

// ignoresDeadline reports whether a step waits for an approval or for the store to recover. Such waits never move the
// fact to state EXCEPTION.
func ignoresDeadline(s step) bool {
	return s.code == ledger.ApprovalRequired || s.code != "" && s.code.Retryable()
}

// refundedInFull is the reason given when a refunded payment commits nothing.
const refundedInFull = "the payment was refunded in full, so nothing is spent"

// refunded reports whether the order is fully refunded and f is the success or the refund of a registered payment.
func (p *planner) refunded(f *Row) bool {
	registered := f.Kind == PaymentSucceeded && p.view.payment(f) != nil || f.Kind == RefundSucceeded && f.Source == SourcePayment
	return registered && p.view.RefundedInFull()
}

// allLoaded reports whether the view has the reservation of every line.
func (p *planner) allLoaded(lines []Line) bool {
	return !slices.ContainsFunc(lines, func(l Line) bool { return p.benefits[l.Benefit] == nil })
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
