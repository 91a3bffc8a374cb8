package simulation

import (
	"maps"
	"slices"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// loseWebhooks loses the payment of a cart, and later the refund of its last goods. Order files reveal both,
// a statement repeats the first refund, and the lost calls arrive after their repairs. In the end that last payout fails, and is owed again.
func loseWebhooks(s *solo) {
	budget, wallet := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{}), s.ownWallet(nil)
	s.give(wallet, "value", &cofferv1.GrantRequest{AmountMinor: 500})

	coupon := benefit(s.benefit, budget, 100)
	card := &cofferv1.CartBenefit{BenefitKey: "card", Wallet: wallet, AmountMinor: 500}

	ttl := pick(s.agent, time.Second, longHold)
	cart := s.cartRequest(1, ttl, coupon, card)
	cart.Lines = coatAndHat(600, 400)
	must(s.agent, (*api).HoldOrder, cart)

	// An order that changes during its comparison can be listed with a difference that has no case yet.
	if ttl != longHold {
		s.awaitFunds(budget, 1000, 0)
		s.awaitFunds(wallet, 500, 0)
	}

	line := s.paidLine(100)
	line.PaidMinor, line.RefundedMinor = new(int64(400)), new(int64)
	s.repairUntilAgreed(line)

	payment := s.id + "-p"
	must(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 1, PaymentId: payment, AmountMinor: new(int64(400)), Paid: true})
	s.expectFunds(budget, 900, 0)
	s.expectFunds(wallet, 0, 0)

	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: "re_1", PaymentId: payment, PaymentAmountMinor: new(int64(160)),
		Lines: []*cofferv1.RefundLine{{LineId: "hat", Quantity: 1}},
	})
	s.bookAgreeing(payment, map[string]int64{"ch_1": 400, "re_1": -160})

	line.RefundedMinor, line.FullyRefunded = line.PaidMinor, true
	s.repairUntilAgreed(line)
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "all", Everything: true})
	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "re_2", PaymentId: payment, PaymentAmountMinor: new(int64(240))})
	s.expectFunds(budget, 1000, 0)
	s.expectFunds(wallet, 500, 0)

	approved(s.agent, (*api).RefundOrder, s.undoRequest("re_2"))
	s.awaitOwed(240)
	s.expectFunds(wallet, 500, 0)
	s.awaitCriticalCases(0)
}

// bookAgreeing imports a payment's rows, by reference, and requires that none of them is news to its order.
func (s *solo) bookAgreeing(payment string, amounts map[string]int64) {
	request := &cofferv1.BookStatementRequest{Channel: s.topic}
	for _, reference := range slices.Sorted(maps.Keys(amounts)) {
		amount := amounts[reference]
		request.Bookings = append(request.Bookings, &cofferv1.StatementBooking{
			PaymentId: payment, ChannelReference: reference, AmountMinor: max(amount, -amount), Returned: amount < 0,
			Currency: currency, Date: s.now().Format(time.DateOnly),
		})
	}

	for _, result := range must(s.operator, (*api).BookStatement, request) {
		if result.GetStanding() != cofferv1.PaymentStanding_PAYMENT_STANDING_AGREES {
			s.abort("a booking has the result %v, want that it agrees", result)
		}
	}
}
