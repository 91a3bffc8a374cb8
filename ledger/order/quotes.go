package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// A line returns what was paid for it. A revision therefore fixes what each order line is worth
// when it is accepted, instead of leaving each benefit to scale its quote at the commit.

// maxRevisionQuoteBytes bounds the quotes of one revision, which must fit in a row.
const maxRevisionQuoteBytes = ledger.MaxCartQuoteBytes * 3 / 2

// draft is the quote of one benefit while its revision is being recorded.
type draft struct {
	cost    *revision.Cost
	attempt *ledger.Attempt
	// paid is the attempt's allocation. It is nil unless [revision.ShapesNextQuote].
	paid *ledger.Allocation
	// quote lists the unrefunded lines. requested is set if it came with the cart.
	quote     ledger.Quote
	requested bool
	// divided is set once divideTogether has changed the quote.
	divided bool
}

// amount returns what the unrefunded lines are to be worth together.
func (d *draft) amount() int64 { return d.cost.Amount - d.cost.Refunded }

// readAllocations reads what fixQuotes needs of the pending cart's paid benefits. The store has prefetched them.
func readAllocations(c call) (byBenefit map[string]*ledger.Allocation, _ error) {
	if !c.Pending.Recorded {
		return nil, nil
	}

	for _, res := range c.Benefits {
		a := revision.Active(res)
		if !revision.ShapesNextQuote(a, c.Pending.Command.Order) {
			continue
		}

		allocation, err := c.tx.Allocation(res.Key, a.Number)
		if err != nil {
			return nil, err
		}
		if byBenefit == nil {
			byBenefit = map[string]*ledger.Allocation{}
		}
		byBenefit[res.Key.Benefit] = allocation
	}
	return byBenefit, nil
}

// fixQuotes completes the quotes of the cart's revision r.
func (c cart) fixQuotes(r *revision.Revision) {
	if c.order.allocations == nil && c.sharedTotal() == 0 {
		return
	}

	var all, sharing []*draft
	for i := range c.benefits() {
		b := &c.benefits()[i]
		d := c.draft(b, r.Cost(b.Key))
		if d == nil {
			continue
		}

		all = append(all, d)
		if c.sharesTotal(b) {
			sharing = append(sharing, d)
		}
	}

	if len(sharing) > 1 {
		divideTogether(sharing, c.sharedTotal())
	}

	for _, d := range all {
		if d.cost.State == revision.Open && (d.divided || revision.HasRefunds(d.attempt)) {
			d.record(r)
		}

		returned := slices.DeleteFunc(refundedLines(d.paid), func(l ledger.QuoteLine) bool { return l.Quantity+l.Amount == 0 })
		if d.cost.State == revision.Open && len(returned) > 0 && hasRoom(r, linesSize(returned)) {
			d.cost.Returned = returned
		}
	}
}

// draft returns the draft for a benefit and its cost, or nil if it has no cost or no quote. Without a new quote, the
// lines keep the proportions of the last one.
func (c cart) draft(b *ledger.CartBenefit, cost *revision.Cost) *draft {
	if cost == nil {
		return nil
	}
	d := &draft{cost: cost, attempt: c.order.attempt(cost), paid: c.order.allocations[b.Key]}

	switch {
	case cost.Quote != nil && cost.Gross:
		d.quote = withoutRefunds(*cost.Quote, d.paid)
	case cost.Quote != nil:
		d.quote, d.requested = *cost.Quote, b.Quote != nil
	case d.paid != nil:
		d.quote = unrefunded(d.paid)
	}

	if sum(amountsOfLines(d.quote)) == 0 {
		return nil
	}
	return d
}

// record makes the draft the quote of its cost. That includes the refunded lines, and the commit deducts whatever is
// refunded by then. An undo in the meantime thus adds its amount and its lines to the edit.
func (d *draft) record(r *revision.Revision) {
	cost, a := d.cost, d.attempt
	q := withRefunds(scaled(d.quote, d.amount()), d.paid)

	unchanged := revision.IsPaid(a) && cost.Amount == a.Leg.Committed && hasQuoteSinceRefunds(a, &q)
	switch {
	case unchanged:
		cost.State, cost.Quote, cost.Gross = revision.Spent, nil, false
	case fits(r, cost, &q): // otherwise the commit scales the quote as it came
		cost.Quote, cost.Gross = &q, revision.HasRefunds(a)
	}
}

// hasQuoteSinceRefunds reports whether q is the attempt's quote, and was applied after its last refund.
func hasQuoteSinceRefunds(a *ledger.Attempt, q *ledger.Quote) bool {
	return a.Quoted() && a.HasQuote(q) && a.QuotedBy().Outcome.Reversed == a.Leg.Reversed
}

// fits reports whether the row of r has room for q as the quote of a cost.
func fits(r *revision.Revision, cost *revision.Cost, q *ledger.Quote) bool {
	return len(q.Lines) <= ledger.MaxQuoteLines && hasRoom(r, quoteSize(q)-quoteSize(cost.Quote))
}

// hasRoom reports whether the row of r can grow by order lines of the given size.
func hasRoom(r *revision.Revision, size int) bool {
	for cost := range r.EachCost() {
		size += quoteSize(cost.Quote) + linesSize(cost.Returned) + linesSize(cost.Before)
	}
	return size <= maxRevisionQuoteBytes
}
