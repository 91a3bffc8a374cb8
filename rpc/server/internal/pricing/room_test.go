package pricing

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// crowdedSale has sales for all goods, of which P0 gives most.
func crowdedSale(lineCount, campaigns int) (s sale) {
	for i := range lineCount {
		s.lines = append(s.lines, goods(fmt.Sprint("line-", i), 100_000))
	}
	for i := range campaigns {
		s.promotions = append(s.promotions, promo{fmt.Sprint("P", i), &terms{AmountMinor: int64(5000 - i), Combines: true, Automatic: true}})
	}
	return s
}

// validate returns what the ledger thinks of the size of a hold.
func validate(t *testing.T, p *Priced) *ledger.Rejection {
	hold, r := convert.HoldOrderOf("t", p.Hold)
	if r != nil {
		t.Fatalf("the hold is not converted: %v", r)
	}
	return hold.Order.CheckSize(len(hold.Order.Benefits))
}

func TestCartKeepsAsManySalesAsItsOrderTakes(t *testing.T) {
	for lineCount, kept := range map[int]int{1: 16, 100: 15, 200: 7} {
		c := crowdedSale(lineCount, 25).cart(t)
		p := c.Price()

		expect(t, fmt.Sprint("the discounts on ", lineCount, " lines"), len(p.applied), kept)
		expect(t, "the size's rejection", validate(t, p), (*ledger.Rejection)(nil))
		expect(t, "the refusals", len(p.Refused()), 25-kept)
		expect(t, "the smallest discount that is kept", heldOf(p, fmt.Sprint("discount:P", kept-1)), 5001-kept)

		if kept < ledger.MaxCartBenefits {
			p.Hold.Benefits = append(p.Hold.Benefits, p.Hold.GetBenefits()[0])
			expect(t, "whether one more is too large", validate(t, p) != nil, true)
		}
	}
}

func TestSaleThatCannotPayGivesItsRoomBack(t *testing.T) {
	c := crowdedSale(1, 17).cart(t)
	expect(t, "the refusals at first", refused(c.Price()), "TOO_MANY_DISCOUNTS")

	c.Price().Reject(rejectionOf(ledger.InsufficientBudget, "discount:P3"))
	expect(t, "the 17th discount", heldOf(c.Price(), "discount:P16"), 4984)
	expect(t, "the refusals", refused(c.Price()), "UNAVAILABLE")
}

func TestShortageNamesNoShopper(t *testing.T) {
	own := ledger.LimitReached{Limit: "once", Subject: []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: "ann"}}, Max: 1}
	total := ledger.LimitReached{Limit: "total", Max: 100}

	r := rejectionOf(ledger.LimitReachedCode, "discount:P0")
	r.Refusals[0].Rejection.Limits = []ledger.LimitReached{own, total}

	campaign, shortage := crowdedSale(1, 1).cart(t).Price().SoldOut(r)
	expect(t, "the campaign", campaign, "P0")
	expect(t, "the ceiling", shortage.Ceiling, 1)
	expect(t, "the limits", shortage.Cause.Limits, []ledger.LimitReached{total})
}
