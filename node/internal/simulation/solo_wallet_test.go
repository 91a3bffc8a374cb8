package simulation

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (s *solo) chargeRequest(wallet, kind string, price int64) *cofferv1.ChargeRequest {
	return &cofferv1.ChargeRequest{JobId: s.id, Wallet: wallet, AmountMinor: new(price), Currency: currency, Attributes: map[string]string{"kind": kind}}
}

// spendByKind follows credits through charges, refunds, a withdrawal and a debt, in a wallet where one grant pays only
// for one kind of work.
func spendByKind(s *solo) {
	wallet := s.ownWallet(&cofferv1.WalletPolicy{DebtCapMinor: new(int64(1000))})
	s.give(wallet, "general", &cofferv1.GrantRequest{AmountMinor: 100, PriceMinor: new(int64(67))})
	s.give(wallet, "gpu", &cofferv1.GrantRequest{AmountMinor: 300, Kinds: []string{"gpu"}})
	s.give(wallet, "promo", &cofferv1.GrantRequest{AmountMinor: 200, Priority: 1})
	mustFail(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 301), ledger.InsufficientBudget)

	cpu, gpu := s.another("cpu"), s.another("gpu")
	must(s.agent, (*api).Charge, cpu.chargeRequest(wallet, "cpu", 250))
	again := cpu.chargeRequest(wallet, "cpu", 1)
	again.Attempt = 2
	mustFail(s.agent, (*api).Charge, again, ledger.JobCharged)
	must(s.agent, (*api).Charge, gpu.chargeRequest(wallet, "gpu", 320))
	s.expectCredits(wallet, 30, nil)

	must(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: gpu.id, RefundId: "goodwill", AmountMinor: 100})
	mustFail(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: gpu.id, RefundId: "too much", AmountMinor: 221}, ledger.RefundExceedsCommit)
	must(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: cpu.id})
	must(s.operator, (*api).DefundBudget, &cofferv1.DefundBudgetRequest{Budget: wallet, AmountMinor: 150, Currency: currency, IdempotencyKey: s.key("payout")})
	s.expectCredits(wallet, 230, map[string]int64{"gpu": 80, "promo": 150})

	approved(s.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: cpu.id})
	cpu.received[wallet], gpu.received[wallet] = 250, 220
	s.expectCredits(wallet, -20, map[string]int64{"gpu": 80})
	s.give(wallet, "top-up", &cofferv1.GrantRequest{AmountMinor: 250, Priority: 2})
	s.expectCredits(wallet, 230, map[string]int64{"gpu": 80, "top-up": 150})
	s.voidGrants(wallet)
}

// voidGrants takes back each sort of grant from the wallet of spendByKind, and closes it.
func (s *solo) voidGrants(wallet string) {
	void := func(grant string, balance int64) {
		must(s.operator, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: "void " + grant, Grant: grant})
		s.expectCredits(wallet, balance, map[string]int64{"gpu": 80})
	}
	void(s.key("promo"), 80)    // the 50 that were paid out are not taken again
	void(s.key("general"), 80)  // nor are these 100
	void(s.key("top-up"), -170) // it has repaid the debts of the reclaim and of the first void
	s.give(wallet, "instalment", &cofferv1.GrantRequest{AmountMinor: 150})
	twice := &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: s.key("twice"), Grant: s.key("general")}
	mustFail(s.operator, (*api).VoidGrant, twice, ledger.GrantIllegalState)

	plan := must(s.operator, (*api).SetPlan, &cofferv1.SetPlanRequest{
		Wallet: wallet, IdempotencyKey: s.key("plan"), Plan: "pro", AmountMinor: 500, Currency: currency, Period: cofferv1.PlanPeriod_PLAN_PERIOD_MONTH,
	}).GetWallet().GetPlans()[0]
	s.expectCredits(wallet, 480, map[string]int64{"gpu": 80, plan.GetGrant(): 400})
	void(plan.GetGrant(), -20)

	tomorrow := timestamppb.New(s.now().Add(24 * time.Hour))
	s.give(wallet, "gift", &cofferv1.GrantRequest{AmountMinor: 70, StartTime: tomorrow, ExpiresIn: durationpb.New(time.Hour)})
	must(s.operator, (*api).UpdateGrant, &cofferv1.UpdateGrantRequest{Wallet: wallet, IdempotencyKey: s.key("for ever"), Grant: s.key("gift"), NeverExpires: true})
	void(s.key("gift"), -20)

	must(s.operator, (*api).CloseBudget, &cofferv1.CloseBudgetRequest{Budget: wallet, IdempotencyKey: s.key("close")})
	if w := read(s.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: wallet}).GetWallet(); len(w.GetScheduledGrants()) > 0 || w.GetPlans()[0].GetNextGrantTime() != nil {
		s.abort("the closed wallet still expects credits: %v", w)
	}
}

// holdForWork is refunded to a grant that has expired. It spends those credits within their grace period, on work that
// is settled in part, and on work that succeeds after its hold was released.
func holdForWork(s *solo) {
	const own = 1000
	wallet := s.ownWallet(&cofferv1.WalletPolicy{RefundGrace: durationpb.New(24 * time.Hour)})
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: own})
	var expires time.Time // stays zero if the grant has expired before its response arrives
	for _, g := range s.give(wallet, "trial", &cofferv1.GrantRequest{AmountMinor: 300, ExpiresIn: durationpb.New(grantLife)}).GetGrants() {
		expires = g.GetExpireTime().AsTime()
	}
	trial := int64(0)
	if charged := must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 200)); charged.GetTime().AsTime().Before(expires) {
		trial = 200
	}
	s.sleep(max(0, expires.Sub(s.now())) + time.Second)
	must(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: s.id})
	expectSpent := func(spent int64) {
		s.expectCredits(wallet, own+trial-spent, map[string]int64{"trial": max(0, trial-spent)})
	}
	expectSpent(0)

	hold := func(name string, estimate int64) *solo {
		j := s.another(name)
		must(s.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: j.id, Wallet: wallet, AmountMinor: estimate, Currency: currency, Ttl: durationpb.New(longHold)})
		return j
	}
	stopped := hold("stopped", 400)
	must(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: stopped.id, AmountMinor: new(int64(120)), Partial: true, OperationId: "part"})
	must(s.agent, (*api).ReleaseHold, &cofferv1.ReleaseHoldRequest{JobId: stopped.id})
	stopped.received[wallet] = 120
	expectSpent(120)

	slow := hold("slow", 150)
	slow.tellFact(cofferv1.FactKind_FACT_KIND_JOB_FAILED, "")
	s.until("the release", func() bool { return s.balances(wallet).GetReservedMinor() == 0 })
	approved(s.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: slow.id})
	slow.received[wallet] = 150
	expectSpent(270)
}

// leavePlansUnused sends no command after the boundary of two plans, so the scanner must renew one and end the other.
func leavePlansUnused(s *solo) {
	const amount, rollover = 300, 100
	wallet := s.ownWallet(nil)
	anchor := timestamppb.New(s.now().Add(20*time.Second - 24*time.Hour))
	for _, plan := range []string{"kept", "ended"} {
		must(s.agent, (*api).SetPlan, &cofferv1.SetPlanRequest{
			Wallet: wallet, IdempotencyKey: s.key(plan), Plan: plan, AmountMinor: amount, Currency: currency,
			Period: cofferv1.PlanPeriod_PLAN_PERIOD_DAY, AnchorTime: anchor, RolloverCapMinor: new(int64(rollover)),
		})
	}
	must(s.agent, (*api).EndPlan, &cofferv1.EndPlanRequest{Wallet: wallet, IdempotencyKey: s.key("end"), Plan: "ended"})
	// After a long pause the boundary has passed already, and these grants last until the next.
	grants := read(s.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: wallet}).GetWallet().GetGrants()
	s.checks = append(s.checks, func(a *agent) {
		want := int64(0)
		for _, g := range grants {
			switch {
			case g.GetExpireTime().AsTime().After(a.now()):
				want += g.GetLeftMinor()
			case strings.HasPrefix(g.GetGrant(), "kept/"):
				want += amount + rollover
			}
		}
		if got := read(a, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: wallet}).GetWallet().GetBalanceMinor(); got != want || got < amount {
			a.fail(s.topic, "the balance is %d, but the customer expects %d", got, want)
		}
	})
}

// succeedAfterVoid has work fail, and succeed after the grant that paid for it was voided. What a void has removed
// pays for nothing later, so the customer's other credits do.
func succeedAfterVoid(s *solo) {
	wallet, balance := s.ownWallet(nil), int64(1000)
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: balance})
	for _, keepSpent := range []bool{true, false} {
		name := fmt.Sprint("keep-", keepSpent)
		j := s.another(name)
		s.give(wallet, name, &cofferv1.GrantRequest{AmountMinor: 300, ExpiresIn: durationpb.New(24 * time.Hour)})
		must(s.agent, (*api).Charge, j.chargeRequest(wallet, "cpu", 200))
		must(s.operator, (*api).UpdateGrant, &cofferv1.UpdateGrantRequest{Wallet: wallet, IdempotencyKey: s.key("extend " + name), Grant: s.key(name), NeverExpires: true})
		must(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: j.id})
		s.expectCredits(wallet, balance+300, map[string]int64{name: 300})
		must(s.operator, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: s.key("void " + name), Grant: s.key(name), KeepSpent: keepSpent})
		approved(s.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: j.id})
		j.received[wallet] = 200
		balance -= 200
		s.expectCredits(wallet, balance, nil)
	}
}

// refundOverdraft is refunded for work whose debt a trial has repaid, and gets the trial's credits back.
func refundOverdraft(s *solo) {
	wallet := s.ownWallet(&cofferv1.WalletPolicy{OverdraftMinor: 100})
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: 20})
	must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 100))
	s.give(wallet, "trial", &cofferv1.GrantRequest{AmountMinor: 80, ExpiresIn: durationpb.New(24 * time.Hour), Free: true})
	s.expectCredits(wallet, 0, nil)
	must(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: s.id, RefundId: "goodwill", AmountMinor: 90})
	s.received[wallet] = 10
	s.expectCredits(wallet, 90, map[string]int64{"trial": 80})
}

// settleBeyondBalance settles a released hold, and then work that costs more than the wallet has.
func settleBeyondBalance(s *solo) {
	wallet := s.ownWallet(&cofferv1.WalletPolicy{DebtCapMinor: new(int64(1000)), OverCommit: &cofferv1.OverCommit{Percent: 1000}, SettleIntoDebt: new(true)})
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: 100})

	slow, large := s.another("slow"), s.another("large")
	for _, j := range []*solo{slow, large} {
		must(s.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: j.id, Wallet: wallet, AmountMinor: 50, Currency: currency, Ttl: durationpb.New(longHold)})
	}
	must(s.agent, (*api).ReleaseHold, &cofferv1.ReleaseHoldRequest{JobId: slow.id})
	must(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: slow.id, AmountMinor: new(int64(30))})
	must(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: large.id, AmountMinor: new(int64(370))})
	slow.received[wallet], large.received[wallet] = 30, 370

	s.expectCredits(wallet, -300, nil)
	mustFail(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 1), ledger.InsufficientBudget)

	totals := read(s.agent, (*api).Statement, &cofferv1.StatementRequest{Wallet: wallet, TotalBy: "model"}).GetTotals()
	if len(totals) != 1 || totals[0].GetSpentMinor() != 400 {
		s.abort("the statement's totals are %v, want 400", totals)
	}
}

// settleUnpaidWork settles late and beyond the debt cap. After a top-up, both a reclaim and a retry arrive.
func settleUnpaidWork(s *solo) {
	wallet, other := s.ownWallet(nil), s.another("other")
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: 100})
	must(s.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: s.id, Wallet: wallet, AmountMinor: 80, Currency: currency, Ttl: durationpb.New(longHold)})
	must(s.agent, (*api).ReleaseHold, &cofferv1.ReleaseHoldRequest{JobId: s.id})
	must(s.agent, (*api).Charge, other.chargeRequest(wallet, "cpu", 100))

	settlement := &cofferv1.SettleRequest{JobId: s.id, AmountMinor: new(int64(5))}
	mustFail(s.agent, (*api).Settle, settlement, ledger.DebtCapReached)

	s.give(wallet, "more", &cofferv1.GrantRequest{AmountMinor: 100})
	approved(s.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: s.id})
	must(s.agent, (*api).Settle, settlement)
	s.received[wallet], other.received[wallet] = 5, 100
	s.expectCredits(wallet, 95, nil)

	proxied := s.another("proxied")
	delivered := proxied.chargeRequest(wallet, "cpu", 150)
	delivered.Delivered, delivered.Usage = true, &cofferv1.ModelUsage{Model: "large", InputTokens: 9000}
	mustFail(s.agent, (*api).Charge, delivered, ledger.DebtCapReached)

	s.give(wallet, "top-up", &cofferv1.GrantRequest{AmountMinor: 100})
	approved(s.agent, (*api).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: proxied.id})
	must(s.agent, (*api).Charge, delivered)
	proxied.received[wallet] = 150
	s.expectCredits(wallet, 45, nil)
}

// redeemAndShare has a campaign pay for credits, part of which a team spends before the grant is voided.
func redeemAndShare(s *solo) {
	campaign, wallet := s.ownBudget("campaign", 1000, &cofferv1.CreateBudgetRequest{}), s.ownWallet(nil)
	team := s.ownWalletNamed("team", nil)
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: "SHARE-CREDITS"})

	redeemed := must(s.agent, (*api).RedeemCode, &cofferv1.RedeemCodeRequest{
		Wallet: wallet, IdempotencyKey: s.key("meetup"), Code: "SHARE-CREDITS", AmountMinor: 200, Currency: currency,
		Attributes: map[string]string{"customer": s.id}, ExpiresIn: durationpb.New(24 * time.Hour), Notice: durationpb.New(24*time.Hour - time.Second),
	})
	s.openAccount(redeemed.GetOrderId()).received[campaign] = 200
	s.expectFunds(campaign, 800, 0)

	must(s.agent, (*api).TransferCredits, &cofferv1.TransferCreditsRequest{
		Wallet: wallet, Into: team, IdempotencyKey: s.key("share"), AmountMinor: 80, Currency: currency,
	})
	must(s.agent, (*api).Charge, s.chargeRequest(team, "cpu", 50))
	s.received[team] = 50
	s.expectCredits(wallet, 120, map[string]int64{"meetup": 120})
	s.expectCredits(team, 30, map[string]int64{"meetup": 30})

	must(s.operator, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: s.key("void"), Grant: s.key("meetup")})
	s.expectCredits(wallet, 0, nil)
	s.expectCredits(team, -50, nil)
}
