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

// hearPaid submits the fact that a payment has paid cartDue for a revision.
func (a *agent) hearPaid(source, payment string, revision uint64) {
	must(a, submitFact, &cofferv1.NewFact{
		Source: source, EventId: payment, Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, OrderId: "o", ReferenceId: payment,
		Revision: revision, AmountMinor: new(int64(cartDue)),
	})
}

// commitOfScript returns the plain commit of a payment of cartDue.
func commitOfScript(payment string, revision uint64) *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{OrderId: "o", Revision: revision, PaymentId: payment, AmountMinor: new(int64(cartDue))}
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
		a.holdCoupon(shortHold)
		a.quiesce(time.Minute)
		a.hearPaid("shop", "p", 1)
		must(a, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "r", PaymentId: "p", AmountsMinor: map[string]int64{"coupon": 300}})
		a.quiesce(2 * factDeadline)
		restart(a)
		a.remedyAll()
		a.expect(700, 0)
	})
}

// The node crashes after the repair has committed, and before it has evaluated the order's facts again.
func TestExceptionClosesAfterRepairAndCrash(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.holdCoupon(shortHold)
		a.quiesce(time.Minute)
		a.hearPaid("shop", "p", 1)
		a.expect(0, 1)
		repair := read(a, (*api).GetCase, a.openCases()[0].GetCaseId()).GetRepair()

		// Each node gets one transaction further than the last, until one has committed the repair.
		for fuse := int64(2); a.balances(couponBudget).GetCommittedMinor() == 0 && fuse < 20; fuse++ {
			a.sleep(time.Second / 3) // between the passes of the scanners
			node := a.site.current()
			node.fuse.Store(fuse)
			_, _ = attempt(a, execute, repair)
			a.until("the crash", node.crashed.Load)
			a.site.boot()
			a.sleep(2 * scanInterval)
		}
		a.expect(1000, 0)
	})
}

// A rejected command changes the order within the grace period, but leaves no entry that would prompt a comparison.
func TestDifferenceIsFoundAfterARejectedCommand(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.holdCoupon(longHold)
		a.startPaymentP()
		must(a, (*api).CommitOrder, commitOfScript("p", 1))
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: failed})
		a.sleep(reconcileGrace / 2)
		tooMuch := &cofferv1.ReserveRequest{OrderId: "o", BenefitKey: "gift", Budget: couponBudget, AmountMinor: plenty, Currency: currency, Ttl: durationpb.New(longHold)}
		send(a, (*api).Reserve, tooMuch, ledger.InsufficientBudget)
		a.sleep(reconcileGrace)
		a.expect(1000, 1)
	})
}
