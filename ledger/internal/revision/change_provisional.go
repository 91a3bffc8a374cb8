package revision

import (
	"cmp"
	"maps"

	"github.com/coffer-ledger/coffer/ledger"
)

// Support enters the return of a mug for 18, and the shop then reports that mug under its own ID. As two returns, they would
// owe 36. So the first is provisional, and the second claims it.

// HasID reports whether id names r.
func (r *Refund) HasID(id string) bool { return r.ID == id || r.Claim == id && id != "" }

// shopID returns the ID under which the shop and its payment provider know r.
func (r *Refund) shopID() string { return cmp.Or(r.Claim, r.ID) }

// Claimable returns the provisional return or goodwill that a new call reports again, or nil.
func (h *History) Claimable(request *ledger.RefundRequest, benefits Benefits) *Refund {
	isUnclaimed := func(r *Refund) bool { return r.Request.Provisional && r.Claim == "" && r.isReturnInEffect() }
	if request.Provisional || !h.Refunds.has(isUnclaimed) {
		return nil
	}

	if !request.Everything {
		return h.Refunds.find(func(r *Refund) bool { return isUnclaimed(r) && r.IsReportedBy(request) })
	}

	// Of four mugs, support has entered one. The shop's return of everything is then about the other three.
	lines := h.Standing(benefits).Lines()
	if lines == nil || len(lines.listed().All()) > 0 {
		return nil
	}

	last := h.Refunds.Last(func(r *Refund) bool { return r.isReturnInEffect() && r.Request.Goodwill == 0 })
	if last == nil || !isUnclaimed(last) || !last.IsReportedBy(request) {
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

func unitsByLine(lines []ledger.RefundLine) map[string]int64 {
	units := map[string]int64{}
	for _, l := range lines {
		units[l.ID] += l.Quantity
	}
	return units
}
