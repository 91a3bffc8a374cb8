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
	s.holdCart(s.cartRequest(1, longHold, benefit(s.benefit, budget, 400)))
	s.received[budget] = 400
	cancelled.holdCart(cancelled.cartRequest(1, longHold, benefit(s.benefit, budget, 250)))
	cancelled.payRevision(1)

	s.repairUntilAgreed(
		s.paidLine(400),
		&cofferv1.OrderLine{OrderId: cancelled.id, State: cofferv1.OrderState_ORDER_STATE_CANCELLED, Currency: currency},
	)
	s.expectFunds(budget, 600, 0)
}

// replaceLateCommit holds and pays a cart again after its commit came too late. The case of that commit must close.
func replaceLateCommit(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_CASE},
	})
	s.holdCart(s.cartRequest(1, time.Minute, benefit(s.benefit, budget, 100)))
	s.awaitFunds(budget, 1000, 0)
	s.received[budget] = 100

	// If the rejection is lost, the operator may repair its case before the retry, which then succeeds.
	_, refused := sendOnce(s.agent, (*api).CommitOrder, s.commitOf(1), ledger.LateCommitCase)
	if refused == "" {
		read(s.operator, (*api).GetCase, "LATE_COMMIT/"+s.id+"/"+s.benefit) // fails the seed if no case has opened
		s.expectFunds(budget, 900, 0)
		return
	}

	s.holdCart(s.cartRequest(2, longHold, benefit(s.benefit, budget, 100)))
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

// payCancelledOrder pays a cancelled order, and has its case repaired. The repair is no second payment, so the chargeback
// of the real one returns the benefit.
func payCancelledOrder(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_REJECT},
	})
	s.holdCart(s.cartRequest(1, longHold, benefit(s.benefit, budget, 100)))
	sendOnce(s.agent, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: s.id, Revision: 1})
	s.payRevision(1)

	mustFail(s.agent, (*api).Reclaim, &cofferv1.ReclaimRequest{OrderId: s.id, BenefitKey: s.benefit, OperationId: "by hand"}, ledger.IllegalState)
	s.until("the repair", func() bool {
		for _, c := range s.ownCases() {
			s.operator.repair(c)
		}
		return s.balances(budget).GetAvailableMinor() == 900
	})

	s.returnPayment("back", 1, true)
	s.awaitFunds(budget, 1000, 0)
}

// returnRegisteredPayments registers two payments for one cart, and tells only the order that they go back: first the
// duplicate, and then the other with all goods. No case may stay open, or suggest spending the benefit again.
func returnRegisteredPayments(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	cart := s.cartRequest(1, longHold, benefit(s.benefit, budget, 100))
	cart.Lines = goods(1000)
	s.holdCart(cart)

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

	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "goods", Everything: true})
	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: "money", PaymentId: payments[1-duplicate], PaymentAmountMinor: new(int64(900)),
	})
	s.awaitFunds(budget, 1000, 0)
}
