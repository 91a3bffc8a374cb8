package simulation

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// mendFromOrderFile forgets to commit a paid order and to refund a cancelled one. The shop's order file reveals both.
func mendFromOrderFile(s *solo) {
	budget, cancelled := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{}), s.another("cancelled")
	must(s.agent, (*api).Reserve, s.reserveRequest(budget, 400))
	s.received[budget] = 400
	must(s.agent, (*api).Reserve, cancelled.reserveRequest(budget, 250))
	must(s.agent, (*api).Commit, cancelled.commitRequest("", 0))

	s.repairUntilAgreed(
		s.paidLine(400),
		&cofferv1.OrderLine{OrderId: cancelled.id, State: cofferv1.OrderState_ORDER_STATE_CANCELLED, Currency: currency},
	)
	s.expectFunds(budget, 600, 0)
}

// mendParts has two orders that used less than they held. One has committed all of it. The payment of the other is
// reported only after an order file has repaired both. A corrected file then undoes the first repair.
func mendParts(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM},
	})
	must(s.agent, (*api).Reserve, s.reserveRequest(budget, 500))
	s.received[budget] = 200

	excessive := s.another("excessive")
	must(s.agent, (*api).Reserve, excessive.reserveRequest(budget, 250))
	must(s.agent, (*api).Commit, excessive.commitRequest("", 0))
	excessive.received[budget] = 150

	s.repairUntilAgreed(s.paidLine(200), excessive.paidLine(150))
	s.expectFunds(budget, 650, 0)

	s.tellFact(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "late", &cofferv1.FactLine{BenefitKey: s.benefit, AmountMinor: new(int64(200))})
	s.expectFunds(budget, 650, 0)

	// The file was wrong about the excess.
	excessive.received[budget] = 250
	s.repairUntilAgreed(excessive.paidLine(250))
	s.expectFunds(budget, 550, 0)
}

// mendExchange pays with a coupon and a gift card, and exchanges a coat. The order file omits the card, and has less of
// the coupon, first without the coat's share and then with it.
func mendExchange(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	wallet := s.ownWallet(nil)
	s.give(wallet, "value", &cofferv1.GrantRequest{AmountMinor: 500})

	coupon := benefit(s.benefit, budget, 100)
	coupon.Quote = coatAndHat(60, 40)
	card := &cofferv1.CartBenefit{BenefitKey: "card", Wallet: wallet, AmountMinor: 200, Quote: coatAndHat(0, 200)}
	must(s.agent, (*api).HoldOrder, s.cartRequest(1, longHold, coupon, card))
	s.payRevision(1)
	s.returnLine("coat", "coat")

	must(s.agent, (*api).HoldOrder, s.cartRequest(2, longHold, benefit(s.benefit, budget, 90), card))
	s.payRevision(2)
	s.received[budget], s.received[wallet] = 80, 200

	for _, stated := range []int64{80, 140} {
		s.repairUntilAgreed(s.paidLine(stated))
		s.expectFunds(budget, 920, 0)
		s.expectFunds(wallet, 300, 0)
	}
}

// mendFailedRefunds reports the benefit of two registered refunds by facts. Both fail, and the shop repeats the second.
func mendFailedRefunds(s *solo) {
	budget, payment := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{}), s.id+"-p"
	must(s.agent, (*api).Reserve, s.reserveRequest(budget, 600))
	must(s.agent, (*api).StartPayment, &cofferv1.StartPaymentRequest{PaymentId: payment, OrderId: s.id, AmountMinor: 9000, Currency: currency, Channel: "bank"})
	must(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: payment, Result: succeeded})

	// A duplicate of a success could arrive after the failure, and contradict it.
	refund := func(id string, amount int64) {
		must(s.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: payment, RefundId: id, AmountMinor: partOrAll(amount)})
		sendOnce(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: payment, RefundId: id, Result: succeeded})
	}

	refunds := []string{"dropped", "repeated"}
	for _, id := range refunds {
		refund(id, 1500)
		s.tellFact(cofferv1.FactKind_FACT_KIND_REFUND_SUCCEEDED, id, &cofferv1.FactLine{BenefitKey: s.benefit, AmountMinor: new(int64(100))})
	}
	s.awaitFunds(budget, 600, 0)

	for _, id := range refunds {
		must(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: payment, RefundId: id, Result: failed})
	}
	refund("again", 1500)
	s.received[budget] = 500

	s.repairUntilAgreed(s.paidLine(600))
	s.expectFunds(budget, 500, 0)
}

// replaceLateCommit holds and pays a cart again after its commit came too late. The case of that commit must close.
func replaceLateCommit(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_CASE},
	})
	must(s.agent, (*api).HoldOrder, s.cartRequest(1, time.Minute, benefit(s.benefit, budget, 100)))
	s.awaitFunds(budget, 1000, 0)
	s.received[budget] = 100

	// If the rejection is lost, the operator may repair its case before the retry, which then succeeds.
	_, refused := sendOnce(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: 1}, ledger.LateCommitCase)
	if refused == "" {
		read(s.operator, (*api).GetCase, "LATE_COMMIT/"+s.id+"/"+s.benefit) // fails the seed if no case has opened
		s.expectFunds(budget, 900, 0)
		return
	}

	must(s.agent, (*api).HoldOrder, s.cartRequest(2, longHold, benefit(s.benefit, budget, 100)))
	s.payRevision(2)

	s.repairUntilAgreed(s.paidLine(100))
	if slices.ContainsFunc(s.operator.openCases(), func(c *cofferv1.Case) bool { return c.GetOrderId() == s.id }) {
		s.abort("a case is still open")
	}
	s.expectFunds(budget, 900, 0)
}

// payLateInParts pays for a part of an expired hold in two commits, each of which opens or reopens the budget's case.
func payLateInParts(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_CASE},
	})
	reserve := s.reserveRequest(budget, 500)
	reserve.Ttl = durationpb.New(time.Minute)
	must(s.agent, (*api).Reserve, reserve)
	s.awaitFunds(budget, 1000, 0)

	// A retry can arrive after the operator's repair.
	for payment, amount := range []int64{150, 50} {
		commit := s.commitRequest(fmt.Sprint("p", payment), amount)
		commit.Partial = true
		send(s.agent, (*api).Commit, commit, ledger.LateCommitCase)
	}
	s.received[budget] = 200

	s.until("the repairs", func() bool {
		s.operator.repair(&cofferv1.Case{CaseId: "LATE_COMMIT/" + s.id + "/" + s.benefit, OrderId: s.topic})
		return s.balances(budget).GetAvailableMinor() == 800
	})

	s.tellFact(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "p0", &cofferv1.FactLine{BenefitKey: s.benefit, AmountMinor: new(int64(150))})
	s.expectFunds(budget, 800, 0)
}

// paidLine returns the line of an order file that says how much of its benefit the order has used.
func (s *solo) paidLine(amount int64) *cofferv1.OrderLine {
	return &cofferv1.OrderLine{
		OrderId: s.id, State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: currency,
		Benefits: []*cofferv1.OrderBenefit{{BenefitKey: s.benefit, AmountMinor: amount}},
	}
}

// repairUntilAgreed sends every repair that an order file leads to.
func (s *solo) repairUntilAgreed(lines ...*cofferv1.OrderLine) {
	file := &cofferv1.ReconcileRequest{Grace: durationpb.New(time.Second), Orders: lines}
	s.until("the ledger to agree with the order file", func() bool {
		res := must(s.operator, (*api).Reconcile, file)
		for _, d := range res.GetDifferences() {
			s.operator.repair(&cofferv1.Case{CaseId: d.GetCaseId(), OrderId: s.topic})
		}
		return res.GetMoving() == 0 && len(res.GetDifferences()) == 0
	})
}

// reclaimByHand pays a cancelled order, and reclaims its benefit under an ID of its own. That is no second payment, so
// the chargeback of the real one returns the benefit.
func reclaimByHand(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_REJECT},
	})
	must(s.agent, (*api).HoldOrder, s.cartRequest(1, longHold, benefit(s.benefit, budget, 100)))
	sendOnce(s.agent, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: s.id, Revision: 1})
	s.payRevision(1)

	// The operator may have repaired the payment's case first.
	reclaim := &cofferv1.ReclaimRequest{OrderId: s.id, BenefitKey: s.benefit, OperationId: "by hand"}
	s.until("the reclaim", func() bool {
		_, refused := sendOnce(s.agent, (*api).Reclaim, reclaim, ledger.ApprovalRequired, ledger.IllegalState)
		return refused != ledger.ApprovalRequired
	})
	s.awaitFunds(budget, 900, 0)

	s.returnPayment("back", 1, true)
	s.awaitFunds(budget, 1000, 0)
}

// returnRegisteredPayments registers two payments for one cart, and tells only the order that they go back: first the
// duplicate, and then the other with all goods. No case may stay open, or suggest spending the benefit again.
func returnRegisteredPayments(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	cart := s.cartRequest(1, longHold, benefit(s.benefit, budget, 100))
	cart.TotalMinor = new(int64(1000))
	must(s.agent, (*api).HoldOrder, cart)

	payments := []string{s.id + "-first", s.id + "-second"}
	superseded := ""
	for _, id := range payments {
		must(s.agent, (*api).StartPayment, &cofferv1.StartPaymentRequest{
			PaymentId: id, OrderId: s.id, Revision: 1, AmountMinor: 900, Currency: currency, Channel: "bank", Supersedes: superseded,
		})
		superseded = id
	}
	for _, id := range payments {
		must(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: id, Result: succeeded})
	}
	s.awaitCriticalCases(2)

	duplicate := s.rng.IntN(2)
	must(s.agent, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{
		OrderId: s.id, ReversalId: "duplicate", PaymentId: payments[duplicate], Wallets: returnWallets,
	})
	s.awaitCriticalCases(0)
	s.expectFunds(budget, 900, 0)

	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: "goods", PaymentId: payments[1-duplicate], Everything: true,
	})
	s.awaitFunds(budget, 1000, 0)
}
