package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Exchanges reports whether an unpaid edit quotes fewer units of one of the lines than the benefit has paid for. Its
// amount then allows for their return, and a refund would count them twice.
func (h *History) Exchanges(benefit string, lines []ledger.RefundLine, paid *ledger.Allocation) bool {
	r := h.Current()
	edit := r.Line(benefit)
	if edit == nil || edit.Quote == nil || edit.State != Open || r.End != Live {
		return false
	}

	kept := map[string]int64{}
	for _, l := range edit.Quote.Lines {
		kept[l.ID] = l.Quantity
	}

	for i, l := range paid.Quote.Lines {
		requested := slices.ContainsFunc(lines, func(r ledger.RefundLine) bool { return r.ID == l.ID })
		if requested && kept[l.ID] < l.Quantity-paid.Lines[i].Returned {
			return true
		}
	}
	return false
}

// DeductFromEdits takes a refund out of the quotes of unpaid edits, which list only unrefunded units. The commit itself
// does that for a quote from before the benefit's first refund. returned holds the refund's lines by benefit key.
func (h *History) DeductFromEdits(returned map[string][]ledger.QuoteLine) {
	for _, r := range h.Revisions {
		for i := range r.Lines {
			if l := &r.Lines[i]; l.Quote != nil && l.Refunded > 0 {
				l.Quote = deduct(*l.Quote, returned[l.Benefit])
			}
		}
	}
}

// deduct returns q without the given units and amounts, or nil if no amount remains.
func deduct(q ledger.Quote, returned []ledger.QuoteLine) *ledger.Quote {
	var lines []ledger.QuoteLine
	for _, l := range q.Lines {
		if i := slices.IndexFunc(returned, func(r ledger.QuoteLine) bool { return r.ID == l.ID }); i >= 0 {
			l.Quantity -= returned[i].Quantity
			l.Amount = max(0, l.Amount-returned[i].Amount)
		}
		if l.Quantity > 0 {
			lines = append(lines, l)
		}
	}

	if !slices.ContainsFunc(lines, func(l ledger.QuoteLine) bool { return l.Amount > 0 }) {
		return nil
	}
	q.Lines = lines
	return &q
}
