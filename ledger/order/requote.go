package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// The ledger spreads a refund by amount over all order lines. If that refund takes back a purchase, only the purchase's
// lines have gone, so the Requote phase then gives each benefit the lines that remain. The undo gives them back.

// recordEarlierLines records, in the edit that is about to be spent, which lines its benefits have paid for so far.
func recordEarlierLines(c call) error {
	if !c.benefits().AnySpent() {
		return nil
	}
	f := newRefunder(c)

	r := c.History.Revisions.Find(c.Pending.Revision)
	for cost := range r.EachCost() {
		a := c.attempt(cost)
		if cost.State != revision.Open || a == nil || !revision.IsPaid(a) {
			continue
		}

		paid, err := f.allocation(c.benefit(cost.Benefit), a)
		if err != nil {
			return err
		}
		if lines := withReturnedUnits(paid); hasRoom(r, linesSize(lines)) {
			cost.Before = lines
		}
	}
	return nil
}

// requoteWithoutPurchases plans that a benefit's quote loses the lines of the purchases that the refund takes back.
func (d *division) requoteWithoutPurchases(benefit string, a *ledger.Attempt, paid *ledger.Allocation) {
	if paid == nil || d.scope != revision.OnePayment || d.postponed {
		return
	}

	now := unrefunded(paid)
	linesBefore := func(number uint64) []ledger.QuoteLine {
		if lines, changed := d.History.LinesBefore(number, benefit, a.Number); changed {
			return withoutReturnedUnits(lines, paid)
		}
		return now.Lines
	}

	purchases := d.History.Payments.PurchasesOf(d.refund.Request.Payment)
	var fallback *revision.Cost
	if d.plan != nil {
		purchases, fallback = d.plan.Purchases, d.plan.Fallback.Cost(benefit)
	}

	next := now
	switch {
	case fallback != nil && fallback.Quote != nil: // a duplicate's revision, which was never spent
		next.Lines = withoutReturnedUnits(fallback.Quote.Lines, paid)
	case len(purchases) > 0:
		first, last := purchases[0], purchases[len(purchases)-1]
		next.Lines = exchange(now.Lines, linesBefore(last+1), linesBefore(first))
	}

	if !slices.Equal(next.Lines, now.Lines) {
		d.requotes = addRequote(d.requotes, revision.Requote{Benefit: benefit, Attempt: a.Number, From: now.Lines, To: next})
	}
}

// requoteForUndo replaces the requotes of an undone refund with those that give its lines back.
func (f refunder) requoteForUndo(r *revision.Refund) error {
	var requotes []revision.Requote
	for _, old := range r.Requotes {
		res := f.benefit(old.Benefit)
		a := res.Attempt(old.Attempt)
		if a == nil || old.OfUndo {
			requotes = append(requotes, old)
			continue
		}

		paid, err := f.allocation(res, a)
		if err != nil {
			return err
		}
		next := unrefunded(paid)
		next.Lines = exchange(next.Lines, old.To.Lines, old.From)
		requotes = addRequote(requotes, revision.Requote{Benefit: old.Benefit, Attempt: a.Number, To: next, OfUndo: true})
	}

	for _, s := range f.progress(r).Outstanding() {
		requote, err := f.requoteHeir(r, &s)
		if err != nil {
			return err
		}
		if requote != nil {
			requotes = addRequote(requotes, *requote)
		}
	}

	r.Requotes = requotes
	return nil
}

// requoteHeir returns the requote that adds the lines of a share to the later attempt that takes it back, or nil.
func (f refunder) requoteHeir(r *revision.Refund, s *revision.Share) (*revision.Requote, error) {
	home, heir := f.benefits().Heir(s)
	if heir == nil || !heir.Quoted() || !f.benefit(s.Benefit).Attempt(s.Attempt).Quoted() {
		return nil, nil
	}

	paid, err := f.allocation(home, heir)
	if err != nil {
		return nil, err
	}
	next, err := f.withLinesOfShare(unrefunded(paid), r, s)
	if err != nil {
		return nil, err
	}
	return &revision.Requote{Benefit: home.Key.Benefit, Attempt: heir.Number, To: next, OfUndo: true}, nil
}

// withLinesOfShare adds to a quote what a share has refunded. The share's attempt must have a quote.
func (f refunder) withLinesOfShare(next ledger.Quote, r *revision.Refund, s *revision.Share) (ledger.Quote, error) {
	earlier, split, err := f.tx.Split(f.benefit(s.Benefit).Key, s.Attempt, r.ID)
	if err != nil {
		return next, err
	}

	for _, part := range split.Lines {
		quoted := earlier.Quote.Lines[part.Index]
		l := ledger.QuoteLine{ID: quoted.ID, Quantity: part.Quantity, Amount: part.Amount()}

		// A refund by amount has no units, but a line needs some to be refunded again.
		if l.Quantity == 0 && (r.Request.Everything || indexOfLine(next, l.ID) < 0) {
			l.Quantity = quoted.Quantity - earlier.Lines[part.Index].Returned
		}
		next = withLines(next, []ledger.QuoteLine{l})
	}
	return next, nil
}

// addRequote adds or replaces a benefit's requote. It leaves out one that has no amounts, or that the refund's row has no
// room for; that benefit's lines then share the amount.
func addRequote(all []revision.Requote, next revision.Requote) []revision.Requote {
	all = slices.DeleteFunc(all, func(old revision.Requote) bool { return old.Benefit == next.Benefit })

	size := linesSize(next.From) + linesSize(next.To.Lines)
	for _, other := range all {
		size += linesSize(other.From) + linesSize(other.To.Lines)
	}
	if sum(amountsOfLines(next.To)) == 0 || len(next.To.Lines) > ledger.MaxQuoteLines || size > ledger.MaxCartQuoteBytes {
		return all
	}
	return append(all, next)
}

// requoteSteps returns the commits that apply the requotes of the pending refund, for the shares that have moved.
func requoteSteps(o *Order) (steps []ledger.Command) {
	r := o.History.Refund(o.Pending.Command.ID)
	for i := range r.Requotes {
		requote := &r.Requotes[i]
		res := o.benefit(requote.Benefit)
		a := res.Attempt(requote.Attempt)
		id := o.History.Refunds.StepID(r) + " quote"

		moved := !slices.ContainsFunc(r.Shares, func(s revision.Share) bool {
			return !s.Done && (s.Benefit == requote.Benefit || s.StandIn() == requote.Benefit)
		})
		if a == nil || !moved || revision.NetSpent(a) == 0 || hasReceipt(a, ledger.OpCommit, id) {
			continue
		}

		step := o.step(ledger.OpCommit, res, a)
		step.ID, step.Quote, step.Partial = id, &requote.To, a.Leg.Held > 0
		step.Step.Exact, step.Step.Refunded = true, a.Leg.Reversed
		steps = append(steps, step)
	}
	return steps
}

// endRequote has nothing to record. Only a full row rejects a quote, and the money has moved in any case.
func endRequote(*Order, []ledger.Refusal) outcome { return passed }
