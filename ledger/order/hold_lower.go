package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// lowerSteps returns the steps that cannot be rejected: decreases, removals, and new expiries, quotes and attributes.
func lowerSteps(o *Order) (steps []ledger.Command) {
	c := pendingCart(o)
	for _, res := range o.benefits() {
		a := revision.InCart(res)
		if a == nil {
			continue
		}

		switch b := c.remaining(res, a); {
		case !a.State.HoldsMoney(): // an ended hold leaves the cart, so that no late commit takes it
			steps = append(steps, releaseStep(o, res, a))
		case b != nil:
			if step, needed := c.update(res, a, b); needed {
				steps = append(steps, step)
			}
		case isHeld(a) || a.Leg.Lapsed > 0:
			steps = append(steps, c.adjust(res, a, nil))
		}
	}
	return steps
}

// update returns the step that brings an attempt in line with b, and whether it would change anything.
func (c cart) update(res *ledger.Reservation, a *ledger.Attempt, b *ledger.CartBenefit) (step ledger.Command, needed bool) {
	step = c.adjust(res, a, b)
	step.Amount = min(b.Amount, revision.Taken(a)) // an up-to benefit may have got less

	if isHeld(a) && c.quotesAtOnce(res, a, b.Quote) {
		step.Quote = b.Quote
	}

	listed := c.requested(b.Key)
	relabels := listed != nil && !c.replaces(listed, a) && c.changesAttributes(a)
	if relabels {
		step.Attributes = c.Command.Attributes
		step.Step.Relabel = true
	}

	lowers := step.Amount < revision.Taken(a)
	renews := a.Expires.Before(step.Step.Expires)
	requotes := step.Quote != nil && !a.HasQuote(step.Quote)
	dropsExpiredEdit := a.Leg.Lapsed > 0
	changesHold := isHeld(a) && (lowers || renews || requotes)
	return step, relabels || dropsExpiredEdit || changesHold
}

// quotesAtOnce reports whether the hold a gets the quote q with the revision. It does where it can, so that the commit of
// a reservation finds the quote. The commit of an order applies the quote of its revision in any case.
func (c cart) quotesAtOnce(res *ledger.Reservation, a *ledger.Attempt, q *ledger.Quote) bool {
	switch {
	case !c.Recorded: // no revision will keep the quote
		return true
	case c.pinned(res, a): // the payment in flight is for the old quote
		return false
	case !revision.IsPaid(a):
		return true
	default: // the reservation keeps an edit's quote aside, if it fits and needs no merging with refunds
		return a.Edit() != nil && a.Leg.Reversed == 0 && res.CheckEditQuote(a, q) == nil
	}
}

// acceptRevision ends the Lower phase.
func acceptRevision(o *Order, _ []ledger.Refusal) outcome {
	c := pendingCart(o)
	o.Accepted = c.recordRevision()

	// No step of this change has left the transaction, so the fence can go back. The store then finds nothing to write.
	if c.isReload() {
		o.Fence = o.found.fence
		return passed
	}

	o.useUp(c.Revision, c.Digest, nil)
	return passed
}

// recordRevision records the revision that the order now holds, and returns its number.
func (c cart) recordRevision() uint64 {
	o := c.order
	if o.onTrial { // without lines, it would turn the order into reservations
		return o.Accepted
	}

	// A saga's hold makes reservations, which need no history. One that was stored with a history keeps it.
	hasHistory := c.Command.Order.Total != nil || o.History.Started()
	if !c.Recorded || !hasHistory {
		return c.Revision
	}

	r := revision.Revision{Number: c.Revision, Price: c.price(), FromCart: c.Command.Order.FromCart}
	for _, res := range o.benefits() {
		if cost, ok := c.cost(res); ok {
			r.Costs = append(r.Costs, cost)
		}
	}

	keepAttributes(o, &r)

	r.Basket = c.basket(&r)
	if c.keepsRevision(&r) {
		return o.Accepted
	}
	if _, isEdit := o.History.Payments.LastPurchase(); isEdit {
		r.Expires = c.Started.Add(c.Command.TTL)
	}

	revision.Accept(o.History.Standing(o.benefits()), r)
	return r.Number
}

// cost returns a benefit's cost of the revision, if it has one. A paid benefit has one even if the cart omits it.
func (c cart) cost(res *ledger.Reservation) (revision.Cost, bool) {
	a := revision.Active(res)
	if a == nil {
		return revision.Cost{}, false
	}
	cost := revision.Cost{Benefit: res.Key.Benefit, Attempt: a.Number, Amount: a.Leg.Committed, Refunded: a.Leg.Reversed}

	b := c.wanted(res, a)
	if b != nil {
		cost.Amount = min(b.Amount, revision.Taken(a))
		cost.Quote = b.Quote
	}
	if !revision.IsPaid(a) {
		return cost, b != nil
	}

	// After a refund, a quote can no longer change the funders.
	sameQuote := cost.Quote == nil || a.HasQuote(cost.Quote) || revision.HasRefunds(a)
	if cost.Amount == a.Leg.Committed && sameQuote {
		cost.State, cost.Quote = revision.Spent, nil
	}
	return cost, true
}
