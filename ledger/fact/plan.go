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
	// History holds the order's revisions and what its payments buy. It is nil for an order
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

// refusal returns the rejection that c got after an earlier plan, or nil.
func (v *View) refusal(c *ledger.Command) *ledger.Rejection { return v.Refused[KeyOf(c)] }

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
	p := newPlanner(v)
	p.facts = slices.Clone(v.Facts)
	slices.SortStableFunc(p.facts, planningOrder)

	revising := v.Revising()

	var out []Verdict
	for i := range p.facts {
		f := &p.facts[i]
		if !f.State.Open() {
			continue
		}

		var verdict Verdict
		switch {
		case f.Kind == OrderOwes:
			verdict = p.planDebt(f)
		case f.Kind == OrderToCollect:
			verdict = p.planCollection(f)
		case revising:
			verdict = p.awaitRevision(f)
		default:
			verdict = p.plan(f)
		}

		provisional := len(verdict.Send) > 0 || verdict.Blocked
		if !provisional {
			f.State = verdict.State // later facts see the new state
		}
		out = append(out, verdict)
	}
	return out
}

// planningOrder puts a payment before its refund, and a refund before its cancellation. The ID breaks ties, so that
// concurrent planners agree.
func planningOrder(a, b Row) int {
	return cmp.Or(
		cmp.Compare(rules[a.Kind].rank, rules[b.Kind].rank),
		a.Received.Compare(b.Received),
		strings.Compare(a.Source, b.Source),
		strings.Compare(a.Event, b.Event),
	)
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
		view:           v,
		benefits:       map[string]*ledger.Reservation{},
		busy:           map[string]bool{},
		succeeded:      map[uint32]bool{},
		cancelled:      map[refundLine]bool{},
		orderCancelled: map[Line]bool{},
	}

	for i := range v.Reservations {
		p.benefits[v.Reservations[i].Key.Benefit] = &v.Reservations[i]
	}
	for i := range v.Facts {
		p.learn(&v.Facts[i])
	}
	return p
}

// learn records what f means for the order's other facts.
func (p *planner) learn(f *Row) {
	wholeOrder := len(f.Lines) == 0
	appliedCancellation := f.Kind == OrderCancelled && f.State == Applied

	switch {
	case f.State == Resolved: // an operator has settled it elsewhere

	case f.Kind == ChargeSucceeded:
		p.succeeded[f.Attempt] = true

	case appliedCancellation && wholeOrder:
		p.orderCancelled[Line{Attempt: f.Attempt}] = true
		p.orderCancelledAt = ledger.Later(p.orderCancelledAt, f.Settled)
	case appliedCancellation:
		for _, l := range f.Lines {
			p.orderCancelled[l] = true
		}

	case f.Kind == RefundCancelled && wholeOrder:
		p.cancelled[refundLine{ref: f.Ref}] = true
	case f.Kind == RefundCancelled:
		for _, l := range p.view.refundLines(f) {
			p.cancelled[refundLine{f.Ref, l.Benefit, l.Attempt}] = true
		}
	}
}

// plan decides one fact.
func (p *planner) plan(f *Row) Verdict {
	if f.Kind == OrderUnbalanced {
		return p.planGap(f)
	}
	if f.isMisdirected() {
		return p.planMisdirected(f)
	}
	if f.isArchivedRefund() || p.isArchivedMoney(f) {
		return p.planArchivedRefund(f)
	}
	if f.givesBack() {
		return p.planGivingBack(f)
	}
	if binding := p.view.binding(&f.Fact); binding != nil {
		return p.planBound(f, binding)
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
	v := Verdict{ID: f.ID, Version: f.Version, State: Applied}
	sel := p.view.Select(f)
	lines := sel.Lines
	var steps []lineStep

	// No command reaches an archived benefit, so one step stands for all of them.
	if r := p.archivedRejection(f); r != nil {
		st, stake := p.archivedStep(f, r)
		steps = append(steps, lineStep{step: st})
		v.Stake = stake
		lines = slices.DeleteFunc(slices.Clone(lines), p.isArchived)
	}

	if p.concernsUnread(f, lines) {
		const format = "the order has more than %d benefits, too many for this fact; " +
			"commit, release or refund them one by one, and then resolve it"
		v.State = Exception
		v.Reason = fmt.Sprintf(format, MaxLines)
		return v
	}

	// A refunded payment commits nothing, so it does not matter which cart it was for.
	if sel.Conflict != "" && !p.refunded(f) {
		steps = append(steps, lineStep{step: step{permanent: true, reason: sel.Conflict}})
		v.Stake = sel.Stake
	}

	rule := rules[f.Kind]
	for _, l := range lines {
		s := p.subject(f, l)
		steps = append(steps, lineStep{l.Benefit, p.step(s, &rule)})
	}

	if len(steps) == 0 {
		v.State, v.Reason = p.withoutBenefits(f)
		return v
	}
	return p.conclude(f, v, steps)
}

// concernsUnread reports whether f, with the given lines, may concern a reservation that the view has no room for.
func (p *planner) concernsUnread(f *Row, lines []Line) bool {
	if !p.view.More {
		return false
	}

	wholeOrder := len(f.Lines) == 0 && !f.Kind.isCharge()
	return wholeOrder || slices.ContainsFunc(lines, func(l Line) bool { return p.benefits[l.Benefit] == nil })
}

// withoutBenefits decides a fact that applies to no benefit.
func (p *planner) withoutBenefits(f *Row) (_ State, reason string) {
	switch {
	case p.refunded(f):
		return Applied, refundedInFull
	case f.Kind == PaymentFailed, f.Kind == PaymentDeclined, p.overdue(f):
		return Applied, "the order has no benefits"
	default: // a delayed reserve may still arrive
		return Pending, "the order has no reservation yet"
	}
}

func (p *planner) overdue(f *Row) bool { return !p.view.Now.Before(f.Deadline) }

// refundedInFull is the reason given when a refunded payment commits nothing.
const refundedInFull = "the payment was refunded in full, so nothing is spent"

// refunded reports whether the order is fully refunded and f is the success or the refund of a registered payment.
func (p *planner) refunded(f *Row) bool {
	registeredSuccess := f.Kind == PaymentSucceeded && p.view.payment(f) != nil
	registeredRefund := f.Kind == RefundSucceeded && f.Source == SourcePayment
	return (registeredSuccess || registeredRefund) && p.view.RefundedInFull()
}

// Revising reports whether a change of the whole order is pending or due, in which case the reservations do not form a valid
// cart.
func (v *View) Revising() bool {
	return v.Unsettled || slices.ContainsFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Fence != 0 })
}

// awaitRevision plans a fact whose order is being revised. The fact stays pending, and the verdict resumes the
// revision.
func (p *planner) awaitRevision(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Pending, Reason: "the order is being changed", Code: ledger.OrderPending}

	resume := ledger.ResumeOrder(f.Tenant, f.Order)
	resume.By.Resent = f.Resent
	if p.view.refusal(&resume) == nil {
		p.enqueue(&v, "", &resume)
	}
	return v
}
