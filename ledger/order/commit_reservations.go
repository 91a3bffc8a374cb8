package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// This file holds the CommitOrder on reservations. It spends what each of them holds, and compares no payment.

// beginCommitOfReservations runs the checks of such a CommitOrder that do not depend on a budget.
func beginCommitOfReservations(c call) (*Change, error) {
	named := c.command.Order.Revision
	if repeatsCommit(&c.Row, c.command) || c.History.HasBought(c.command.ID, named) {
		return nil, nil
	}
	if named != 0 && named != c.Accepted {
		r := revision.Stale(named, fmt.Sprint(c.Accepted), "is not the revision that the ID holds")
		r.Instead = "if that revision was paid, commit what it had of each reservation (coffer order commit ORDER BENEFIT --amount)"
		return nil, r
	}

	p := c.Scratch.newChange(Change{Command: *c.command, Revision: c.Accepted, Phase: CommitLate})
	var refusals refusalList
	anyDue := c.History.HasUnpaidRevision()
	for _, res := range c.Benefits {
		refusals.add(res.Key.Benefit, checkReservation(p, res))
		_, due := reservationCommitID(p, revision.InCart(res))
		anyDue = anyDue || due
	}

	switch {
	case refusals != nil:
		return nil, refuseCommit(refusals)
	case anyDue:
		return p, nil
	default:
		return nil, commitNothing(c)
	}
}

// commitNothing answers a CommitOrder that finds nothing to spend.
func commitNothing(c call) error {
	paid := slices.ContainsFunc(c.benefits(), func(res *ledger.Reservation) bool {
		return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool { return a.Paid() })
	})

	switch {
	case !paid && c.Released:
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: ledger.StateReleased.String(), Field: "order_id", Value: ledger.Excerpt(c.ID),
			Message: "was released",
			Instead: "hold it again, or reclaim its reservations if it was paid (coffer order reclaim)",
		}
	case !paid && c.Accepted == 0: // an accepted cart may be empty
		return &ledger.Rejection{
			Code: ledger.ReservationNotFound, Field: "order_id", Value: ledger.Excerpt(c.ID), Message: "holds no benefits",
			Instead: "hold them first (coffer order hold), or check the order id and the tenant",
		}
	}

	recordCommit(&c.Row, c.command)
	return nil
}

// repeatsCommit reports whether c is a retry of a completed CommitOrder. A retry must spend nothing, even if the order
// now holds more.
func repeatsCommit(row *Row, c *ledger.Command) bool {
	payment := ledger.Hash64(0, c.ID)
	return identifiesCommit(c) && slices.ContainsFunc(row.Commits, func(done Committed) bool {
		return done.Payment == payment && (c.Order.Revision == 0 || c.Order.Revision == done.Revision)
	})
}

// recordCommit records that c is complete.
func recordCommit(row *Row, c *ledger.Command) {
	if !identifiesCommit(c) {
		return
	}

	forgotten := max(0, len(row.Commits)+1-MaxCommits)
	done := Committed{Payment: ledger.Hash64(0, c.ID), Revision: row.Accepted}
	row.Commits = append(slices.Clip(row.Commits[forgotten:]), done)
	row.Fence++ // by which the store detects that the row has changed
}

// identifiesCommit reports whether a CommitOrder names a payment or a revision. Without either, a retry of the command
// cannot be told from a new commit.
func identifiesCommit(c *ledger.Command) bool { return c.ID != "" || c.Order.Revision != 0 }

// checkReservation returns a rejection if a benefit cannot be committed.
func checkReservation(p *Change, res *ledger.Reservation) *ledger.Rejection {
	a := revision.InCart(res)
	if a != nil && a.State == ledger.StateReleased {
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(),
			Message: "its hold was released by a failed payment or a cancellation",
			Instead: "reserve it again, or reclaim it if it was paid (coffer order reclaim)",
		}
	}

	b := p.requested(res.Key.Benefit)
	if b == nil || b.Quote == nil {
		return nil
	}
	if a == nil {
		return checkQuoteOutsideCart(res)
	}
	if _, due := reservationCommitID(p, a); !due {
		return nil
	}
	return checkQuoteSum(b.Quote, revision.Taken(a)+a.Leg.Lapsed)
}

func checkQuoteOutsideCart(res *ledger.Reservation) *ledger.Rejection {
	if a := revision.Latest(res); a != nil && a.Paid() {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.ReservationNotFound, Message: "it has a quote but is not in the cart",
		Instead: "send quotes only for benefits that the order holds",
	}
}

func checkQuoteSum(q *ledger.Quote, want int64) *ledger.Rejection {
	var got int64
	for _, l := range q.Lines {
		got += l.Amount
	}

	if got == want {
		return nil
	}
	return ledger.Invalid("quote.lines", fmt.Sprint(got), fmt.Sprint(want), "is the sum of the lines, which must equal the benefit's amount")
}

// reservationCommitID returns the command ID under which p commits attempt a, which may be nil, and whether there is
// anything to commit.
func reservationCommitID(p *Change, a *ledger.Attempt) (id string, due bool) {
	unspent := a != nil && (isHeld(a) || a.State == ledger.StateExpired || a.Leg.Lapsed > 0)
	if !unspent {
		return "", false
	}

	c := &p.Command
	samePayment := func(rc ledger.Receipt) bool { return rc.Op == ledger.OpCommit && rc.ID == c.ID && !rc.Void }
	if !slices.ContainsFunc(a.Receipts, samePayment) {
		return c.ID, true
	}

	// The command is a duplicate, unless it names a revision or has no payment ID. Then it pays for a later increase.
	paysIncrease := c.ID == "" || c.Order.Revision != 0
	return revision.AnonymousID(p.Revision), paysIncrease
}

// reservationCommitSteps returns the steps of CommitLate or Commit. Expired holds go first, because only their commits can
// be rejected.
func reservationCommitSteps(o *Order) (steps []ledger.Command) {
	p := o.Pending
	for _, res := range o.benefits() {
		a := revision.InCart(res)
		id, due := reservationCommitID(p, a)
		inPhase := isHeld(a) == (p.Phase == Commit)
		if !due || !inPhase {
			continue
		}

		step := o.step(ledger.OpCommit, res, a)
		step.ID = id
		if b := p.requested(res.Key.Benefit); b != nil {
			step.Quote = b.Quote
		}
		steps = append(steps, step)
	}
	return steps
}

func endCommitOfReservations(o *Order, refusals []ledger.Refusal) outcome {
	if len(refusals) > 0 {
		return endWithRefusals(o, refusals)
	}

	c := &o.Pending.Command
	recordCommit(&o.Row, c)

	// A cart of 150 was stored without lines. Unless its payment of 120 is recorded, its row of the sales would lack them.
	if h := o.History; h.HasUnpaidRevision() {
		number := h.Current().Number
		o.settlement().RecordSpent(c.ID, number, "")
		h.StateAmount(c.ID, amountOf(c, number))
	}
	announcePaid(o, c, o.Accepted)
	return passed
}
