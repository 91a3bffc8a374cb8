package simulation

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// keepPlainOrder pays one cart with a discount, and another after dropping it. The second gets goodwill, and then its
// customer is erased.
func keepPlainOrder(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	due := map[string]*int64{}
	hold := func(id string, revision uint64, benefits ...*cofferv1.CartBenefit) {
		cart := s.cartRequest(revision, longHold, benefits...)
		cart.OrderId, cart.Lines = id, []*cofferv1.PricedLine{{LineId: "coat", PriceMinor: new(int64(600))}}
		cart.Attributes = map[string]string{"customer": id}
		due[id] = must(s.agent, (*api).HoldOrder, cart).DueMinor
	}
	pay := func(id string, revision uint64) {
		must(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: id, Revision: revision, PaymentId: id + "-p", AmountMinor: due[id], Paid: true})
	}

	hold(s.id, 1, benefit(s.benefit, budget, 100))
	pay(s.id, 1)
	s.received[budget] = 100

	plain := s.id + "-plain"
	hold(plain, 1, benefit(s.benefit, budget, 100))
	hold(plain, 2)
	pay(plain, 2)
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: plain, RefundId: "sorry", GoodwillMinor: 40, Reason: "late"})

	listed := func() []*cofferv1.PaidOrder {
		return read(s.operator, (*api).ListOrders, &cofferv1.ListOrdersRequest{Customer: plain}).GetOrders()
	}
	if orders := listed(); len(orders) != 1 || orders[0].GetOwedMinor() != 40 {
		s.abort("the customer's orders are %v, want one that owes 40", orders)
	}
	s.expectReason(plain, "late")

	payout := &cofferv1.RefundOrderRequest{OrderId: plain, RefundId: "re_1", PaymentId: plain + "-p", PaymentAmountMinor: new(int64(40))}
	approved(s.agent, (*api).RefundOrder, payout)

	must(s.operator, (*api).EraseCustomer, &cofferv1.EraseCustomerRequest{ErasureId: "ticket-2", Customer: plain, ThisRegion: true})
	s.until("the erasure", func() bool { return read(s.operator, (*api).GetErasure, "ticket-2").GetEndTime() != nil })
	s.expectReason(plain, "erased")
	if orders := listed(); len(orders) > 0 {
		s.abort("the erased customer has the orders %v", orders)
	}

	s.until("one sale of 600", func() bool {
		sales := read(s.operator, (*api).GetSales, &cofferv1.GetSalesRequest{Budget: budget}).GetLifetime()
		return len(sales) == 1 && sales[0].GetSalesMinor() == 600
	})
	s.until("that sale among the recent ones of some campaigns", func() bool {
		res := read(s.operator, (*api).GetSales, &cofferv1.GetSalesRequest{Budgets: []string{budget}, OmitLifetime: true})
		return len(res.GetLifetime()) == 0 && len(res.GetTotals()) == 1 && res.GetTotals()[0].GetSalesMinor() == 600
	})
}

// expectReason checks the reason of an order's first refund.
func (s *solo) expectReason(id, want string) {
	explain := func(c *api, ctx context.Context, id string) (*cofferv1.ExplainOrderResponse, error) {
		return c.ExplainOrder(ctx, id, "")
	}
	if got := read(s.operator, explain, id).GetHistory()[1].GetReason(); got != want {
		s.abort("the reason is %q, want %q", got, want)
	}
}
