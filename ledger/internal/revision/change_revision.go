package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Accept makes r the current revision.
func Accept(s Standing, r Revision) {
	h := s.history
	if previous := h.Current(); previous.hasLines() && previous.End != Released {
		r.inheritQuotes(previous, s.Benefits)
	}

	if r.hasLines() {
		Lines{s, &r}.complete()
		s = s.recomputed()
	}
	if r.hasTotal() {
		r.completePrice(s)
		h.Payments.countUnstatedAsZero()
	}

	h.Revisions = append(h.Revisions, r)
	h.Accepted, h.Decided = r.Number, r.Number

	h.Payments.bindWaiting(r.Number)
	h.forget()
}

// inheritQuotes gives each cost of r without a quote the one that the previous revision has yet to apply, so that a benefit
// keeps its funders.
func (r *Revision) inheritQuotes(previous *Revision, benefits Benefits) {
	for cost := range r.EachCost() {
		old := previous.Cost(cost.Benefit)
		lacksQuote := cost.Quote == nil && cost.State == Open
		if lacksQuote && old != nil && benefits.sameSource(old, cost) {
			cost.Quote = old.Quote
		}
	}
}

// completePrice records the circumstances under which a new revision states its total.
func (r *Revision) completePrice(s Standing) {
	_, known := s.Received(r.Price.Currency)

	r.Price.Unclear = !known
	r.Price.Refunded = s.accountOf(r).Refunded
	r.Price.Due, _ = s.due(r)

	if r.hasLines() && s.history.HasLines() {
		r.Basket.Exchanged = s.accountOf(r).Exchanges(s.Owed)
	}
	if r.hasLines() {
		r.completeDeferral(s)
	}
}

// CheckCurrency rejects a total in another currency than the order was paid in.
func (f Funding) CheckCurrency(currency string) *ledger.Rejection {
	paid := f.InForce
	if !paid.hasTotal() || paid.Price.Currency == currency {
		return nil
	}
	return OtherCurrency(currency, paid.Price)
}

// OtherCurrency returns the rejection of a currency that is not that of a total.
func OtherCurrency(currency string, price *account.Price) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.CurrencyMismatch, Field: "currency", Value: currency, Limit: price.Currency,
		Message: "is not the currency of the order's total",
	}
}

// Release ends every unpaid revision, and with it every pin.
func (h *History) Release() {
	for r := range each(h.Revisions) {
		if h.Payments.Unpaid(r.Number) && r.End != Void {
			r.End = Released
		}
	}
}

// forget drops the revisions that no payment can need any more.
func (h *History) forget() {
	if len(h.Revisions) <= Recent {
		return
	}
	paid, hasPaid := h.Payments.LastPurchase()

	var kept []Revision
	for _, r := range slices.Backward(h.Revisions) {
		needed := len(kept) < Recent || hasPaid && r.Number == paid || h.Payments.pinned(&r)
		useful := h.Payments.has(r.Number, anyPayment)
		if needed || useful && len(kept) < maxKept {
			kept = append(kept, r)
		}
	}

	slices.Reverse(kept)
	h.Revisions = kept
}
