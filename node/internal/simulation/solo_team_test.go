package simulation

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// capMembers gives more members a cap than a limit's definition holds. One of them settles late, beyond the cap, and
// then has a settlement rejected whose hold ends afterwards.
func capMembers(s *solo) {
	const day = 24 * time.Hour
	limit, wallet := s.topic, s.ownWallet(&cofferv1.WalletPolicy{OverCommit: &cofferv1.OverCommit{}})
	must(s.operator, (*api).CreateLimit, &cofferv1.Limit{
		Limit: limit, Currency: currency, By: []string{"member"}, Max: new(int64(10)), AlertPercents: []uint32{80}, AlertOnSpend: new(false),
		Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY, PerCount: 300, AnchorTime: timestamppb.New(s.now().Add(-day)),
	})
	must(s.operator, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
		Budget: wallet, IdempotencyKey: s.key("limits"), Limits: &cofferv1.BudgetLimits{Names: []string{limit}},
	})
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: 1000})

	member := func(n int) map[string]string { return map[string]string{"member": fmt.Sprint("m", n)} }
	caps := &cofferv1.UpdateLimitRequest{Limit: limit}
	for n := range ledger.MaxExceptions + 1 {
		caps.Exceptions = append(caps.Exceptions, &cofferv1.LimitException{
			Attributes: member(n), Max: new(int64(100)), EndTime: timestamppb.New(s.now().Add(200 * day)),
		})
	}
	must(s.operator, (*api).UpdateLimit, caps)

	hold := func(j *solo, n int, amount int64) *cofferv1.HoldRequest {
		return &cofferv1.HoldRequest{
			JobId: j.id, Wallet: wallet, AmountMinor: amount, Currency: currency, Ttl: durationpb.New(longHold), Attributes: member(n),
		}
	}
	late, full, dear := s.another("late"), s.another("full"), s.another("dear")
	must(s.agent, (*api).Hold, hold(late, 0, 80))
	must(s.agent, (*api).ReleaseHold, &cofferv1.ReleaseHoldRequest{JobId: late.id})
	must(s.agent, (*api).Hold, hold(full, 0, 100))
	must(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: full.id, AmountMinor: new(int64(100))})
	must(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: late.id, AmountMinor: new(int64(5))})
	mustFail(s.agent, (*api).Hold, hold(s, 0, 1), ledger.LimitReachedCode)

	must(s.operator, (*api).UpdateLimit, &cofferv1.UpdateLimitRequest{Limit: limit, AlertOnSpend: new(true)})
	must(s.agent, (*api).Hold, hold(dear, ledger.MaxExceptions, 50))
	mustFail(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: dear.id, AmountMinor: new(int64(70))}, ledger.OverCommitRefused)
	must(s.agent, (*api).ReleaseHold, &cofferv1.ReleaseHoldRequest{JobId: dear.id})
	approved(s.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: dear.id})

	late.received[wallet], full.received[wallet], dear.received[wallet] = 5, 100, 70
	s.expectCredits(wallet, 825, nil)

	usage := read(s.agent, (*api).GetLimitUsage, &cofferv1.GetLimitUsageRequest{Limit: limit, Attributes: member(0)})
	if left := usage.GetUsage().GetLeft(); left != -5 {
		s.abort("the member has %d left, want -5", left)
	}
}
