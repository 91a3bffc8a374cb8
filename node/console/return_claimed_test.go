package console_test

import (
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestShopClaimsWhatSupportHasEntered(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	b.fill(b.open("return?id=lined"), sockUnits, "1", "reason", "torn")
	b.fill(b.open("return?id=lined"), "goodwill", "3.00", "reason", "late")

	// The sock's share of the money is 8.00.
	for _, report := range []*cofferv1.RefundOrderRequest{
		{OrderId: "lined", RefundId: "r-1", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}}},
		{OrderId: "lined", RefundId: "g-1", GoodwillMinor: 300},
	} {
		order, err := s.api.RefundOrder(t.Context(), report)
		if err != nil || !order.GetReplayed() || order.GetOwedMinor() != 1100 {
			t.Errorf("%s is answered with %v, %v; want a repeat that leaves 1100 owed", report.GetRefundId(), order, err)
		}
	}

	b.open(linedPage).has(t, "Owed</dt><dd>11.00", "Return was entered and also reported")
}
