package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// passes lets every region poll the others and send what it plans, a few times.
func passes(testRegions ...*testRegion) {
	for range 3 {
		for _, l := range testRegions {
			l.clock.Advance(time.Minute)
			l.poll()
		}
	}
}

func cutOff(cut bool, testRegions ...*testRegion) {
	for _, l := range testRegions {
		l.cut.Store(cut)
	}
}

// confirmedBy checks a response's confirmed and unconfirmed regions, given as comma-separated lists.
func (l *testRegion) confirmedBy(r *cofferv1.RegionConfirmations, confirmed, unconfirmed string) {
	l.Helper()
	if strings.Join(r.GetConfirmed(), ",") != confirmed || strings.Join(r.GetUnconfirmed(), ",") != unconfirmed {
		l.Errorf("regions are %v, want %q confirmed and %q unconfirmed", r, confirmed, unconfirmed)
	}
}

func (l *testRegion) freeze(key string) *cofferv1.RegionConfirmations {
	l.Helper()
	res, err := l.client.FreezeBudget(l.Context(), &cofferv1.FreezeBudgetRequest{Budget: "SPRING", IdempotencyKey: key})
	if err != nil {
		l.Fatal(err)
	}
	return res.GetRegions()
}

func (l *testRegion) unfreeze(key string) *cofferv1.RegionConfirmations {
	l.Helper()
	res, err := l.client.UnfreezeBudget(l.Context(), &cofferv1.UnfreezeBudgetRequest{Budget: "SPRING", IdempotencyKey: key})
	if err != nil {
		l.Fatal(err)
	}
	return res.GetRegions()
}

func (l *testRegion) changeLimit(req *cofferv1.UpdateLimitRequest) *cofferv1.UpdateLimitResponse {
	l.Helper()
	res, err := l.client.UpdateLimit(l.Context(), req)
	if err != nil {
		l.Fatal(err)
	}
	return res
}

func (l *testRegion) setTotal(total int64) *cofferv1.RegionConfirmations {
	l.Helper()
	res := l.changeLimit(&cofferv1.UpdateLimitRequest{Limit: "first", Max: &total})
	if got := res.GetLimit().GetMax(); got != total {
		l.Errorf("the answer has a maximum of %d, want %d", got, total)
	}
	return res.GetRegions()
}

func (l *testRegion) order(name string, attributes ...string) error {
	return lastError(l.client.Reserve(l.Context(), reserveFor("SPRING", name, 1, append(attributes, "home", l.name)...)))
}

// accepted counts the orders that the regions accept until each rejects one.
func accepted(round string, testRegions ...*testRegion) (n int) {
	for _, l := range testRegions {
		for l.order(fmt.Sprint(round, n)) == nil {
			n++
		}
	}
	return n
}

// limitOfTen makes regions that share a limit of 10 uses.
func limitOfTen(t *testing.T, names ...string) []*testRegion {
	t.Helper()
	testRegions := openRegions(t, 1000, names...)
	for i, l := range testRegions {
		l.limit(&cofferv1.Limit{Limit: "first", Max: new([]int64{10, 0, 0}[i])})
	}
	passes(testRegions...)
	return testRegions
}

func (l *testRegion) casesOf(kind casefile.Kind) []*cofferv1.Case {
	l.Helper()
	res, err := l.client.ListCases(l.Context(), &cofferv1.ListCasesRequest{Kind: kind.String()})
	if err != nil {
		l.Fatal(err)
	}
	return res.GetCases()
}

func TestFreezeAndCloseReachEveryRegion(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.confirmedBy(eu.freeze("f1"), "us", "")
	us.refused(us.order("o1"), ledger.BudgetFrozenCode)
	us.confirmedBy(us.unfreeze("u1"), "eu", "")
	if err := eu.order("o2"); err != nil {
		t.Fatal(err)
	}
	res, err := eu.client.CloseBudget(t.Context(), &cofferv1.CloseBudgetRequest{Budget: "SPRING", IdempotencyKey: "c1"})
	if err != nil {
		t.Fatal(err)
	}
	eu.confirmedBy(res.GetRegions(), "us", "")
	us.refused(us.order("o3"), ledger.BudgetClosedCode)
	eu.audit()
	us.audit()
}

func TestUnconfirmedRegionFollowsThroughAThird(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 900, "eu", "us", "ap")
	passes(testRegions...)
	eu, us, ap := testRegions[0], testRegions[1], testRegions[2]
	ap.cut.Store(true)
	eu.confirmedBy(eu.freeze("f1"), "us", "ap")
	if err := ap.order("o1"); err != nil {
		t.Fatal(err)
	}
	if _, err := ap.client.SetRegion(t.Context(), "eu", us.url); err != nil { // ap cannot reach eu
		t.Fatal(err)
	}
	ap.cut.Store(false)
	ap.poll()
	ap.refused(ap.order("o2"), ledger.BudgetFrozenCode)
	eu.confirmedBy(eu.freeze("f1"), "ap,us", "")
}

func TestConflictingStatesConverge(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	cutOff(true, eu, us)
	us.freeze("f1")
	us.unfreeze("u1")
	eu.clock.Advance(time.Second)
	eu.confirmedBy(eu.freeze("f2"), "", "us")
	cutOff(false, eu, us)
	passes(eu, us)
	eu.refused(eu.order("o1"), ledger.BudgetFrozenCode)
	us.refused(us.order("o1"), ledger.BudgetFrozenCode)

	cutOff(true, eu, us)
	if _, err := us.client.CloseBudget(t.Context(), &cofferv1.CloseBudgetRequest{Budget: "SPRING", IdempotencyKey: "c1"}); err != nil {
		t.Fatal(err)
	}
	eu.clock.Advance(time.Second)
	eu.unfreeze("u2")
	cutOff(false, eu, us)
	passes(eu, us)
	eu.refused(eu.order("o2"), ledger.BudgetClosedCode)
}

func TestProtectiveFreezeStaysInItsRegion(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	if _, err := us.exec.Do(t.Context(), ledger.Command{Op: ledger.OpFreeze, Budget: ledger.ParseBudget("default", "SPRING"), ID: ledger.KeyIntegrity + "1"}); err != nil {
		t.Fatal(err)
	}
	passes(eu, us)
	if err := eu.order("o1"); err != nil {
		t.Fatal(err)
	}
	eu.freeze("f1")
	eu.confirmedBy(eu.unfreeze("u1"), "", "us")
	passes(eu, us)
	us.refused(us.order("o1"), ledger.BudgetFrozenCode)
}

func TestSharedLimitHasOneTotal(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(eu, us *testRegion)
		want   int
	}{
		"raised": {func(eu, _ *testRegion) { eu.confirmedBy(eu.setTotal(12), "us", "") }, 12},
		"raised in both": {func(eu, us *testRegion) {
			eu.setTotal(12)
			us.confirmedBy(us.setTotal(12), "eu", "")
		}, 12},
		"lowered by more than one part": {func(_, us *testRegion) { us.confirmedBy(us.setTotal(3), "eu", "") }, 3},
		"lowered to one part":           {func(eu, _ *testRegion) { eu.setTotal(5) }, 5},
		"lowered and raised":            {func(eu, us *testRegion) { eu.setTotal(0); us.setTotal(7) }, 7},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testRegions := limitOfTen(t, "eu", "us")
			tc.change(testRegions[0], testRegions[1])
			if n := accepted("a", testRegions...); n != tc.want {
				t.Errorf("%d orders were accepted, want %d", n, tc.want)
			}
			passes(testRegions...)
			if n := accepted("b", testRegions...); n != 0 {
				t.Errorf("%d more orders were accepted later", n)
			}
			testRegions[0].audit()
		})
	}
}

func TestIncreasesDuringAPartitionDoNotAddUp(t *testing.T) {
	t.Parallel()
	testRegions := limitOfTen(t, "eu", "us", "ap")
	cutOff(true, testRegions...)
	testRegions[0].confirmedBy(testRegions[0].setTotal(20), "", "ap,us")
	testRegions[1].clock.Advance(time.Second)
	testRegions[1].setTotal(15)
	passes(testRegions...)
	if n := accepted("a", testRegions...); n != 10 {
		t.Errorf("%d orders were accepted during the partition, want 10", n)
	}
	cutOff(false, testRegions...)
	passes(testRegions...)
	if n := accepted("b", testRegions...); n != 5 {
		t.Errorf("%d more orders were accepted afterwards, want 5", n)
	}
}

func TestLimitIsRaisedWithoutADrainedRegion(t *testing.T) {
	t.Parallel()
	testRegions := limitOfTen(t, "eu", "us")
	eu := testRegions[0]
	eu.lose(testRegions[1], 500)
	eu.confirmedBy(eu.setTotal(12), "", "us")
	if n := accepted("a", eu); n != 7 { // the lost region has 5
		t.Errorf("%d orders were accepted, want 7", n)
	}
}

func TestLimitSettingsReachEveryRegion(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	vip := func(name string, most int64) []*cofferv1.LimitException {
		return []*cofferv1.LimitException{{Attributes: map[string]string{"customer": name}, Max: new(most)}}
	}
	eu.limit(&cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: new(int64(1))})
	us.limit(&cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: new(int64(1)), Exceptions: vip("local", 9)})
	cutOff(true, eu, us)
	eu.changeLimit(&cofferv1.UpdateLimitRequest{Limit: "each", Max: proto.Int64(2), Exceptions: vip("c1", 5)})
	us.changeLimit(&cofferv1.UpdateLimitRequest{Limit: "each", Paused: proto.Bool(true)})
	cutOff(false, eu, us)
	passes(eu, us)
	for _, l := range []*testRegion{eu, us} {
		if got, err := l.client.GetLimit(t.Context(), "each"); err != nil || got.GetLimit().GetMax() != 2 || !got.GetLimit().GetPaused() {
			t.Errorf("region %s has %v, %v", l.name, got, err)
		}
	}
	left := func(customer string) int64 { return us.left("each", map[string]string{"customer": customer}) }
	if left("c1") != 5 || left("local") != 9 {
		t.Errorf("the exceptions in us are %d and %d, want 5 and 9", left("c1"), left("local"))
	}
	eu.confirmedBy(eu.changeLimit(&cofferv1.UpdateLimitRequest{Limit: "each", Exceptions: vip("c1", -1)}).GetRegions(), "us", "")
	if left("c1") != 2 {
		t.Errorf("without its exception c1 has %d, want 2", left("c1"))
	}
}

func TestOverspendingAfterATakeoverOpensACase(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.lose(us, 500)
	passes(eu)
	if cases := eu.casesOf(casefile.RegionOverspent); len(cases) != 0 {
		t.Fatalf("the takeover alone opened %v", cases)
	}
	us.ok(us.client.Reserve(t.Context(), reserveFor("SPRING", "o1", 400, "home", "us")))
	cutOff(false, eu, us)
	passes(us, eu)
	for _, l := range []*testRegion{eu, us} {
		c := l.casesOf(casefile.RegionOverspent)
		if len(c) != 1 || c[0].GetCloseTime() != nil || c[0].GetAmountMinor() != 400 || !strings.Contains(c[0].GetEvidence(), "region us has spent or holds 4.00 BRL") {
			t.Fatalf("region %s has the cases %v", l.name, c)
		}
		l.audit()
	}
	if _, err := eu.send("us", 400, "back"); err != nil {
		t.Fatal(err)
	}
	passes(eu, us)
	for _, l := range []*testRegion{eu, us} {
		if c := l.casesOf(casefile.RegionOverspent); c[0].GetCloseTime() == nil {
			t.Errorf("region %s still has %v", l.name, c)
		}
	}
	eu.expect("SPRING", 600, 600, 0, 0, 0)
	us.expect("SPRING", 400, 0, 400, 0, 0)
}

func TestTransferToALostRegionEnds(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.cut.Store(true)
	if _, err := eu.send("us", 100, "k1"); err != nil {
		t.Fatal(err)
	}
	passes(eu)
	eu.clock.Advance(region.LateAfter)
	if _, err := eu.client.DrainRegion(t.Context(), "us", false); err != nil {
		t.Fatal(err)
	}
	if passes(eu); !eu.late() {
		t.Fatal("draining alone ended the transfer")
	}
	if res, err := eu.client.RecoverShare(t.Context(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"}); err != nil || res.GetAmountMinor() != 600 {
		t.Fatalf("took over %v, %v, want 600", res, err)
	}
	passes(eu)
	pending, err := eu.store.Regions.Transfers(t.Context(), "default", 10)
	if c := eu.casesOf(casefile.TransferLate); err != nil || len(pending) != 0 || c[0].GetResolution() != "the money was taken over with the share of region us" {
		t.Errorf("pending are %v, %v, with the case %v", pending, err, c)
	}
	if funded, shares, ways := eu.all(); funded != 1000 || len(ways) != 0 || shares["us"].GetBalances().GetAvailableMinor() != 0 {
		t.Errorf("%d, %v, in transit %v", funded, shares, ways)
	}

	us.poll() // us reconnects, and never received the 100
	us.expect("SPRING", 0, 0, 0, 0, 0)
	eu.expect("SPRING", 1000, 1000, 0, 0, 0)
	if _, shares, _ := us.all(); shares["us"].GetState() != cofferv1.BudgetState_BUDGET_STATE_OPEN || len(us.casesOf(casefile.RegionOverspent)) != 0 {
		t.Errorf("it spent nothing, and is %v with the cases %v", shares["us"], us.casesOf(casefile.RegionOverspent))
	}
	us.audit()
}

func TestRepeatedTransferSaysWhatIsInTransit(t *testing.T) {
	t.Parallel()
	eu, _ := undivided(t)
	for i, want := range []int64{300, 300, 0} {
		if i == 2 {
			eu.poll()
		}
		if res, err := eu.send("us", 300, "k1"); err != nil || res.GetInTransitMinor() != want || res.GetReplayed() != (i > 0) {
			t.Errorf("answer %d is %v, %v, want %d in transit", i, res, err, want)
		}
	}
}
