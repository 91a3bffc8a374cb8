package simulation

import (
	"fmt"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// paymentOf returns the ID of the payment that the customer makes for a revision.
func (s *solo) paymentOf(revision uint64) string { return fmt.Sprint(s.id, "-p", revision) }

// payRevision reports the success of that payment, and returns the note.
func (s *solo) payRevision(revision uint64) string {
	request := &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: revision, PaymentId: s.paymentOf(revision), Paid: true}
	return must(s.agent, (*api).CommitOrder, request).GetNote()
}

// returnPayment reports that all of a revision's payment has gone back.
func (s *solo) returnPayment(refund string, revision uint64, chargeback bool) {
	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: refund, PaymentId: s.paymentOf(revision), Everything: true, KeepWallets: chargeback,
	})
}

func (s *solo) returnLine(refund, line string) {
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: refund, Lines: []*cofferv1.RefundLine{{LineId: line, Quantity: 1}},
	})
}

func coatAndHat(coat, hat int64) *cofferv1.Quote {
	return &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{
		{LineId: "coat", Quantity: 1, AmountMinor: coat}, {LineId: "hat", Quantity: 1, AmountMinor: hat},
	}}
}

func (s *solo) awaitCriticalCases(want int) {
	s.until(fmt.Sprint(want, " critical cases"), func() bool {
		n := 0
		for _, c := range s.operator.openCases() {
			if c.GetOrderId() == s.id && c.GetSeverity() == cofferv1.CaseSeverity_CASE_SEVERITY_CRITICAL {
				n++
			}
		}
		return n == want
	})
}

// payCartTwice pays on two open pages. The shop refunds either payment, and again after that refund has failed.
func payCartTwice(s *solo) {
	card := s.ownWallet(nil)
	s.give(card, "value", &cofferv1.GrantRequest{AmountMinor: 500})
	gift := &cofferv1.CartBenefit{BenefitKey: "gift", Wallet: card, AmountMinor: 500}
	must(s.agent, (*api).HoldOrder, s.cartRequest(1, longHold, gift))
	must(s.agent, (*api).HoldOrder, s.cartRequest(2, longHold, gift))

	first := pick[uint64](s.agent, 1, 2)
	s.payRevision(first)
	s.received[card] = 500
	if s.payRevision(3-first) == "" {
		s.abort("the second payment has no note, so the shop ships twice")
	}
	s.awaitCriticalCases(1)

	s.returnPayment("failed", pick[uint64](s.agent, 1, 2), false)
	s.awaitCriticalCases(0)
	must(s.agent, (*api).RefundOrder, s.undoRequest("failed"))
	s.awaitCriticalCases(1)

	s.returnPayment("again", pick[uint64](s.agent, 1, 2), false)
	s.awaitCriticalCases(0)
	s.expectFunds(card, 0, 0)
}

// chargeBackEdit disputes both payments of an edited order, and loses the dispute about the edit.
func chargeBackEdit(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	for i, amount := range []int64{100, 120} {
		must(s.agent, (*api).HoldOrder, s.cartRequest(uint64(i+1), longHold, benefit("coupon", budget, amount)))
		s.payRevision(uint64(i + 1))
	}

	s.returnPayment("edit", 2, true)
	s.awaitFunds(budget, 900, 0)
	s.returnPayment("order", 1, true)
	s.awaitFunds(budget, 1000, 0)

	must(s.agent, (*api).RefundOrder, s.undoRequest("edit"))
	s.received[budget] = 20
	s.expectFunds(budget, 980, 0)
}

// editAfterReturn returns the coat and takes a dearer hat. The coat's refund fails before the edit is paid.
func editAfterReturn(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	coupon := benefit("coupon", budget, 100)
	coupon.Quote = coatAndHat(60, 40)
	must(s.agent, (*api).HoldOrder, s.cartRequest(1, longHold, coupon))
	s.payRevision(1)
	s.returnLine("failed", "coat")

	must(s.agent, (*api).HoldOrder, s.cartRequest(2, longHold, benefit("coupon", budget, 90)))
	must(s.agent, (*api).RefundOrder, s.undoRequest("failed"))
	s.payRevision(2)
	s.expectFunds(budget, 850, 0)

	s.returnLine("hat", "hat")
	s.received[budget] = 60
	s.expectFunds(budget, 940, 0)
}

// shareLines pays two lines of 100 with the last 101 of a gift card and 99 of a budget, and returns one.
func shareLines(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{Buckets: 1})
	card := s.ownWallet(nil)
	s.give(card, "value", &cofferv1.GrantRequest{AmountMinor: 101})

	request := s.cartRequest(1, longHold,
		&cofferv1.CartBenefit{BenefitKey: "gift", Wallet: card, AmountMinor: 200, UpTo: true, Quote: coatAndHat(100, 100)},
		&cofferv1.CartBenefit{BenefitKey: "rest", Budget: budget, AmountMinor: 200, UpTo: true, Quote: coatAndHat(100, 100)},
	)
	request.UpToTotalMinor = 200
	must(s.agent, (*api).HoldOrder, request)
	s.payRevision(1)

	s.returnLine("coat", "coat")
	s.received[card], s.received[budget] = 50, 50
	s.expectFunds(card, 51, 0)
	s.expectFunds(budget, 950, 0)
}

// failRefundOfReplacedCard returns a coat, and buys more under the same benefit keys. Then the coat's refund fails.
func failRefundOfReplacedCard(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	wallet := s.ownWallet(nil)
	s.give(wallet, "value", &cofferv1.GrantRequest{AmountMinor: 500})

	card := &cofferv1.CartBenefit{BenefitKey: "first", Wallet: wallet, AmountMinor: 100, Quote: coatAndHat(100, 0)}
	coupon := benefit("second", budget, 30)
	coupon.Quote = coatAndHat(30, 0)
	must(s.agent, (*api).HoldOrder, s.cartRequest(1, longHold, card, coupon))
	s.payRevision(1)
	s.returnLine("failed", "coat")

	card = &cofferv1.CartBenefit{BenefitKey: "second", Wallet: wallet, AmountMinor: 7}
	must(s.agent, (*api).HoldOrder, s.cartRequest(2, longHold, benefit("first", budget, 5), card))
	s.payRevision(2)

	must(s.agent, (*api).RefundOrder, s.undoRequest("failed"))
	s.received[budget], s.received[wallet] = 35, 107
	s.expectFunds(budget, 965, 0)
	s.expectFunds(wallet, 393, 0)
}
