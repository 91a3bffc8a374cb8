package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Exchanges reports whether an unpaid edit quotes fewer units of one of the lines than the benefit has paid for. Its
// amount then allows for their return, and a refund would count them twice.
func (h *History) Exchanges(benefit string, lines []ledger.RefundLine, paid *ledger.Allocation) bool {
	r := h.Current()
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
func (h *History) DeductFromEdits(returned map[string][]ledger.QuoteLine) {
	for _, r := range h.Revisions {
		for i := range r.Costs {
			if cost := &r.Costs[i]; cost.Quote != nil && cost.Refunded > 0 && !cost.Gross {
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

// inheritQuotes gives each cost of r without a quote the one that the previous revision has yet to apply.
func (h *History) inheritQuotes(r, previous *Revision, benefits Benefits) {
	for i := range r.Costs {
		cost := &r.Costs[i]
		old := previous.Cost(cost.Benefit)
		lacksQuote := cost.Quote == nil && cost.State == Open
		hadQuote := old != nil && old.Quote != nil
		if !lacksQuote || !hadQuote || !benefits.sameSource(old, cost) {
			continue
		}

		// A refund outdates a quote of the unrefunded lines, but not a quote of all lines.
		allLines := old.Gross || old.Refunded == 0
		switch {
		case h.Format5 && allLines && old.Attempt == cost.Attempt:
			cost.Quote, cost.Gross = old.Quote, HasRefunds(benefits.Attempt(cost))
		case old.Refunded == cost.Refunded:
			cost.Quote = old.Quote
		}
	}
}

// ShapesNextQuote reports whether a command on the order may need the allocation of a, which may be nil: to merge a
// quote with its refunds, or to divide the lines of a shared total.
func ShapesNextQuote(a *ledger.Attempt, cart *ledger.Cart) bool {
	hasAllocation := a != nil && IsPaid(a) && a.Quoted()
	return hasAllocation && (cart.UpToTotal > 0 || cart.Total != nil || HasRefunds(a))
}

// HasUnpaidEdit reports whether a payment may yet change a paid order. h may be nil.
func (h *History) HasUnpaidEdit() bool {
	if !h.Started() {
		return false
	}

	paid, ok := h.Paid()
	return ok && h.Accepted > paid
}
