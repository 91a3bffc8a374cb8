package console_test

import (
	"testing"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestEndNowStopsNewOrdersOnly(t *testing.T) {
	d := newDesk(t)
	d.addCampaign("A", "")
	cart := func(order string) *cofferv1.HoldCartRequest {
		return &cofferv1.HoldCartRequest{
			OrderId: order, Currency: "BRL", Lines: []*cofferv1.CartLine{{LineId: "l", PriceMinor: new(int64(10_000))}},
			Discounts: []*cofferv1.CartDiscount{{Campaign: "A", AmountMinor: 1000}},
		}
	}
	d.must(d.api.HoldCart(t.Context(), cart("before")))
	d.Clock.Advance(time.Minute)

	// The second form is a colleague's, who finds the work done.
	first, second := d.b.follow(d.b.open("budget?id=A"), "End now…"), d.b.open("end?id=A")
	d.b.fill(first, "reason", "sold enough").has(t, "The campaign has ended.", ">ended<")
	ended := d.Clock.Now()

	d.Clock.Advance(time.Minute)
	d.b.fill(second, "reason", "the sale is over").omits(t, "End now…")

	res, err := d.api.GetBudget(t.Context(), "A")
	d.must(nil, err)
	if got := res.GetBudget().GetEndTime().AsTime(); !got.Equal(ended) {
		t.Errorf("the campaign ends at %v, want %v", got, ended)
	}

	d.must(d.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: "before", Revision: 1, PaymentId: "p", Paid: true, AmountMinor: new(int64(9000))}))
	if held, err := d.api.HoldCart(t.Context(), cart("after")); err == nil && held.GetDueMinor() != 10000 {
		t.Errorf("a later cart has %d due, want no discount", held.GetDueMinor())
	}
}
