package simulation

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// holdOverRenewal holds a plan's credits over a boundary and settles for less. The renewal's payment may fail, before
// or after that. The customer keeps all that was paid for and not used.
func holdOverRenewal(w *wallet) {
	const allowance = 1000
	plan := must(w.agent, (*api).SetPlan, &cofferv1.SetPlanRequest{
		Wallet: w.name, IdempotencyKey: w.name + " subscribe", Plan: "pro", Currency: w.unit,
		AmountMinor: allowance, RolloverCapMinor: new(int64(allowance)),
		Period: cofferv1.PlanPeriod_PLAN_PERIOD_DAY, AnchorTime: timestamppb.New(w.now().Add(15*time.Second - 24*time.Hour)),
	}).GetWallet().GetPlans()[0]
	j := w.newJob(w.between(1, 30) * 10)
	must(w.agent, (*api).Hold, &cofferv1.HoldRequest{
		JobId: j.id, Wallet: w.name, AmountMinor: w.between(4, 10) * 100, Currency: w.unit, Ttl: durationpb.New(longHold),
	})
	w.own += allowance - j.price
	steps := []func(){func() {
		must(w.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: j.id, AmountMinor: new(j.price)})
		j.received[w.name] = j.price
	}}
	wait := plan.GetNextGrantTime().AsTime().Sub(w.now())
	if wait < time.Hour { // otherwise the plan was set too late for this boundary
		w.sleep(max(0, wait) + time.Second)
		w.note("holds over a renewal")
		w.own += allowance
		if w.chance(50) {
			steps = append(steps, func() { w.voidRenewal(allowance) })
		}
	}
	for _, i := range w.rng.Perm(len(steps)) {
		steps[i]()
	}
	must(w.agent, (*api).EndPlan, &cofferv1.EndPlanRequest{Wallet: w.name, IdempotencyKey: w.name + " cancel", Plan: "pro"})
}

// voidRenewal voids the current period of the wallet's plan, none of whose own credits are spent.
func (w *wallet) voidRenewal(allowance int64) {
	renewal := read(w.agent, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: w.name}).GetWallet().GetPlans()[0].GetGrant()
	must(w.agent, (*api).VoidGrant, &cofferv1.VoidGrantRequest{
		Wallet: w.name, IdempotencyKey: w.name + " void", Grant: renewal, KeepSpent: w.chance(50),
	})
	w.note("voided renewals")
	w.own -= allowance
}
