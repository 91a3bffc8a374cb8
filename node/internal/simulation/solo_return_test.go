package simulation

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// payOutReturn returns the hat of a cart with priced lines for a fee, after goodwill for it. Its payout fails, and the 150
// that are owed again go into store credit, an exchange and a second payout. That exchange also replaces the coat.
func payOutReturn(s *solo) {
	budget, wallet := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{}), s.ownWallet(nil)
	s.give(wallet, "value", &cofferv1.GrantRequest{AmountMinor: 500, PriceMinor: new(int64(401))})

	cart := s.cartRequest(1, longHold, benefit(s.benefit, budget, 100), &cofferv1.CartBenefit{BenefitKey: "card", Wallet: wallet, AmountMinor: 500})
	cart.Lines = []*cofferv1.PricedLine{{LineId: "coat", PriceMinor: new(int64(600))}, {LineId: "hat", PriceMinor: new(int64(400))}}
	must(s.agent, (*api).HoldOrder, cart)
	s.received[budget], s.received[wallet] = 60, 300

	payment := s.id + "-p"
	must(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 1, PaymentId: payment, AmountMinor: new(int64(400)), Paid: true})

	refund := func(request *cofferv1.RefundOrderRequest, owed int64) {
		request.OrderId = s.id
		approved(s.agent, (*api).RefundOrder, request)
		s.expectOwed(owed)
	}
	refund(&cofferv1.RefundOrderRequest{RefundId: "stain", GoodwillMinor: 40, GoodwillLineId: "hat"}, 40)
	refund(&cofferv1.RefundOrderRequest{RefundId: "hat", Lines: []*cofferv1.RefundLine{{LineId: "hat", Quantity: 1}}, FeeMinor: 10}, 150)
	refund(&cofferv1.RefundOrderRequest{RefundId: "re_1", PaymentId: payment, PaymentAmountMinor: new(int64(150))}, 0)
	refund(&cofferv1.RefundOrderRequest{RefundId: "re_1", Undo: true}, 150)
	s.expectFunds(budget, 940, 0)
	s.expectFunds(wallet, 200, 0)

	s.give(wallet, "credit", &cofferv1.GrantRequest{AmountMinor: 70, OrderId: s.id})
	s.expectOwed(80)
	s.expectFunds(wallet, 270, 0)

	exchange := s.cartRequest(2, longHold)
	jacket := &cofferv1.PricedLine{LineId: "jacket", PriceMinor: new(int64(600)), Replaces: []string{"coat"}}
	exchange.Lines = []*cofferv1.PricedLine{jacket, {LineId: "cap", PriceMinor: new(int64(50))}}
	must(s.agent, (*api).HoldOrder, exchange)
	must(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 2, AmountMinor: new(int64)})
	s.expectOwed(30)

	// Two colleagues have seen that 30 are owed. Only the first one's payout counts, however often it arrives.
	enteredPayout := func(id string) *cofferv1.RefundOrderRequest {
		owed := new(int64(30))
		return &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: id, PaymentId: payment, PaymentAmountMinor: owed, ExpectedOwedMinor: owed}
	}
	refund(enteredPayout("re_2"), 0)
	mustFail(s.agent, (*api).RefundOrder, enteredPayout("re_3"), ledger.IllegalState)
	refund(enteredPayout("re_2"), 0)

	s.bookAgreeing(payment, map[string]int64{"ch_1": 400, "re_2": -30})
	s.awaitCriticalCases(0)
}

// expectOwed checks what the order owes, by itself and in the list of debts.
func (s *solo) expectOwed(want int64) {
	if got := read(s.agent, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: s.id}).GetOrder().GetOwedMinor(); got != want {
		s.abort("the order owes %d, want %d", got, want)
	}

	if listed := s.listedDebt(); listed != want {
		s.abort("the list has a debt of %d, want %d", listed, want)
	}
}

func (s *solo) listedDebt() (listed int64) {
	for _, o := range read(s.operator, (*api).ListOwingOrders, &cofferv1.ListOwingOrdersRequest{}).GetOrders() {
		if o.GetOrderId() == s.id {
			listed += o.GetOwedMinor()
		}
	}
	return listed
}
