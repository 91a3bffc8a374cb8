package revision

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Support enters the return of a mug for 18, and the shop then reports that mug under its own ID. As two returns, they would
// owe 36. So the first is provisional, and the second claims it.

// HasID reports whether id names r.
func (r *Refund) HasID(id string) bool { return r.ID == id || r.Claim == id && id != "" }

// ShopID returns the ID under which the shop and its payment provider know r.
func (r *Refund) ShopID() string { return cmp.Or(r.Claim, r.ID) }

// IsUnclaimed reports whether r is a provisional return or goodwill in effect that no call has claimed.
func (r *Refund) IsUnclaimed() bool {
	return r.Request.Provisional && r.Claim == "" && r.isReturnInEffect()
}

// Claimable returns the provisional return or goodwill that a new call reports again, or nil.
func (h *History) Claimable(request *ledger.RefundRequest, benefits Benefits) *Refund {
	if request.Provisional || !h.Refunds.has((*Refund).IsUnclaimed) {
		return nil
	}

	if !request.Everything {
		return h.Refunds.find(func(r *Refund) bool { return r.IsUnclaimed() && r.IsReportedBy(request) })
	}

	// Of four mugs, support has entered one. The shop's return of everything is then about the other three.
	lines := h.Standing(benefits).Lines()
	if lines == nil || len(lines.listed().All()) > 0 {
		return nil
	}

	last := h.Refunds.Last(func(r *Refund) bool { return r.isReturnInEffect() && r.Request.Goodwill == 0 })
	if last == nil || !last.IsUnclaimed() || !last.IsReportedBy(request) {
		return nil
	}
	return last
}

// IsReportedBy reports whether a request has the goodwill or the units of the return r. Everything stands for any units.
func (r *Refund) IsReportedBy(request *ledger.RefundRequest) bool {
	switch {
	case r.Request.Goodwill > 0 || request.Goodwill > 0:
		return r.Request.Goodwill == request.Goodwill
	case !request.ReturnsLines() || len(request.Amounts) > 0:
		return false
	default:
		return request.Everything || maps.Equal(unitsByLine(r.Return.All()), unitsByLine(request.Lines))
	}
}

// Overlaps returns the IDs of the returns that may be r again, although no claim has matched them. Of each such pair, a
// person has entered one, and the shop has reported the other.
//
// Support enters one hat twice, and the shop reports two hats at once. Those may be two hats or four, so all four are owed,
// and a person must check.
func (h *History) Overlaps(r *Refund) (ids []string) {
	for other := range each(h.Refunds) {
		if r.mayRepeat(other) || other.mayRepeat(r) {
			ids = append(ids, other.ID)
		}
	}
	return ids
}

// mayRepeat reports whether a person's return r has a line, or goodwill, in common with a return that the shop has reported.
func (r *Refund) mayRepeat(reported *Refund) bool {
	if !r.IsUnclaimed() || reported.Request.Provisional || !reported.isReturnInEffect() {
		return false
	}
	if r.Request.Goodwill > 0 && reported.Request.Goodwill > 0 {
		return true
	}

	// A return of everything lists no lines, and is right whatever has come before it.
	entered := unitsByLine(r.Request.Lines)
	return slices.ContainsFunc(reported.Request.Lines, func(l ledger.RefundLine) bool {
		_, isEntered := entered[l.ID]
		return isEntered
	})
}

// IgnoredFee describes the fee of c if c claims a return with another fee, and otherwise returns "".
func (h *History) IgnoredFee(c *ledger.Command) string {
	r := h.Refund(c.ID)
	isClaim := c.Op == ledger.OpRefundOrder && r != nil && r.Claim == c.ID
	if !isClaim || c.Order.Refund.Fee == r.Request.Fee {
		return ""
	}

	currency := h.Funding().Accounted().Price.Currency
	const format = "the fee of %s is ignored, because %s has a fee of %s"
	return fmt.Sprintf(format, money.Text(c.Order.Refund.Fee, currency), ledger.Excerpt(r.ID), money.Text(r.Request.Fee, currency))
}

func unitsByLine(lines []ledger.RefundLine) map[string]int64 {
	units := map[string]int64{}
	for _, l := range lines {
		units[l.ID] += l.Quantity
	}
	return units
}
