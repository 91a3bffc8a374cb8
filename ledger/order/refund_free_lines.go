package order

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// maxNamedFreeLines is the number of lines that a note names.
const maxNamedFreeLines = 5

// freeLinesNote warns of the return after which a customer keeps only goods that have cost nothing, or returns "".
//
// Shoes of 80.00 have earned a free mug. Their return owes all 80.00, so the shop may want to ask for the mug. The note
// goes once the mug is back, or the return is undone.
func freeLinesNote(o *Order, s revision.Standing, r *revision.Refund) string {
	if r.Return == nil || r != lastPaidReturn(o) {
		return ""
	}
	lines := s.Lines()
	if lines == nil {
		return ""
	}

	var names []string
	kept := lines.Table()
	for i := range kept.Lines {
		switch l := &kept.Lines[i]; {
		case l.Shipping, l.Quantity == 0:
		case isFree(lines, kept, l):
			names = append(names, ledger.Excerpt(l.ID))
		default:
			return ""
		}
	}

	if len(names) == 0 {
		return ""
	}
	if len(names) > maxNamedFreeLines {
		names = append(names[:maxNamedFreeLines], "and others")
	}
	return "only free goods are left, which you may want to ask back: " + strings.Join(names, ", ")
}

// lastPaidReturn returns the latest return that stands, of goods for which the customer has paid, or nil.
func lastPaidReturn(o *Order) *revision.Refund {
	for i := range slices.Backward(o.History.Refunds) {
		r := &o.History.Refunds[i]

		returnsPaidGoods := r.Return != nil && r.Return.Goods() > 0 && r.Return.Paid() > 0
		if returnsPaidGoods && refundState(o, r) == ledger.RefundApplied && o.History.Refunds.ClaimantOf(r) == nil {
			return r
		}
	}
	return nil
}

// isFree reports whether discounts alone have paid for a line, or it had no price. Goodwill does not make a line free.
func isFree(lines *revision.Lines, t *basket.Table, l *basket.Line) bool {
	for column, payer := range t.Payers {
		if payer.Kind != basket.Discount && l.Shares[column] > 0 {
			return false
		}
	}
	return t.PriceOf(l) > 0 || lines.ListedPrices()[l.ID] == 0
}
