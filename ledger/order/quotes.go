package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// A line returns what was paid for it. From store format 5 on, a revision therefore fixes what each order line is worth
// when it is accepted, instead of leaving each benefit to scale its quote at the commit.

// maxRevisionQuoteBytes bounds the quotes of one revision, which must fit in a row.
const maxRevisionQuoteBytes = ledger.MaxCartQuoteBytes * 3 / 2

// draft is the quote of one benefit while its revision is being recorded.
type draft struct {
	line    *revision.Line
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
func (d *draft) amount() int64 { return d.line.Amount - d.line.Refunded }

// readAllocations reads what fixQuotes needs of the pending cart's paid benefits. The store has prefetched them.
func readAllocations(c call) (byBenefit map[string]*ledger.Allocation, _ error) {
	tx, ok := c.tx.(revision.RefundTransaction)
	if !ok || !c.Pending.Recorded || !c.History.Format5 {
		return nil, nil
	}

	for _, res := range c.Benefits {
		a := revision.Active(res)
		if !revision.ShapesNextQuote(a, c.Pending.Command.Cart) {
			continue
		}

		allocation, err := tx.Allocation(res.Key, a.Number)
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
		d := c.draft(b, r.Line(b.Key))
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
		if d.line.State == revision.Open && (d.divided || revision.HasRefunds(d.attempt)) {
			d.record(r)
		}

		returned := slices.DeleteFunc(refundedLines(d.paid), func(l ledger.QuoteLine) bool { return l.Quantity+l.Amount == 0 })
		if c.order.History.Format6 && d.line.State == revision.Open && len(returned) > 0 && hasRoom(r, linesSize(returned)) {
			d.line.Returned = returned
		}
	}
}

// draft returns the draft for a benefit and its line, or nil if it has no line or no quote. Without a new quote, the
// lines keep the proportions of the last one.
func (c cart) draft(b *ledger.CartBenefit, l *revision.Line) *draft {
	if l == nil {
		return nil
	}
	d := &draft{line: l, attempt: c.order.attempt(l), paid: c.order.allocations[b.Key]}

	switch {
	case l.Quote != nil && l.Gross:
		d.quote = withoutRefunds(*l.Quote, d.paid)
	case l.Quote != nil:
		d.quote, d.requested = *l.Quote, b.Quote != nil
	case d.paid != nil:
		d.quote = unrefunded(d.paid)
	}

	if sum(amountsOfLines(d.quote)) == 0 {
		return nil
	}
	return d
}

// record makes the draft the quote of its line. That includes the refunded lines, and the commit deducts whatever is
// refunded by then. An undo in the meantime thus adds its amount and its lines to the edit.
func (d *draft) record(r *revision.Revision) {
	l, a := d.line, d.attempt
	q := withRefunds(scaled(d.quote, d.amount()), d.paid)

	unchanged := revision.IsPaid(a) && l.Amount == a.Leg.Committed && hasQuoteSinceRefunds(a, &q)
	switch {
	case unchanged:
		l.State, l.Quote, l.Gross = revision.Spent, nil, false
	case fits(r, l, &q): // otherwise the commit scales the quote as it came
		l.Quote, l.Gross = &q, revision.HasRefunds(a)
	}
}

// hasQuoteSinceRefunds reports whether q is the attempt's quote, and was applied after its last refund.
func hasQuoteSinceRefunds(a *ledger.Attempt, q *ledger.Quote) bool {
	return a.Quoted() && a.HasQuote(q) && a.QuotedBy().Outcome.Reversed == a.Leg.Reversed
}

// fits reports whether the row of r has room for q as the quote of l.
func fits(r *revision.Revision, l *revision.Line, q *ledger.Quote) bool {
	return len(q.Lines) <= ledger.MaxQuoteLines && hasRoom(r, quoteSize(q)-quoteSize(l.Quote))
}

// hasRoom reports whether the row of r can grow by order lines of the given size.
func hasRoom(r *revision.Revision, size int) bool {
	for i := range r.Lines {
		l := &r.Lines[i]
		size += quoteSize(l.Quote) + linesSize(l.Returned) + linesSize(l.Before)
	}
	return size <= maxRevisionQuoteBytes
}
