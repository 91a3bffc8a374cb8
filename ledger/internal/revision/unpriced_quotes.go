package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Without priced lines, each benefit has a quote of its own, which says what the benefit pays for each line.

// Exchanges reports whether the unpaid edit r quotes fewer units of one of the lines than the benefit has paid for. Its
// amount then allows for their return, and a refund would count them twice. r may be nil.
func (r *Revision) Exchanges(benefit string, lines []ledger.RefundLine, paid *ledger.Allocation) bool {
	edit := r.Cost(benefit)
	hasOpenQuote := edit != nil && edit.Quote != nil && edit.State == Open
	if !hasOpenQuote || r.End != Live {
		return false
	}

	kept := map[string]int64{}
	for _, l := range edit.Quote.Lines {
		kept[l.ID] = l.Quantity
	}

	for i, l := range paid.Quote.Lines {
		units := l.Quantity
		if !edit.Gross {
			units -= paid.Lines[i].Returned
		}

		requested := slices.ContainsFunc(lines, func(r ledger.RefundLine) bool { return r.ID == l.ID })
		if requested && kept[l.ID] < units {
			return true
		}
	}
	return false
}

// DeductFromEdits takes a refund out of the quotes of unpaid edits that list only unrefunded units. The commit itself
// does that for a quote of all lines. returned holds the refund's lines by benefit key.
func (rs Revisions) DeductFromEdits(returned map[string][]ledger.QuoteLine) {
	for _, r := range rs {
		for cost := range r.EachCost() {
			if cost.Quote != nil && cost.Refunded > 0 && !cost.Gross {
				cost.Quote = deduct(*cost.Quote, returned[cost.Benefit])
			}
		}
	}
}

// deduct returns q without the given units and amounts, or nil if no amount remains.
func deduct(q ledger.Quote, returned []ledger.QuoteLine) *ledger.Quote {
	q.Lines = Deduct(q.Lines, returned)
	if !slices.ContainsFunc(q.Lines, func(l ledger.QuoteLine) bool { return l.Amount > 0 }) {
		return nil
	}
	return &q
}

// Deduct returns the quoted lines without the given units and amounts. It drops those that have no units left.
func Deduct(quoted, returned []ledger.QuoteLine) (lines []ledger.QuoteLine) {
	for _, l := range quoted {
		if i := slices.IndexFunc(returned, func(r ledger.QuoteLine) bool { return r.ID == l.ID }); i >= 0 {
			l.Quantity -= returned[i].Quantity
			l.Amount = max(0, l.Amount-returned[i].Amount)
		}
		if l.Quantity > 0 {
			lines = append(lines, l)
		}
	}
	return lines
}

// ShapesNextQuote reports whether a command on the order may need the allocation of a, which may be nil: to merge a
// quote with its refunds, or to divide the lines of a shared total.
func ShapesNextQuote(a *ledger.Attempt, cart *ledger.OrderCommand) bool {
	hasAllocation := a != nil && IsPaid(a) && a.Quoted()
	return hasAllocation && (cart.UpToTotal > 0 || cart.Total != nil || HasRefunds(a))
}

// inheritQuotes gives each cost of r without a quote the one that the previous revision has yet to apply.
func (r *Revision) inheritQuotes(previous *Revision, s Standing) {
	for cost := range r.EachCost() {
		old := previous.Cost(cost.Benefit)
		lacksQuote := cost.Quote == nil && cost.State == Open
		hadQuote := old != nil && old.Quote != nil
		if !lacksQuote || !hadQuote || !s.Benefits.sameSource(old, cost) {
			continue
		}

		// A refund outdates a quote of the unrefunded lines, but not a quote of all lines.
		allLines := old.Gross || old.Refunded == 0
		switch {
		case allLines && old.Attempt == cost.Attempt:
			cost.Quote, cost.Gross = old.Quote, HasRefunds(s.Benefits.Attempt(cost))
		case old.Refunded == cost.Refunded:
			cost.Quote = old.Quote
		}
	}
}

// LinesBefore returns the order lines that an attempt had paid for before the given revision was bought. It returns
// false if no purchase since then has changed them.
func (h *History) LinesBefore(number uint64, benefit string, attempt uint32) (lines []ledger.QuoteLine, changed bool) {
	isFirst := true
	for _, purchase := range h.Payments.purchases() {
		cost := h.Revisions.Find(purchase).Cost(benefit)
		if cost == nil || cost.Attempt != attempt {
			continue
		}
		if purchase >= number && (isFirst || cost.Before != nil) {
			return cost.Before, true
		}
		isFirst = false
	}
	return nil, false
}
