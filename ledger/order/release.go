package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// beginRelease checks a ReleaseOrder. The release also ends its revision, so that a delayed HoldOrder of that revision
// is rejected. An order that has nothing yet can therefore be released too.
func beginRelease(c call) (*Change, error) {
	number := cmp.Or(c.command.Order.Revision, c.Revision, 1)
	if number < c.Accepted {
		return nil, revision.Stale(number, fmt.Sprint("at least ", c.Accepted), "is older than the revision that the order holds")
	}

	if !hasOffer(c.Order) {
		if c.Released && number <= c.Revision {
			return nil, nil
		}
		if slices.ContainsFunc(c.benefits(), paidInCart) {
			return nil, &ledger.Rejection{
				Code: ledger.IllegalState, State: ledger.StateCommitted.String(), Field: "order_id", Value: ledger.Excerpt(c.ID),
				Message: "is committed and holds nothing", Instead: "refund it (coffer order refund --all)",
			}
		}
	}

	return c.Scratch.newChange(Change{Command: *c.command, Revision: max(number, c.Revision), Phase: Release}), nil
}

func paidInCart(res *ledger.Reservation) bool {
	a := revision.InCart(res)
	return a != nil && revision.IsPaid(a)
}

// hasOffer reports whether the ID has anything that a commit could still buy.
func hasOffer(o *Order) bool {
	if o.History.IsOrder() {
		return o.History.HasUnpaidRevision() // even if it holds nothing
	}
	return slices.ContainsFunc(o.Benefits, func(res *ledger.Reservation) bool { return releasable(revision.InCart(res)) })
}

// releasable reports whether a release would have any effect on a, which is an attempt in the cart or nil.
func releasable(a *ledger.Attempt) bool {
	return a != nil && (isHeld(a) || a.Lapsed() || editExpired(a))
}

func releaseSteps(o *Order) (steps []ledger.Command) {
	for _, res := range o.benefits() {
		if a := revision.InCart(res); releasable(a) {
			steps = append(steps, releaseStep(o, res, a))
		}
	}
	return steps
}

// releaseStep returns the step that releases a hold, or removes an already ended hold from the cart.
func releaseStep(o *Order, res *ledger.Reservation, a *ledger.Attempt) ledger.Command {
	if editExpired(a) {
		return o.step(ledger.OpAdjust, res, a)
	}

	step := o.step(ledger.OpRelease, res, a)
	if revision.IsPaid(a) { // a paid benefit can be increased and released more than once
		step.ID = revision.AnonymousID(o.Pending.Revision)
	}
	return step
}

func endRelease(o *Order, refusals []ledger.Refusal) outcome {
	// The ledger rejects the release of a hold that has already ended, but still removes the hold from the cart.
	alreadyEnded := func(f ledger.Refusal) bool { return f.Rejection.Code == ledger.IllegalState }
	result := endWithRefusals(o, slices.DeleteFunc(slices.Clone(refusals), alreadyEnded))

	wasReleased := o.Released
	o.useUp(o.Pending.Revision, "", nil)

	if result == passed {
		o.Released = true
		if !wasReleased {
			announceRelease(o)
		}
		o.History.Release()
	}
	return result
}
