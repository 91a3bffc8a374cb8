package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// afterGoodwill returns the listed units, with the money shares that goodwill has left them. Unless some goodwill names
// its line, all lines bear it alike, which is left to [basket.Table.ScalePrice].
func (l Lines) afterGoodwill() *basket.Table {
	h := l.standing.history
	namesLine := func(r *Refund) bool { return r.Request.GoodwillLine != "" }
	if !h.Refunds.has(namesLine) || h.refundedAsWhole(l.revision) {
		return l.listed()
	}
	return l.replayGoodwill()
}

// replayGoodwill applies the goodwill and the returns that stand to the revision's units.
func (l Lines) replayGoodwill() *basket.Table {
	h := l.standing.history

	// The sequence matters. Two units have 36 of money. After goodwill of 10, each returns 13. If one has come back
	// before the goodwill, the other returns 8.
	listed := l.beforeReturns()
	t := listed.Clone()
	for i := range h.Refunds {
		r := &h.Refunds[i]
		if !r.isReturnInEffect() || slices.Contains(l.revision.Basket.Returned, i) {
			continue
		}

		goods := r.Return.asListedBy(l.revision)
		switch {
		case r.Request.Goodwill > 0:
			t.LowerMoney(r.Request.GoodwillLine, r.Request.Goodwill)
		case r.Return.Revision == l.revision.Number:
			t.RemoveLike(goods, listed)
		default: // the goods are stated after goodwill already
			t.Remove(goods)
		}
		listed.Remove(goods)
	}
	return t
}

// goodwillKept returns the goodwill that stays on the remaining lines when other goodwill is undone. a has got 5, and b has
// got 10 and come back. If the 10 are undone, they are owed for b, and a still costs 55.
func (l Lines) goodwillKept() int64 {
	refunds := l.standing.history.Refunds
	isUndoneGoodwill := func(r *Refund) bool { return r.Request.Goodwill > 0 && r.Undone }

	// Units whose return is undone bear none of the goodwill that was given meanwhile, which a replay cannot know.
	if !refunds.has(isUndoneGoodwill) || refunds.has(isUndoneReturn) {
		return 0
	}
	return l.listed().Price() - l.afterGoodwill().Price()
}

func isUndoneReturn(r *Refund) bool { return r.Return != nil && r.Undone && r.Request.Goodwill == 0 }

// pricedIn returns how much of the stored PricedIn still has a cause. b has come back for 30 after goodwill of 10, so the
// 10 stay owed when they are undone. Once the return is undone too, b costs 40 again, and nothing is owed.
func (l Lines) pricedIn(stored int64) int64 {
	refunds := l.standing.history.Refunds
	if stored == 0 || !refunds.has(isUndoneReturn) {
		return stored
	}

	// The limit is what the lines have lost, less what the customer has got for that.
	limit := l.beforeReturns().Price() - l.replayGoodwill().Price()
	for i := range refunds {
		switch r := &refunds[i]; {
		case r.isReturnInEffect() && !slices.Contains(l.revision.Basket.Returned, i):
			limit -= r.Return.Price() + r.Request.Goodwill
		case r.Return != nil && r.Undone && r.Return.Revision != l.revision.Number: // an edit may list the lowered prices
			limit += r.Request.Goodwill
		}
	}
	return min(stored, max(0, limit))
}

// checkGoodwill rejects goodwill above the money share of its line, or else of all lines of t.
func (l Lines) checkGoodwill(request *ledger.RefundRequest, t *basket.Table) *ledger.Rejection {
	limit, message := t.Share(basket.MoneyColumn), "exceeds the money shares of the remaining lines"
	if id := request.GoodwillLine; id != "" {
		if t.Line(id) == nil {
			return lineNotFound("goodwill_line_id", id, "is not a paid line that the customer still has")
		}
		limit, message = t.Line(id).Shares[basket.MoneyColumn], "exceeds the money share of line "+ledger.Excerpt(id)
	}

	if request.Goodwill > limit {
		return l.tooHigh(ledger.RefundExceedsPaid, "goodwill_minor", request.Goodwill, limit, message)
	}
	return nil
}
