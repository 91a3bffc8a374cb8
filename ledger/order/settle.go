package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// beginCommit runs the checks of a CommitOrder that do not depend on a budget.
func (o *Order) beginCommit(c *ledger.Command) (*Change, *ledger.Rejection) {
	if o.repeatsCommit(c) {
		return nil, nil
	}
	if revision := c.Cart.Revision; revision != 0 && revision != o.Accepted {
		return nil, staleRevision(revision, fmt.Sprint(o.Accepted), "is not the revision that the order holds")
	}
	p := o.Scratch.newChange(Change{Command: *c, Revision: o.Accepted, Phase: CommitLate})
	var refusals []ledger.Refusal
	unpaid, paid := false, false
	for _, res := range o.Benefits {
		a := inCart(res)
		if r := checkCommit(p, res, a); r != nil {
			refusals = append(refusals, ledger.Refusal{Benefit: res.Key.Benefit, Rejection: r})
		}
		_, due := p.commitID(a)
		unpaid, paid = unpaid || due, paid || slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool { return a.Paid() })
	}
	switch {
	case refusals != nil:
		return nil, refuse(c.Op, refusals)
	case unpaid:
		return p, nil
	case o.Released && !paid:
		return nil, &ledger.Rejection{
			Code: ledger.IllegalState, State: ledger.StateReleased.String(), Field: "order_id", Value: ledger.Excerpt(o.ID), Message: "was released",
			Instead: "hold it again (coffer order hold), or reclaim its benefits if it was paid (coffer order reclaim)",
		}
	case paid || o.Accepted > 0: // an accepted cart may be empty
		o.recordCommit(c)
		return nil, nil
	}
	return nil, &ledger.Rejection{
		Code: ledger.ReservationNotFound, Field: "order_id", Value: ledger.Excerpt(o.ID), Message: "holds no benefits",
		Instead: "hold them first (coffer order hold), or check the order id and the tenant",
	}
}

// repeatsCommit reports whether c is a retry of a completed CommitOrder. A retry must spend nothing, even if the order
// now holds more.
func (o *Order) repeatsCommit(c *ledger.Command) bool {
	payment := ledger.Hash64(0, c.ID)
	return identifiesCommit(c) && slices.ContainsFunc(o.Commits, func(done Committed) bool {
		return done.Payment == payment && (c.Cart.Revision == 0 || c.Cart.Revision == done.Revision)
	})
}

// recordCommit records that c is complete. It also increments the fence, because the store uses the fence to detect
// that the row has changed.
func (o *Order) recordCommit(c *ledger.Command) {
	if identifiesCommit(c) {
		kept := slices.Clip(o.Commits[max(0, len(o.Commits)+1-MaxCommits):])
		o.Commits = append(kept, Committed{Payment: ledger.Hash64(0, c.ID), Revision: o.Accepted})
		o.Fence++
	}
}

// identifiesCommit reports whether a CommitOrder names a payment or a revision. Without either, a retry of the command
// cannot be told from a new commit.
func identifiesCommit(c *ledger.Command) bool { return c.ID != "" || c.Cart.Revision != 0 }

// checkCommit returns a rejection if a benefit cannot be committed. a is its attempt in the cart, or nil.
func checkCommit(p *Change, res *ledger.Reservation, a *ledger.Attempt) *ledger.Rejection {
	b := p.requested(res.Key.Benefit)
	_, due := p.commitID(a)
	switch {
	case a != nil && a.State == ledger.StateReleased:
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(), Message: "its hold was released by a failed payment or a cancellation",
			Instead: "hold the order again (coffer order hold), or reclaim the benefit if it was paid (coffer order reclaim)",
		}
	case b == nil || b.Quote == nil:
		return nil
	case a == nil && (current(res) == nil || !current(res).Paid()):
		return &ledger.Rejection{Code: ledger.ReservationNotFound, Message: "it has a quote but is not in the cart", Instead: "send quotes only for benefits that the order holds"}
	case !due:
		return nil
	}
	sum := int64(0)
	for _, l := range b.Quote.Lines {
		sum += l.Amount
	}
	if want := total(a) + a.Leg.Lapsed; sum != want {
		return ledger.Invalid("quote.lines", fmt.Sprint(sum), fmt.Sprint(want), "is the sum of the lines, which must equal the benefit's amount")
	}
	return nil
}

// commitID returns the command ID under which the change commits attempt a, and whether there is anything to commit.
// The attempt may be nil.
//
// The ID is normally the payment ID. If the attempt was already committed under that ID, the command is a duplicate and
// commits nothing. The exception is a command that names a revision or has no payment ID: it pays for a later increase
// of the hold, under an ID derived from the revision.
func (p *Change) commitID(a *ledger.Attempt) (string, bool) {
	if a == nil || a.State != ledger.StateReserved && a.State != ledger.StateExpired && a.Leg.Lapsed == 0 {
		return "", false
	}
	c := &p.Command
	if !slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return r.Op == ledger.OpCommit && r.ID == c.ID && !r.Void }) {
		return c.ID, true
	}
	return fmt.Sprint("revision ", p.Revision), c.ID == "" || c.Cart.Revision != 0
}

// commitSteps returns the steps of a commit phase. Expired holds are committed first, in CommitLate, because only their
// commits can be rejected.
func (o *Order) commitSteps(p *Change) (steps []ledger.Command) {
	for _, res := range o.Benefits {
		a := inCart(res)
		id, due := p.commitID(a)
		if !due || (a.State == ledger.StateReserved) != (p.Phase == Commit) {
			continue
		}
		c := o.step(ledger.OpCommit, res, a)
		c.ID = id
		if b := p.requested(res.Key.Benefit); b != nil {
			c.Quote = b.Quote
		}
		steps = append(steps, c)
	}
	return steps
}

// beginRelease checks a ReleaseOrder. The release also ends its revision, so that a delayed HoldOrder of that revision
// is rejected.
func (o *Order) beginRelease(c *ledger.Command) (*Change, *ledger.Rejection) {
	revision := cmp.Or(c.Cart.Revision, o.Revision, 1)
	if revision < o.Accepted {
		return nil, staleRevision(revision, fmt.Sprint("at least ", o.Accepted), "is older than the revision that the order holds")
	}
	held, paid := false, false
	for _, res := range o.Benefits {
		if a := inCart(res); a != nil {
			held, paid = held || releasable(a), paid || a.Paid()
		}
	}
	switch {
	case !held && o.Released && revision <= o.Revision:
		return nil, nil
	case !held && paid:
		return nil, &ledger.Rejection{
			Code: ledger.IllegalState, State: ledger.StateCommitted.String(), Field: "order_id", Value: ledger.Excerpt(o.ID),
			Message: "is committed and holds nothing", Instead: "refund its benefits (coffer order refund)",
		}
	}
	return o.Scratch.newChange(Change{Revision: max(revision, o.Revision), Phase: Release}), nil
}

// releasable reports whether a release would have any effect on attempt a, which must be in the cart.
func releasable(a *ledger.Attempt) bool {
	return a.State == ledger.StateReserved || a.Lapsed() || editExpired(a)
}

// editExpired reports whether attempt a has an expired edit, which a late commit could still spend.
func editExpired(a *ledger.Attempt) bool { return a.Leg.Lapsed > 0 && a.Edit() != nil }

// releaseSteps returns the steps of the Release phase.
func (o *Order) releaseSteps() (steps []ledger.Command) {
	for _, res := range o.Benefits {
		if a := inCart(res); a != nil && releasable(a) {
			steps = append(steps, o.release(res, a))
		}
	}
	return steps
}

// release returns the step that releases a hold, or removes an already ended hold from the cart.
func (o *Order) release(res *ledger.Reservation, a *ledger.Attempt) ledger.Command {
	if editExpired(a) {
		return o.adjust(res, a, nil)
	}
	c := o.step(ledger.OpRelease, res, a)
	if a.Paid() { // a paid benefit can be increased and released more than once
		c.ID = fmt.Sprint("revision ", o.Pending.Revision)
	}
	return c
}
