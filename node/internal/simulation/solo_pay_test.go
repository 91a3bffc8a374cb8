package simulation

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// payByInstalments commits two benefits in parts. The first ends above its hold, and the second after its release.
func payByInstalments(s *solo) {
	const funds, tolerance = 5000, 50
	budget := s.ownBudget("budget", funds, &cofferv1.CreateBudgetRequest{
		Policy: &cofferv1.BudgetPolicy{OverCommit: &cofferv1.OverCommit{AmountMinor: tolerance}},
	})
	start := func(benefit string) {
		s.benefit = benefit
		must(s.agent, (*api).Reserve, s.reserveRequest(budget, 1000))
		deposit := s.commitRequest("deposit", 300)
		deposit.Partial = true
		must(s.agent, (*api).Commit, deposit)
		s.received[budget] += 300
		s.expectFunds(budget, funds-s.received[budget]-700, 700)
	}
	start("tipped")
	second := s.reserveRequest(budget, 1000)
	second.Attempt = 2
	mustFail(s.agent, (*api).Reserve, second, ledger.AttemptHoldsMoney)
	mustFail(s.agent, (*api).Commit, s.commitRequest("too much", 700+tolerance+1), ledger.OverCommitRefused)
	rest := 700 + s.between(1, tolerance)
	must(s.agent, (*api).Commit, s.commitRequest("rest", rest))
	s.received[budget] += rest

	start("released")
	must(s.agent, (*api).Release, &cofferv1.ReleaseRequest{OrderId: s.id, BenefitKey: s.benefit})
	reclaim := func(payment string, amount int64) *cofferv1.ReclaimRequest {
		return &cofferv1.ReclaimRequest{OrderId: s.id, BenefitKey: s.benefit, OperationId: payment, AmountMinor: partOrAll(amount)}
	}
	approved(s.agent, (*api).Reclaim, reclaim("late", 200))
	s.received[budget] += 200
	mustFail(s.agent, (*api).Reclaim, reclaim("too much", 501), ledger.OverCommitRefused)

	s.cancelBeforeReserve(budget)
	s.expectFunds(budget, funds-s.received[budget], 0)
}

// cancelBeforeReserve lets a release and a resolve overtake the reserves that they end. Neither names a budget, so the
// archive may take what they leave behind.
func (s *solo) cancelBeforeReserve(budget string) {
	s.benefit = "cancelled"
	send(s.agent, (*api).Release, &cofferv1.ReleaseRequest{OrderId: s.id, BenefitKey: s.benefit}, ledger.Gone)
	mustFail(s.agent, (*api).Reserve, s.reserveRequest(budget, 100), ledger.CancelledBeforeReserve, ledger.Gone)
	s.benefit = "voided"
	send(s.agent, (*api).Resolve, &cofferv1.ResolveRequest{OrderId: s.id, BenefitKey: s.benefit, Operation: cofferv1.Operation_OPERATION_RESERVE}, ledger.Gone)
	mustFail(s.agent, (*api).Reserve, s.reserveRequest(budget, 100), ledger.Voided, ledger.Gone)
}
