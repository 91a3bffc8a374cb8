package simulation

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// script runs a fixed scenario for order "o" on one node without faults, as a regression test for a bug that a seed
// found.
func script(t *testing.T, late cofferv1.LateCommit, story func(*agent)) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it runs in fake time")
	keys := newKeyring(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0, keys)
		defer w.shutDown()
		w.features["archive"], w.features["overlapping batches"] = true, false
		w.phase("o", func(a *agent) {
			w.home = w.addSite("eu")
			a.site, a.budgets[couponBudget] = w.home, &budget{}
			must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: couponBudget, Currency: currency, Policy: &cofferv1.BudgetPolicy{LateCommit: late}})
			a.fund(couponBudget, plenty, "initial")
			story(a)
		})
		if report := w.report(); report != "" {
			t.Error(report)
		}
	})
}

func (a *agent) hold(benefit string, amount int64, ttl time.Duration) {
	must(a, (*api).Reserve, &cofferv1.ReserveRequest{
		OrderId: "o", BenefitKey: benefit, Budget: couponBudget, AmountMinor: amount, Currency: currency, Ttl: durationpb.New(ttl),
	})
}

func (a *agent) hear(kind cofferv1.FactKind, reference string, lines ...*cofferv1.FactLine) {
	must(a, submitFact, &cofferv1.NewFact{Source: "shop", EventId: reference, Kind: kind, OrderId: "o", ReferenceId: reference, Lines: lines})
}

// expect lets the scanners run, and compares the budget's net spend and the number of open cases.
func (a *agent) expect(spent int64, cases int) {
	a.quiesce(2 * reconcileGrace)
	b, open := a.balances(couponBudget), caseIDs(a.openCases())
	if net := b.GetCommittedMinor() - b.GetReversedMinor(); net != spent || len(open) != cases {
		a.abort("%d are spent and the open cases are %v, want %d and %d cases", net, open, spent, cases)
	}
}

func TestRepairAfterRestartAppliesExceptions(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.hold("coupon", 1000, shortHold)
		a.quiesce(time.Minute)
		a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "p")
		a.hear(cofferv1.FactKind_FACT_KIND_REFUND_SUCCEEDED, "r", &cofferv1.FactLine{BenefitKey: "coupon", AmountMinor: new(int64(300))})
		a.quiesce(2 * factDeadline)
		restart(a)
		a.remedyAll()
		a.expect(700, 0)
	})
}

// The node crashes after the reclaim has committed, and before it has evaluated the order's facts again.
func TestExceptionClosesAfterReclaimAndCrash(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.hold("coupon", 1000, shortHold)
		a.quiesce(time.Minute)
		a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "p")
		a.expect(0, 2)
		a.sleep(time.Second / 3) // between the passes of the scanners
		node := a.site.current()
		node.fuse.Store(2)
		_, _ = attempt(a, (*api).Reclaim, &cofferv1.ReclaimRequest{OrderId: "o", BenefitKey: "coupon", Budget: couponBudget, OperationId: "p"})
		a.until("the crash", node.crashed.Load)
		a.site.boot()
		a.expect(1000, 0)
	})
}

// A rejected command changes the order within the grace period, but leaves no entry that would prompt a comparison.
func TestDifferenceIsFoundAfterARejectedCommand(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.hold("coupon", 1000, longHold)
		must(a, (*api).StartPayment, &cofferv1.StartPaymentRequest{PaymentId: "p", OrderId: "o", AmountMinor: 9000, Currency: currency, Channel: channelName})
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: succeeded})
		must(a, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "dispute", AmountMinor: new(int64(9000)), Chargeback: true})
		a.sleep(reconcileGrace / 2)
		tooMuch := &cofferv1.ReserveRequest{OrderId: "o", BenefitKey: "gift", Budget: couponBudget, AmountMinor: plenty, Currency: currency, Ttl: durationpb.New(longHold)}
		send(a, (*api).Reserve, tooMuch, ledger.InsufficientBudget)
		a.sleep(reconcileGrace)
		a.expect(1000, 1)
	})
}
