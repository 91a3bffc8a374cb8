package simulation

import (
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// startBilling starts the customers of a billing team. Each keeps its expected balance in wallet.own.
func startBilling(a *agent) {
	for _, customer := range []struct {
		name string
		run  func(*wallet)
	}{{"subscriber", subscribe}, {"buyer", failToPay}, {"saver", holdOverRenewal}} {
		if !a.has("billing "+customer.name, 50) {
			continue
		}
		unit := credits
		if a.has("units with decimals", 50) {
			unit = "USD/6"
		}
		w := a.createWalletIn(unit, "w-"+customer.name, 100, 0)
		a.spawn(w.name, a.home, roleShop, func(a *agent) {
			w.agent = a
			a.pause(0, arrivalPeriod/4)
			customer.run(w)
		})
		a.finalChecks = append(a.finalChecks, w.checkStatement)
	}
}

// subscribe uses a daily or monthly plan across a boundary, and then cancels it.
func subscribe(w *wallet) {
	const allowance, rollover, upgraded = 1000, 300, 2000
	plan := &cofferv1.SetPlanRequest{
		Wallet: w.name, IdempotencyKey: w.name + " subscribe", Plan: "pro", AmountMinor: allowance, Currency: w.unit, RolloverCapMinor: new(int64(rollover)),
		Period: cofferv1.PlanPeriod_PLAN_PERIOD_DAY, AnchorTime: timestamppb.New(w.now().Add(15*time.Second - 24*time.Hour)),
	}
	if w.has("monthly plans", 50) { // fake time starts on 1 January, so the month before has the same day
		plan.Period, plan.TimeZone = cofferv1.PlanPeriod_PLAN_PERIOD_MONTH, "Asia/Seoul"
		plan.AnchorTime = timestamppb.New(w.now().Add(15*time.Second).AddDate(0, -1, 0))
	}
	boundary := must(w.agent, (*api).SetPlan, plan).GetWallet().GetPlans()[0].GetNextGrantTime().AsTime()
	first, charged := w.charge(w.between(60, 80) * 10)
	first.received[w.name] = first.price
	left := allowance - first.price
	if wait := boundary.Sub(w.now()); wait < time.Hour { // otherwise the plan was set too late for this boundary
		w.sleep(max(0, wait) + time.Second)
		if left = min(left, rollover) + allowance; !charged.Before(boundary) {
			left = rollover + allowance - first.price
		}
		w.counts["renewals"]++
	}
	second := w.holdAndSettle(150)
	left += w.refundPart(second) - second.price
	if w.chance(50) {
		plan = proto.CloneOf(plan)
		plan.IdempotencyKey, plan.AmountMinor, plan.Immediate = w.name+" upgrade", upgraded, true
		must(w.agent, (*api).SetPlan, plan)
		left = min(left, rollover) + upgraded
	}
	must(w.agent, (*api).EndPlan, &cofferv1.EndPlanRequest{Wallet: w.name, IdempotencyKey: w.name + " cancel", Plan: "pro"})
	w.own += left
}

// failToPay spends part of a grant, which is then voided. A later grant starts in the future.
func failToPay(w *wallet) {
	key, keepSpent := w.name+" purchase", w.chance(30)
	must(w.agent, (*api).Grant, &cofferv1.GrantRequest{
		Wallet: w.name, IdempotencyKey: key, AmountMinor: 1000, Currency: w.unit, ExpireTime: timestamppb.New(w.now().Add(24 * time.Hour)),
	})
	must(w.agent, (*api).UpdateWallet, &cofferv1.UpdateWalletRequest{Wallet: w.name, IdempotencyKey: key + " terms", OverdraftMinor: proto.Int64(w.between(0, 50))})
	free := w.newJob(0)
	must(w.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: free.id, Wallet: w.name, AmountMinor: 200, Currency: w.unit, Ttl: durationpb.New(longHold)})
	must(w.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: free.id, AmountMinor: new(int64)})
	j := w.holdAndSettle(w.between(1, 5) * 100)
	must(w.agent, (*api).UpdateGrant, &cofferv1.UpdateGrantRequest{Wallet: w.name, IdempotencyKey: key + " extend", Grant: key, NeverExpires: true})
	must(w.agent, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: w.name, IdempotencyKey: key + " void", Grant: key, KeepSpent: keepSpent})
	w.counts["voided grants"]++
	if refunded := w.refundPart(j); !keepSpent {
		w.own -= j.price - refunded
	}
	if w.may("scheduled grants", 60) {
		w.note("scheduled grants")
		must(w.agent, (*api).Grant, &cofferv1.GrantRequest{
			Wallet: w.name, IdempotencyKey: key + " again", AmountMinor: 200, Currency: w.unit, StartTime: timestamppb.New(w.now().Add(20 * time.Second)),
		})
		w.own += 200
	}
}

// refundPart refunds part of a delivered job, and returns the amount.
func (w *wallet) refundPart(j *job) int64 {
	amount := w.between(1, 40)
	if _, refused := send(w.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: j.id, RefundId: "goodwill", AmountMinor: amount}, ledger.Gone); refused != "" {
		return 0
	}
	j.received[w.name] -= amount
	return amount
}

// checkStatement requires the expected balance, and one line with the right cost for each job on the statement.
func (w *wallet) checkStatement(a *agent) {
	if got := read(a, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: w.name}).GetWallet(); got.GetBalanceMinor() != w.own || got.GetDebtMinor() != max(0, -w.own) {
		a.fail(w.name, "the balance is %d with a debt of %d, but the customer should have %d", got.GetBalanceMinor(), got.GetDebtMinor(), w.own)
	}
	statement := read(a, (*api).Statement, &cofferv1.StatementRequest{Wallet: w.name, ByJob: true})
	balance, lines := statement.GetOpeningBalanceMinor(), map[string][]int64{}
	for _, row := range statement.GetRows() {
		balance += row.GetAmountMinor()
		lines[row.GetJobId()] = append(lines[row.GetJobId()], -row.GetAmountMinor())
	}
	if balance != statement.GetClosingBalanceMinor() {
		a.fail(w.name, "the statement's lines lead to %d, but it closes with %d", balance, statement.GetClosingBalanceMinor())
	}
	for _, j := range w.jobs {
		if got := lines[j.id]; !a.features["archive"] && (len(got) != 1 || got[0] != j.received[w.name]) {
			a.fail(w.name, "job %s cost %d, but the statement has lines of %v", j.id, j.received[w.name], got)
		}
	}
}
