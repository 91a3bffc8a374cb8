package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// This file holds the CommitOrder that the order's history does not record, because the order has no revision. Store
// format 3 kept no histories, so these phases also complete a commit that it has left pending, and answer its retries.

// isUnrecordedCommit reports whether the order has no revision that a history could start from, or the command is the
// retry of an unrecorded commit.
func isUnrecordedCommit(c call) bool { return !c.History.Started() || repeatsCommit(&c.Row, c.command) }

// beginUnrecordedCommit runs the checks of a CommitOrder that do not depend on a budget.
func beginUnrecordedCommit(c call) (*Change, error) {
	if repeatsCommit(&c.Row, c.command) {
		return nil, nil
	}
	if number := c.command.Order.Revision; number != 0 && number != c.Accepted {
		return nil, revision.Stale(number, fmt.Sprint(c.Accepted), "is not the revision that the order holds")
	}

	p := c.Scratch.newChange(Change{Command: *c.command, Revision: c.Accepted, Phase: CommitLate})
	var refusals refusalList
	anyDue := false
	for _, res := range c.Benefits {
		refusals.add(res.Key.Benefit, checkUnrecordedCommit(p, res))
		_, due := unrecordedCommitID(p, revision.InCart(res))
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
	paid := slices.ContainsFunc(c.Benefits, func(res *ledger.Reservation) bool {
		return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool { return a.Paid() })
	})

	switch {
	case !paid && c.Released:
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: ledger.StateReleased.String(), Field: "order_id", Value: ledger.Excerpt(c.ID),
			Message: "was released",
			Instead: "hold it again (coffer order hold), or reclaim its benefits if it was paid (coffer order reclaim)",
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

// checkUnrecordedCommit returns a rejection if a benefit cannot be committed.
func checkUnrecordedCommit(p *Change, res *ledger.Reservation) *ledger.Rejection {
	a := revision.InCart(res)
	if a != nil && a.State == ledger.StateReleased {
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(),
			Message: "its hold was released by a failed payment or a cancellation",
			Instead: "hold the order again (coffer order hold), or reclaim the benefit if it was paid (coffer order reclaim)",
		}
	}

	b := p.requested(res.Key.Benefit)
	if b == nil || b.Quote == nil {
		return nil
	}
	if a == nil {
		return checkQuoteOutsideCart(res)
	}
	if _, due := unrecordedCommitID(p, a); !due {
		return nil
	}
	return checkQuoteSum(b.Quote, revision.Taken(a)+a.Leg.Lapsed)
}

// unrecordedCommitID returns the command ID under which p commits attempt a, which may be nil, and whether there is
// anything to commit.
func unrecordedCommitID(p *Change, a *ledger.Attempt) (id string, due bool) {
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

// unrecordedCommitSteps returns the steps of CommitLate or Commit. Expired holds go first, because only their commits can
// be rejected.
func unrecordedCommitSteps(o *Order) (steps []ledger.Command) {
	p := o.Pending
	for _, res := range o.Benefits {
		a := revision.InCart(res)
		id, due := unrecordedCommitID(p, a)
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

func endUnrecordedCommit(o *Order, refusals []ledger.Refusal) outcome {
	if len(refusals) == 0 {
		recordCommit(&o.Row, &o.Pending.Command)
	}
	return endWithRefusals(o, refusals)
}
