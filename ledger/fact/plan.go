package fact

import (
	"cmp"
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
	// History holds the order's revisions and what its payments buy. It is nil for an order
	// with too many benefits to be used as a whole. Unsettled is set while the order has work left.
	History   *revision.History
	Unsettled bool
	// Refused holds the rejections of commands that earlier calls to Plan returned while processing this order.
	Refused map[CommandKey]*ledger.Rejection
}

// benefits returns the ID's rows, without that of a charge.
func (v *View) benefits() revision.Benefits { return revision.BenefitsOf(v.Reservations) }

// standing returns the standing of the order, without its archived benefits.
func (v *View) standing() revision.Standing { return v.History.Standing(v.benefits()) }

// findRow returns the row with a benefit key, or nil.
func findRow(rows []ledger.Reservation, benefit string) *ledger.Reservation {
	if i := slices.IndexFunc(rows, func(r ledger.Reservation) bool { return r.Key.Benefit == benefit }); i >= 0 {
		return &rows[i]
	}
	return nil
}

// CommandKey identifies a command within an order.
type CommandKey struct {
	Op      ledger.Op
	Benefit string
	Attempt uint32
	ID      string
	// Revision is that of a command on the whole order.
	Revision uint64
}

// KeyOf returns the key of c.
func KeyOf(c *ledger.Command) CommandKey {
	k := CommandKey{Op: c.Op, Benefit: c.Key.Benefit, Attempt: c.Attempt, ID: c.ID}
	if c.Order != nil {
		k.Revision = c.Order.Revision
	}
	return k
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
	// Stake is the amount that needs review if State is Exception.
	Stake Stake
	// Send lists the commands to run now. If it is not empty, State is provisional: run them and plan again.
	Send []ledger.Command
	// Blocked is set if an earlier fact's command must run first. Plan again afterwards.
	Blocked bool
}

// Plan returns a verdict for each open fact of an order.
func Plan(v *View) []Verdict {
	p := &planner{view: v, facts: slices.Clone(v.Facts), busy: map[string]bool{}}
	slices.SortStableFunc(p.facts, planningOrder)

	revising := v.revising()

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

// ranks puts a payment before its refund, and a refund before its cancellation.
var ranks = map[Kind]int{
	PaymentSucceeded: 1, ChargeSucceeded: 1,
	PaymentFailed: 2, PaymentDeclined: 2, ChargeFailed: 2,
	RefundSucceeded: 3, PaymentReversed: 3,
	RefundCancelled: 4,
	OrderCancelled:  5,
	OrderCompleted:  6,
	OrderUnbalanced: 7, OrderOwes: 7, OrderToCollect: 7,
}

// planningOrder sorts facts by rank and arrival. The ID breaks ties, so that concurrent planners agree.
func planningOrder(a, b Row) int {
	return cmp.Or(
		cmp.Compare(ranks[a.Kind], ranks[b.Kind]),
		a.Received.Compare(b.Received),
		strings.Compare(a.Source, b.Source),
		strings.Compare(a.Event, b.Event),
	)
}

// planner holds the state of one call to Plan.
type planner struct {
	view  *View
	facts []Row           // in planning order, with updated states
	busy  map[string]bool // the benefit keys of the commands that this plan already sends
}

// plan decides one fact.
func (p *planner) plan(f *Row) Verdict {
	if r := p.view.orderRefund(&f.Fact); r != nil {
		return p.planOrderRefund(f, r)
	}

	switch {
	case f.Kind.isCharge():
		return p.planCharge(f)
	case f.Kind == OrderUnbalanced:
		return p.planGap(f)
	case f.isPaidPart():
		return p.planPaidPart(f)
	case f.isMisdirected():
		return p.planMisdirected(f)
	case len(f.Lines) > 0:
		return leaveToPerson(f, listsBenefits)
	case f.isArchivedRefund(), p.isArchivedMoney(f):
		return p.planArchivedRefund(f)
	case p.concernsReservations(f):
		return leaveToPerson(f, ofReservations)
	default:
		return p.planReport(f)
	}
}

// planReport decides a report about an order, or about an ID that has nothing yet.
func (p *planner) planReport(f *Row) Verdict {
	if f.givesBack() {
		return p.planGivingBack(f)
	}
	if binding := p.view.binding(&f.Fact); binding != nil {
		return p.planBound(f, binding)
	}
	if r := p.view.History.Refund(f.Ref); r != nil && f.Kind == RefundCancelled {
		return p.planUndo(f, r)
	}

	benefits := p.view.benefits()
	if i := slices.IndexFunc(benefits, isStub); i >= 0 {
		return p.planArchived(f, benefits[i])
	}

	switch {
	case p.view.More:
		return tooManyRows(f)
	case !p.view.History.IsOrder():
		return p.planWithoutOrder(f)
	case f.Kind == OrderCancelled:
		return p.planCancellation(f)
	case f.Kind == OrderCompleted:
		return p.planCompletion(f)
	case f.Kind == RefundCancelled:
		return p.conclude(f, step{wait: true, reason: "refund " + excerpt(f.Ref) + " has not arrived yet"})
	case f.Kind == PaymentFailed, f.Kind == PaymentDeclined:
		return p.conclude(f, step{reason: "the order has no record of this payment, so its holds stay"})
	default:
		return leaveToPerson(f, notRecorded)
	}
}

// planWithoutOrder has f wait for a delayed hold. Many of a shop's orders never come to Coffer, so no case opens if there is none.
func (p *planner) planWithoutOrder(f *Row) Verdict {
	if f.Kind == PaymentFailed || f.Kind == PaymentDeclined || p.overdue(f) {
		return p.conclude(f, step{reason: "the order has no benefits"})
	}
	return p.conclude(f, step{wait: true, reason: "the order has no reservation yet"})
}

func (p *planner) overdue(f *Row) bool { return !p.view.Now.Before(f.Deadline) }

// revising reports whether a change of the whole order is pending or due, in which case the reservations do not form a valid
// cart.
func (v *View) revising() bool {
	return v.Unsettled || slices.ContainsFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Fence != 0 })
}

// awaitRevision plans a fact whose order is being revised. The fact stays pending, and the verdict resumes the
// revision.
func (p *planner) awaitRevision(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Pending, Reason: "the order is being changed", Code: ledger.OrderPending}

	resume := ledger.ResumeOrder(f.Tenant, f.Order)
	resume.By.Resent = f.Resent
	if p.view.refusal(&resume) == nil {
		p.enqueue(&v, &resume)
	}
	return v
}
