package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// beginHold checks a HoldOrder against the order's revision and its paid benefits.
func (o *Order) beginHold(c *ledger.Command, digest string) (*Change, *ledger.Rejection) {
	revision := cmp.Or(c.Cart.Revision, o.Revision+1)
	switch {
	case revision < o.Revision:
		return nil, staleRevision(revision, fmt.Sprint("above ", o.Revision), "is older than the order's current revision")
	case revision > o.Revision:
	case o.Released:
		return nil, staleRevision(revision, fmt.Sprint("above ", o.Revision), "was released")
	case digest != o.Digest && (len(o.Refusals) == 0 || rejectedDigest(c) != o.Digest), len(o.Refusals) == 0 && o.namesOtherBudget(c):
		return nil, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Field: "revision", Value: fmt.Sprint(revision), Fields: []string{"benefits"},
			Message: "was first sent with different benefits, attributes or ttl", Instead: "send the changed cart with a higher revision",
		}
	case len(o.Refusals) > 0:
		r := refuse(c.Op, o.Refusals)
		r.Replayed = true
		return nil, r
	default:
		return nil, nil
	}
	p := o.Scratch.newChange(Change{Revision: revision, Phase: Raise, Before: make([]Hold, len(c.Cart.Benefits))})
	var refusals []ledger.Refusal
	for i := range c.Cart.Benefits {
		b := &c.Cart.Benefits[i]
		res := o.benefit(b.Key)
		if r := o.checkBenefit(c, b, res); r != nil {
			refusals = append(refusals, ledger.Refusal{Benefit: b.Key, Rejection: r})
		}
		if a := current(res); a != nil {
			p.Before[i] = Hold{Attempt: a.Number, Live: a.State.HoldsMoney(), Amount: total(a), Expires: a.Expires}
		}
	}
	if refusals != nil {
		return nil, refuse(c.Op, refusals)
	}
	return p, nil
}

// namesOtherBudget reports whether a benefit of c has the code of its hold, but not that hold's budget. A cart's digest
// cannot show this, because it omits the budgets that codes imply.
func (o *Order) namesOtherBudget(c *ledger.Command) bool {
	return slices.ContainsFunc(c.Cart.Benefits, func(b ledger.CartBenefit) bool {
		a := current(o.benefit(b.Key))
		return b.CodeID != "" && a != nil && b.CodeID == a.CodeID() && b.Budget != a.Leg.Bucket.Budget
	})
}

// rejectedDigest returns the digest to store for a rejected cart. It ignores the currency and amount of benefits with
// coupon codes. A caller cannot learn the currency of a rejected code, so a retry may name a different currency. Such a
// retry must get the same rejection as the original request.
func rejectedDigest(c *ledger.Command) string {
	masked := *c
	masked.Cart = &ledger.Cart{Benefits: slices.Clone(c.Cart.Benefits)}
	for i := range masked.Cart.Benefits {
		if b := &masked.Cart.Benefits[i]; b.CodeID != "" {
			b.Amount, b.Currency = 0, ""
		}
	}
	return masked.CartDigest()
}

// checkBenefit rejects a requested benefit that is incompatible with its existing reservation.
func (o *Order) checkBenefit(c *ledger.Command, b *ledger.CartBenefit, res *ledger.Reservation) *ledger.Rejection {
	a := activeAttempt(res)
	switch {
	case res.Archive != 0:
		return res.Archived()
	case len(res.Attempts) == 0 && o.lifetimeBenefits(c) > MaxBenefits:
		return &ledger.Rejection{
			Code: ledger.OperationLimit, Message: fmt.Sprintf("an order can have at most %d different benefits over its lifetime", MaxBenefits),
			Instead: "continue with a new order id",
		}
	case a == nil || replaces(c, b, a) && !a.Paid():
		if nextAttempt(c, b, res) <= ledger.MaxAttempts {
			return nil
		}
		return &ledger.Rejection{
			Code: ledger.OperationLimit, Message: fmt.Sprintf("its hold has expired, been released or been replaced %d times", ledger.MaxAttempts),
			Instead: "continue with a new benefit key or order id",
		}
	case b.CodeID != a.CodeID(): // before the budget check, whose error would reveal whether the code exists
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(), Field: "code", Message: "is not the code that the benefit was paid with",
			Instead: "refund the benefit first, or use another benefit key",
		}
	case b.Budget != a.Leg.Bucket.Budget:
		return &ledger.Rejection{
			Code: ledger.BudgetMismatch, Field: "budget", Value: b.Budget.String(), Limit: a.Leg.Bucket.Budget.String(),
			Message: "is not the budget that paid", Instead: "refund the benefit first, or use another benefit key",
		}
	case b.Currency != a.Leg.Currency:
		return &ledger.Rejection{Code: ledger.CurrencyMismatch, Field: "currency", Value: b.Currency, Limit: a.Leg.Currency, Message: "is not the currency of the hold"}
	case b.Amount < a.Leg.Committed:
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(), Field: "amount_minor", Value: fmt.Sprint(b.Amount), Limit: fmt.Sprint("at least ", a.Leg.Committed),
			Currency: a.Leg.Currency, Message: "is less than the committed amount", Instead: "refund the difference (coffer order refund)",
		}
	case b.Amount > total(a) && slices.ContainsFunc(a.Receipts, func(r ledger.Receipt) bool { return r.Op == ledger.OpReverse && !r.Void }):
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(), Field: "amount_minor", Value: fmt.Sprint(b.Amount), Limit: fmt.Sprint(total(a)),
			Currency: a.Leg.Currency, Message: "cannot be raised after a refund", Instead: "commit the difference as an increase (coffer order commit --increase)",
		}
	case b.Amount > a.Leg.Committed:
		return res.CheckEditQuote(a, b.Quote)
	}
	return nil
}

// lifetimeBenefits returns the number of distinct benefits in the order's lifetime, including those of c.
func (o *Order) lifetimeBenefits(c *ledger.Command) (n int) {
	for _, res := range o.Benefits {
		named := func(b ledger.CartBenefit) bool { return b.Key == res.Key.Benefit }
		if len(res.Attempts) > 0 || res.Archive != 0 || slices.ContainsFunc(c.Cart.Benefits, named) {
			n++
		}
	}
	return n
}

// replaces reports whether b differs from the hold a in a way that requires a new attempt.
func replaces(c *ledger.Command, b *ledger.CartBenefit, a *ledger.Attempt) bool {
	return !sameSource(b, a) || !slices.Equal(c.Attributes, a.Attributes)
}

// sameSource reports whether b has the budget and the code of a hold.
func sameSource(b *ledger.CartBenefit, a *ledger.Attempt) bool {
	return b.Budget == a.Leg.Bucket.Budget && b.CodeID == a.CodeID()
}

// nextAttempt returns the attempt number under which to reserve b. It reuses the number of the last attempt if that
// attempt was removed from the cart and has the same budget, code and attributes as b.
func nextAttempt(c *ledger.Command, b *ledger.CartBenefit, res *ledger.Reservation) uint32 {
	last := uint32(0)
	for i := range res.Attempts {
		last = max(last, res.Attempts[i].Number)
	}
	if a := res.Attempt(last); a.Removed() && !replaces(c, b, a) {
		return last
	}
	return last + 1
}

// continuing returns the benefit of the pending cart that continues the hold a. It returns nil if the revision removes
// or replaces that hold.
func (p *Change) continuing(res *ledger.Reservation, a *ledger.Attempt) *ledger.CartBenefit {
	if b := p.requested(res.Key.Benefit); b != nil && (a.Paid() || !replaces(&p.Command, b, a)) {
		return b
	}
	return nil
}

// adjust returns the step that sets a hold to the amount of b, or removes the hold if b is nil.
func (o *Order) adjust(res *ledger.Reservation, a *ledger.Attempt, b *ledger.CartBenefit) ledger.Command {
	c := o.step(ledger.OpAdjust, res, a)
	if p := o.Pending; b != nil {
		c.Amount, c.UpTo, c.ZeroCost, c.TTL, c.Step.Expires = b.Amount, b.UpTo, b.ZeroCost, p.Command.TTL, p.Started.Add(p.Command.TTL)
	}
	return c
}

// restore returns the step that rolls a hold back to the saved state h.
func (o *Order) restore(res *ledger.Reservation, a *ledger.Attempt, h Hold) ledger.Command {
	c := o.step(ledger.OpAdjust, res, a)
	c.Step.Undo, c.Step.Discard = true, a.Number != h.Attempt
	if h.Live && !c.Step.Discard {
		c.Amount, c.ZeroCost, c.Step.Expires = h.Amount, h.Amount == 0, h.Expires
	}
	return c
}

// increaseSteps returns the steps that open or increase holds. If swap is set, it returns the steps of the Swap phase,
// and otherwise those of the Raise phase. An increase in a budget that one of the revision's decreases returns money to
// belongs to both phases: it is tried in Raise and, if it is still needed, again in Swap. The result is valid only until
// the next call.
func (o *Order) increaseSteps(swap bool) []ledger.Command {
	p, credits, steps := o.Pending, o.credits(), o.Scratch.steps[:0]
	for i := range p.Command.Cart.Benefits {
		b := &p.Command.Cart.Benefits[i]
		res := o.benefit(b.Key)
		a := activeAttempt(res)
		replaced := a != nil && p.continuing(res, a) == nil
		var c ledger.Command
		switch {
		case replaced && !swap, swap && !replaced && !o.returnsTo(b.Budget):
			continue
		case a == nil || replaced:
			c = b.Reserve(&p.Command)
			c.Attempt, c.Step = nextAttempt(&p.Command, b, res), &ledger.Step{Fence: o.Fence, Revision: p.Revision}
			if replaced && sameSource(b, a) && b.Amount <= total(a) {
				c.Step.Continues = a
			}
			if res.Attempt(c.Attempt) != nil {
				c.Quote = nil // set in the Lower phase, because an undo could not restore the old quote
			}
		case b.Amount > total(a):
			c = o.adjust(res, a, b)
		default:
			continue
		}
		c.Step.Credits, c.Step.Swap = credits, swap
		steps = append(steps, c)
	}
	o.Scratch.steps = steps
	return steps
}

// decreases calls visit for each hold that the pending revision lowers or removes. It passes the attempt as it is now
// (a) and a copy with the change applied (after).
func (o *Order) decreases(visit func(res *ledger.Reservation, a, after *ledger.Attempt)) {
	for _, res := range o.Benefits {
		a := activeAttempt(res)
		if a == nil || a.State != ledger.StateReserved {
			continue
		}
		b := o.Pending.continuing(res, a)
		if b != nil && b.Amount >= total(a) {
			continue
		}
		after := *a
		switch {
		case b == nil && !a.Paid():
			after.State, after.Leg.Held = ledger.StateReleased, 0
		case b == nil:
			after.Leg.Held = 0
		default:
			after.Leg.Amount, after.Leg.Held = b.Amount, b.Amount-a.Leg.Committed
		}
		visit(res, a, &after)
	}
}

// credits returns the limit usage that the revision's decreases will release.
func (o *Order) credits() (credits []ledger.LimitCredit) {
	o.decreases(func(_ *ledger.Reservation, a, after *ledger.Attempt) {
		for i := range a.Uses {
			u := &a.Uses[i]
			if n := a.Usage(u) - after.Usage(u); n > 0 {
				credits = append(credits, ledger.LimitCredit{Limit: u.Limit, Window: u.Window, Subject: u.Subject(a.Attributes), Amount: n})
			}
		}
	})
	return credits
}

// returnsTo reports whether the revision's decreases will return money to a budget.
func (o *Order) returnsTo(budget ledger.BudgetID) (found bool) {
	o.decreases(func(_ *ledger.Reservation, a, after *ledger.Attempt) {
		found = found || a.Leg.Bucket.Budget == budget && after.Leg.Held < a.Leg.Held
	})
	return found
}

// isFinal reports whether a rejection in the Raise phase is final, meaning that a retry in the Swap phase could not
// succeed either.
func (o *Order) isFinal(f ledger.Refusal) bool {
	b := o.Pending.requested(f.Benefit)
	return b == nil || f.Rejection.Code != ledger.InsufficientBudget || !o.returnsTo(b.Budget)
}

// swap runs the decreases that the given increases depend on, and then the increases. If an increase is rejected, swap
// rolls back both the increases and the decreases in the same transaction, before another order can take the released
// funds.
func (o *Order) swap(increases []ledger.Command, tx Transaction) ([]ledger.Refusal, error) {
	var lower, restore, retract []ledger.Command
	undo := func(res *ledger.Reservation, a *ledger.Attempt) ledger.Command {
		c := o.restore(res, a, Hold{Attempt: a.Number, Live: true, Amount: total(a), Expires: a.Expires})
		c.Step.Swap = true
		return c
	}
	o.decreases(func(res *ledger.Reservation, a, _ *ledger.Attempt) {
		if slices.ContainsFunc(increases, func(c ledger.Command) bool { return c.Budget == a.Leg.Bucket.Budget || c.Key == res.Key }) {
			lower, restore = append(lower, o.adjust(res, a, o.Pending.continuing(res, a))), append(restore, undo(res, a))
		}
	})
	if _, err := tx.Run(lower); err != nil {
		return nil, err
	}
	credits := o.credits()
	for i := range increases {
		increases[i].Step.Credits = credits
	}
	refusals, err := tx.Run(increases)
	if err != nil || len(refusals) == 0 {
		return nil, err
	}
	for _, c := range o.undoSteps() {
		if slices.ContainsFunc(increases, func(raise ledger.Command) bool { return raise.Key == c.Key }) {
			retract = append(retract, c)
		}
	}
	_, err = tx.Run(append(retract, restore...))
	return refusals, err
}

// lowerSteps returns the steps of the Lower phase, which cannot be rejected: decreases, removals, and new expiries and
// quotes.
func (o *Order) lowerSteps() (steps []ledger.Command) {
	p := o.Pending
	for _, res := range o.Benefits {
		a := inCart(res)
		if a == nil {
			continue
		}
		b, held := p.continuing(res, a), a.State == ledger.StateReserved
		switch {
		case !a.State.HoldsMoney():
			steps = append(steps, o.release(res, a))
		case b == nil && (held || a.Leg.Lapsed > 0):
			steps = append(steps, o.adjust(res, a, nil))
		case b == nil:
		case a.Leg.Lapsed > 0,
			held && (b.Amount < total(a) || a.Expires.Before(p.Started.Add(p.Command.TTL)) || b.Quote != nil && !a.HasQuote(b.Quote)):
			c := o.adjust(res, a, b)
			if c.Amount = min(b.Amount, total(a)); held {
				c.Quote = b.Quote
			}
			steps = append(steps, c)
		}
	}
	return steps
}

// undoSteps returns the steps that roll back the increases of a rejected revision.
func (o *Order) undoSteps() (steps []ledger.Command) {
	p := o.Pending
	for i, h := range p.Before {
		res := o.benefit(p.Command.Cart.Benefits[i].Key)
		a := activeAttempt(res)
		if a != nil && a.State == ledger.StateReserved && (!h.Live || a.Number != h.Attempt || total(a) > h.Amount || !a.Expires.Equal(h.Expires)) {
			steps = append(steps, o.restore(res, a, h))
		}
	}
	return steps
}
