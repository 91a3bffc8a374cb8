package ledger

import (
	"fmt"
	"slices"
)

// requote applies a Commit's quote to the accepted decision d on attempt a, by reallocating the committed amount. It
// returns a rejection if the quote cannot be applied. The quote of a step is scaled to fit instead, because its payment
// has been made.
func requote(v *View, c *Command, a *Attempt, d Decision) Decision {
	if c.Op != OpCommit || d.Entry == nil {
		return d
	}
	if c.Quote == nil {
		return rescale(v, c, a, d)
	}
	committed := d.Attempt.Leg.Committed
	if sum := c.Quote.total(); sum != committed && !c.exact() {
		return reject(Invalid("quote.lines", itoa(sum), itoa(committed), "is the sum of the lines, which must equal the total committed, this commit included"))
	}
	if !a.hasRefunds() {
		d.Allocation = allocate(c.Quote, c.Quote.total())
		d.Allocation.resize(committed)
		return d
	}
	if r := a.CheckRequote(c.Quote); r != nil {
		return reject(r)
	}
	if v.Allocation == nil {
		return Decision{Need: NeedAllocation}
	}
	unrefunded := c.Quote.Lines
	if !c.exact() || c.Step.Refunded == 0 {
		var r *Rejection
		if unrefunded, r = v.Allocation.lessRefunds(unrefunded); r != nil && !c.exact() {
			return reject(r)
		}
	}
	if c.exact() {
		unrefunded = withoutRefundedLines(unrefunded)
	}
	d.Allocation = v.Allocation.merge(c.Quote, unrefunded, committed)
	return d
}

// hasRefunds reports whether the attempt has had a refund, even one that was undone.
func (a *Attempt) hasRefunds() bool {
	return slices.ContainsFunc(a.Receipts, func(r Receipt) bool { return r.Op == OpReverse && !r.Void })
}

// CheckRequote rejects q, which may be nil, if it cannot replace the attempt's quote. The stored refunds are divided over
// the lines and funders of that quote, so there must be one, and its funders must stay.
func (a *Attempt) CheckRequote(q *Quote) *Rejection {
	if q == nil || !a.hasRefunds() {
		return nil
	}
	rc := a.QuotedBy()
	if rc == nil {
		return refuseRequote(a, "cannot be added, because attempt %d was refunded without one")
	}
	if requestField(rc.Op, rc.Request, "quote.funders") != q.canonical()[2] {
		return refuseRequote(a, "cannot change its funders after a refund of attempt %d")
	}
	return nil
}

func refuseRequote(a *Attempt, format string) *Rejection {
	return &Rejection{
		Code: IllegalState, Field: "quote", Value: "given", Attempt: a.Number, Message: fmt.Sprintf(format, a.Number),
		Instead: "send the command without a quote",
	}
}

// lessRefunds returns the lines of a quote without what is refunded of them. If the quote lacks something that was
// refunded, it also returns a rejection.
func (a *Allocation) lessRefunds(quoted []QuoteLine) (lines []QuoteLine, r *Rejection) {
	lines = slices.Clone(quoted)
	for i := range a.Lines {
		id, returned := a.Quote.Lines[i].ID, a.Lines[i].Returned
		_, reversed := a.Lines[i].Paid()
		l := &QuoteLine{}
		if j := slices.IndexFunc(lines, func(l QuoteLine) bool { return l.ID == id }); j >= 0 {
			l = &lines[j]
		}
		if l.Quantity < returned || l.Amount < reversed {
			r = Invalid("quote.lines", Excerpt(id), fmt.Sprintf("at least %d units and %d minor units", returned, reversed),
				"was refunded, and must stay in the quote")
			r.Code, r.Instead = IllegalState, "list the refunded lines too, or commit without a quote"
		}
		l.Quantity, l.Amount = max(0, l.Quantity-returned), max(0, l.Amount-reversed)
	}
	return lines, r
}

// merge returns the allocation in which the given lines of q share what is committed and not refunded. Old lines keep
// their indexes and their refunds, because the stored splits refer to them. A line that is gone has no units.
func (a *Allocation) merge(q *Quote, unrefunded []QuoteLine, committed int64) *Allocation {
	lines, ok := a.place(unrefunded)
	if !ok { // the refunded lines leave no room for the new ones
		lines, _ = a.lessRefunds(a.Quote.Lines)
	}
	weights := make([]int64, len(lines))
	for i := range lines {
		weights[i] = lines[i].Amount
	}
	if sumOf(weights) == 0 { // only free units remain
		for i := range lines {
			weights[i] = lines[i].Quantity
		}
	}
	if sumOf(weights) == 0 {
		weights[len(weights)-1] = 1
	}
	for i, amount := range Apportion(committed-a.Reversed(), weights) {
		lines[i].Amount = amount
	}
	refunds := a.clone().Lines
	for i := range refunds {
		_, reversed := refunds[i].Paid()
		lines[i].Quantity += refunds[i].Returned
		lines[i].Amount += reversed
		for f := range refunds[i].Cells {
			refunds[i].Cells[f].Paid = 0
		}
	}
	return allocateAfter(&Quote{ID: q.ID, Rounding: q.Rounding, Funders: q.Funders, Lines: lines}, refunds)
}

// place arranges new lines at the indexes of the old ones with the same IDs, and appends the others. If the quote is
// full, they take the places of unused lines. It returns false if there are too few.
func (a *Allocation) place(quoted []QuoteLine) ([]QuoteLine, bool) {
	var lines []QuoteLine
	var unused []int
	for i := range a.Lines {
		lines = append(lines, QuoteLine{ID: a.Quote.Lines[i].ID})
		_, reversed := a.Lines[i].Paid()
		if reversed == 0 && a.Lines[i].Returned == 0 && !slices.ContainsFunc(quoted, func(l QuoteLine) bool { return l.ID == lines[i].ID }) {
			unused = append(unused, i)
		}
	}
	for _, l := range quoted {
		switch i := slices.IndexFunc(lines, func(old QuoteLine) bool { return old.ID == l.ID }); {
		case i >= 0:
			lines[i] = l
		case len(lines) < MaxQuoteLines:
			lines = append(lines, l)
		case len(unused) > 0:
			lines[unused[0]], unused = l, unused[1:]
		default:
			return nil, false
		}
	}
	return lines, true
}

// allocateAfter allocates a quote of which the given refunds were made before it took effect.
func allocateAfter(q *Quote, refunds []LineAllocation) *Allocation {
	rest := *q
	rest.Lines = slices.Clone(q.Lines)
	for i := range refunds {
		_, reversed := refunds[i].Paid()
		rest.Lines[i].Amount -= reversed
	}
	a := allocate(&rest, rest.total())
	a.Quote, a.Total, a.Earlier = *q, q.total(), refunds
	for i := range refunds {
		a.Lines[i].Returned = refunds[i].Returned
		for f, c := range refunds[i].Cells {
			a.Lines[i].Cells[f].Paid += c.Reversed
			a.Lines[i].Cells[f].Reversed = c.Reversed
		}
	}
	return a
}

// earlier returns the units and the amount of a line that were refunded under an earlier quote, and still are.
func (a *Allocation) earlier(index int) (returned, reversed int64) {
	if index >= len(a.Earlier) {
		return 0, 0
	}
	_, before := a.Earlier[index].Paid()
	_, now := a.Lines[index].Paid()
	return min(a.Earlier[index].Returned, a.Lines[index].Returned), min(before, now)
}
