package blackbox

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (l *testRegion) campaign() *cofferv1.Budget {
	l.Helper()
	res, err := l.client.GetBudget(l.Context(), "SPRING")
	l.succeeds(res, err)
	return res.GetBudget()
}

// change updates SPRING, a second after whatever came before.
func (l *testRegion) change(m *cofferv1.UpdateBudgetRequest) *cofferv1.UpdateBudgetResponse {
	l.Helper()
	l.clock.Advance(time.Second)
	m.Budget, m.IdempotencyKey = "SPRING", fmt.Sprint("change-", l.campaign().GetVersion())
	res, err := l.client.UpdateBudget(l.Context(), m)
	l.succeeds(res, err)
	return res
}

func (l *testRegion) setPercent(percent float64) *cofferv1.UpdateBudgetResponse {
	l.Helper()
	return l.change(&cofferv1.UpdateBudgetRequest{Discount: &cofferv1.Discount{Percent: percent}})
}

func wantPercent(percent float64, all ...*testRegion) {
	for _, l := range all {
		l.Helper()
		if got := l.campaign().GetDiscount().GetPercent(); got != percent {
			l.Errorf("region %s gives %v %%, want %v %%", l.name, got, percent)
		}
	}
}

func (l *testRegion) inDays(days int) *timestamppb.Timestamp {
	return timestamppb.New(l.clock.Now().AddDate(0, 0, days).Truncate(time.Second))
}

func TestDiscountAndScheduleReachAllRegions(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.setPercent(50)

	// The region that takes a change approves it for all.
	policy := approval.Policy{Tenant: "default", Rules: []approval.Rule{{Op: ledger.OpUpdate}}}
	us.succeeds(us.store.Approvals.SetPolicy(t.Context(), policy, ledger.Caller{Person: "ana"}))

	starts, ends := eu.inDays(1), eu.inDays(9)
	res := eu.change(&cofferv1.UpdateBudgetRequest{
		Discount: &cofferv1.Discount{Percent: 5, Automatic: true}, StartTime: starts, EndTime: ends, DisplayName: new("Frühling"),
	})
	eu.confirmedBy(res.GetRegions(), "us", "")
	wantPercent(5, eu, us)

	got := us.campaign()
	if !got.GetDiscount().GetAutomatic() || got.GetStartTime().AsTime() != starts.AsTime() || got.GetEndTime().AsTime() != ends.AsTime() || got.GetDisplayName() != "" {
		t.Errorf("us has %v", got)
	}

	eu.change(&cofferv1.UpdateBudgetRequest{Discount: &cofferv1.Discount{}, EndTime: timestamppb.New(time.Unix(0, 0))})
	got = us.campaign()
	if got.GetDiscount() != nil || got.GetEndTime() != nil || got.GetStartTime() == nil {
		t.Errorf("after the removal, us has %v", got)
	}

	pollOnce(eu, us)
	pollOnce(eu, us)
	if version := us.campaign().GetVersion(); version != got.GetVersion() {
		t.Errorf("the version has gone from %d to %d without a change", got.GetVersion(), version)
	}
	eu.expectDifference("")
	us.expectDifference("")
	us.audit()
}

func TestLaterTermWinsAfterAPartition(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	cutOff(true, eu, us)

	ends := eu.inDays(9)
	res := eu.change(&cofferv1.UpdateBudgetRequest{Discount: &cofferv1.Discount{Percent: 50}, EndTime: ends})
	eu.confirmedBy(res.GetRegions(), "", "us")
	us.setPercent(5)

	cutOff(false, eu, us)
	pollOnce(eu, us)
	wantPercent(5, eu, us)
	if got := us.campaign().GetEndTime(); got.AsTime() != ends.AsTime() {
		t.Errorf("us ends at %v, want %v", got, ends)
	}
	if cases := len(eu.openDifferences()) + len(us.openDifferences()); cases != 0 {
		t.Errorf("a change on its way has opened %d cases", cases)
	}
}

func TestScheduleThatCannotBeMergedOpensACase(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	cutOff(true, eu, us)
	eu.change(&cofferv1.UpdateBudgetRequest{Discount: &cofferv1.Discount{Percent: 5}, StartTime: eu.inDays(9)})
	us.change(&cofferv1.UpdateBudgetRequest{EndTime: us.inDays(2)})

	cutOff(false, eu, us)
	pollOnce(eu, us)
	wantPercent(5, eu, us)
	us.expectDifference("is not after the start")

	us.change(&cofferv1.UpdateBudgetRequest{EndTime: us.inDays(20)})
	pollOnce(eu, us)
	eu.expectDifference("")
	us.expectDifference("")
}

// A store in the last release's format shares no terms, and the raise overwrites none.
func TestTermsDifferAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	all := connectRegions(t, 1000, schema.OldestFormat, "eu", "us")
	eu, us := all[0], all[1]
	eu.confirmedBy(eu.setPercent(50).GetRegions(), "", "us")
	us.setPercent(20)

	for _, l := range all {
		l.store.RaiseFormat()
	}
	pollOnce(eu, us)
	wantPercent(50, eu)
	wantPercent(20, us)
	eu.expectDifference("differs between regions eu and us in discount")
	us.expectDifference("differs between regions us and eu in discount")

	// An update that repeats a value changes nothing elsewhere.
	us.confirmedBy(us.setPercent(20).GetRegions(), "", "eu")
	eu.confirmedBy(eu.setPercent(20).GetRegions(), "us", "")
	pollOnce(eu, us)
	wantPercent(20, eu, us)
	eu.expectDifference("")
	us.expectDifference("")
}

func TestTermsWaitForARegionsUpgrade(t *testing.T) {
	t.Parallel()
	all := connectRegions(t, 1000, schema.OldestFormat, "eu", "us")
	eu, us := all[0], all[1]
	eu.store.RaiseFormat()

	us.setPercent(50)
	eu.confirmedBy(eu.setPercent(5).GetRegions(), "", "us")
	pollOnce(eu, us)
	wantPercent(50, us)
	eu.expectDifference("region us")

	// The nodes of the last release could not read a discount in this row.
	if share, err := us.store.Regions.Share(t.Context(), ledger.ParseBudget("default", "SPRING")); err != nil || len(share.Settings) > 0 {
		t.Errorf("before the raise, us has stored %v, %v", share.Settings, err)
	}

	us.store.RaiseFormat()
	pollOnce(us, eu)
	wantPercent(5, eu, us)
	eu.expectDifference("")
}

// A region that adopts a change late must not pass it on as its own, and as later than it is.
func TestAdoptedUnfreezeDoesNotUndoALaterFreeze(t *testing.T) {
	t.Parallel()
	all := openRegions(t, 900, "eu", "us", "ap")
	passes(all...)
	eu, us, ap := all[0], all[1], all[2]
	eu.freeze("f1")

	ap.cut.Store(true)
	eu.clock.Advance(time.Second)
	eu.confirmedBy(eu.unfreeze("u1"), "us", "ap")

	eu.cut.Store(true)
	eu.clock.Advance(time.Second)
	eu.freeze("f2")

	// ap reaches only us, which has the unfreeze.
	eu.clock.Advance(time.Second)
	ap.cut.Store(false)
	ap.succeeds(nil, ap.shares.Sync(t.Context(), ledger.ParseBudget("default", "SPRING"), us.name))

	eu.cut.Store(false)
	passes(all...)
	for _, l := range all {
		if state := l.campaign().GetState(); state != cofferv1.BudgetState_BUDGET_STATE_FROZEN {
			t.Errorf("region %s is %s", l.name, state)
		}
	}
}
