package simulation

import (
	"fmt"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// paymentOf returns the ID of the payment that the customer makes for a revision.
func (s *solo) paymentOf(revision uint64) string { return fmt.Sprint(s.id, "-p", revision) }

// payRevision reports the success of that payment, and returns the note.
func (s *solo) payRevision(revision uint64) string {
	request := s.commitOf(revision)
	request.Paid = true
	return must(s.agent, (*api).CommitOrder, request).GetNote()
}

// returnPayment reports that all of a revision's payment has gone back.
func (s *solo) returnPayment(refund string, revision uint64, chargeback bool) {
	request := &cofferv1.ReversePaymentRequest{OrderId: s.id, ReversalId: refund, PaymentId: s.paymentOf(revision), Wallets: returnWallets}
	if chargeback {
		request.Wallets = keepWallets
	}
	must(s.agent, (*api).ReversePayment, request)
}

func (s *solo) returnLine(refund, line string) {
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: refund, Lines: []*cofferv1.RefundLine{{LineId: line, Quantity: 1}},
	})
}

func coatAndHat(coat, hat int64) []*cofferv1.PricedLine {
	return []*cofferv1.PricedLine{{LineId: "coat", PriceMinor: &coat}, {LineId: "hat", PriceMinor: &hat}}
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
	s.holdCart(s.cartRequest(1, longHold, gift))
	s.holdCart(s.cartRequest(2, longHold, gift))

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

// chargeBackEdit disputes both payments of an edited order, and loses both disputes, first that about the edit.
func chargeBackEdit(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	for i, amount := range []int64{100, 120} {
		cart := s.cartRequest(uint64(i+1), longHold, benefit("coupon", budget, amount))
		cart.Lines = goods(10 * amount)
		s.holdCart(cart)
		s.payRevision(uint64(i + 1))
	}

	s.returnPayment("edit", 2, true)
	s.awaitFunds(budget, 900, 0)
	s.returnPayment("order", 1, true)
	s.awaitFunds(budget, 1000, 0)

	must(s.agent, (*api).RefundOrder, s.undoRequest("edit"))
	s.expectFunds(budget, 980, 0)
	must(s.agent, (*api).RefundOrder, s.undoRequest("order"))
	s.received[budget] = 120
	s.expectFunds(budget, 880, 0)
}

// editAfterReturn returns the coat and takes a dearer hat. The coat's refund fails before the edit is paid.
func editAfterReturn(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	cart := s.cartRequest(1, longHold, benefit("coupon", budget, 100))
	cart.Lines = coatAndHat(600, 400)
	s.holdCart(cart)
	s.payRevision(1)
	s.returnLine("failed", "coat")

	edit := s.cartRequest(2, longHold, benefit("coupon", budget, 90))
	edit.Lines = []*cofferv1.PricedLine{{LineId: "hat", PriceMinor: new(int64(1200))}}
	s.holdCart(edit)
	s.due[2] = must(s.agent, (*api).RefundOrder, s.undoRequest("failed")).DueMinor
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
		&cofferv1.CartBenefit{BenefitKey: "gift", Wallet: card, AmountMinor: 200, UpTo: true},
		&cofferv1.CartBenefit{BenefitKey: "rest", Budget: budget, AmountMinor: 200, UpTo: true},
	)
	request.Lines = coatAndHat(100, 100)
	s.holdCart(request)
	s.payRevision(1)

	s.returnLine("coat", "coat")
	s.received[card], s.received[budget] = 51, 49
	s.expectFunds(card, 50, 0)
	s.expectFunds(budget, 951, 0)
}

// failRefundOfReplacedCard returns a coat, and buys more under the same benefit keys. Then the coat's refund fails.
func failRefundOfReplacedCard(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	wallet := s.ownWallet(nil)
	s.give(wallet, "value", &cofferv1.GrantRequest{AmountMinor: 500})

	card := &cofferv1.CartBenefit{BenefitKey: "first", Wallet: wallet, AmountMinor: 100, LineIds: []string{"coat"}}
	coupon := benefit("second", budget, 30)
	coupon.LineIds = []string{"coat"}
	cart := s.cartRequest(1, longHold, card, coupon)
	cart.Lines = coatAndHat(130, 400)
	s.holdCart(cart)
	s.payRevision(1)
	s.returnLine("failed", "coat")

	card = &cofferv1.CartBenefit{BenefitKey: "second", Wallet: wallet, AmountMinor: 7}
	edit := s.cartRequest(2, longHold, benefit("first", budget, 5), card)
	edit.Lines = append(goods(50), cart.GetLines()[1])
	s.holdCart(edit)
	s.payRevision(2)

	must(s.agent, (*api).RefundOrder, s.undoRequest("failed"))
	s.received[budget], s.received[wallet] = 35, 107
	s.expectFunds(budget, 965, 0)
	s.expectFunds(wallet, 393, 0)
}
