package blackbox

import (
	"context"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// lose partitions a region and has l take over its share.
func (l *testRegion) lose(lost *testRegion, amount int64) {
	l.Helper()
	l.cut.Store(true)
	lost.cut.Store(true)
	if _, err := l.client.DrainRegion(context.Background(), lost.name, false); err != nil {
		l.Fatal(err)
	}
	l.refused(lastError(l.client.RecoverShare(context.Background(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: lost.name})), ledger.WrongRegion) // the region is still responding
	l.poll()
	if res, err := l.client.RecoverShare(context.Background(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: lost.name}); err != nil || res.GetAmountMinor() != amount {
		l.Fatalf("took over %v, %v, want %d", res, err, amount)
	}
}

// A region is declared lost, and another takes over its remaining funds exactly once. Then the lost region returns.
func TestLostRegionIsTakenOver(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	eu, us := undivided(t)
	if _, err := eu.send("us", 400, "k1"); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	us.ok(us.client.Reserve(ctx, reserveFor("SPRING", "o1", 100, "home", "us")))
	eu.poll()
	us.cut.Store(true)
	eu.cut.Store(true)
	if _, err := eu.client.DrainRegion(ctx, "us", true); err != nil {
		t.Fatal(err)
	}
	eu.refused(lastError(eu.client.RecoverShare(ctx, &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"})), ledger.WrongRegion)
	if _, err := eu.client.DrainRegion(ctx, "us", false); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	if res, err := eu.client.RecoverShare(ctx, &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"}); err != nil || res.GetAmountMinor() != 300 {
		t.Fatalf("recovered %v, %v", res, err)
	}
	eu.refused(lastError(eu.client.RecoverShare(ctx, &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"})), ledger.InsufficientBudget)
	if funded, shares, _ := eu.all(); funded != 1000 || shares["eu"].GetBalances().GetAvailableMinor() != 900 || shares["us"].GetBalances().GetAvailableMinor() != 0 {
		t.Errorf("%d, %v", funded, shares)
	}
	us.cut.Store(false)
	us.poll()
	us.poll()
	if b := us.balances("SPRING"); b.GetFundedMinor() != 100 || b.GetAvailableMinor() != 0 {
		t.Errorf("the region that returned has %v", b)
	}
	for _, l := range []*testRegion{eu, us} {
		if funded, _, ways := l.all(); funded != 1000 || len(ways) != 0 {
			t.Errorf("region %s sees %d, on its way %v", l.name, funded, ways)
		}
		l.audit()
	}
}

// A region that was declared lost kept spending. When it reconnects, the budget is overspent and the region is
// frozen.
func TestRegionThatWasNotLostIsFrozen(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	eu, us := divided(t)
	us.cut.Store(true)
	eu.cut.Store(true)
	if _, err := eu.client.DrainRegion(ctx, "us", false); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	if _, err := eu.client.RecoverShare(ctx, &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"}); err != nil {
		t.Fatal(err)
	}
	us.ok(us.client.Reserve(ctx, reserveFor("SPRING", "o1", 400, "home", "us")))
	us.cut.Store(false)
	us.poll()
	us.refused(lastError(us.client.Reserve(ctx, reserveFor("SPRING", "o2", 1, "home", "us"))), ledger.BudgetFrozenCode)
	// Once funded again, the region surrenders the amount that was taken over.
	if _, err := us.client.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "SPRING", AmountMinor: 400, Currency: "BRL", IdempotencyKey: "what was spent twice"}); err != nil {
		t.Fatal(err)
	}
	us.poll()
	if b := us.balances("SPRING"); b.GetFundedMinor() != 400 || b.GetAvailableMinor() != 0 {
		t.Errorf("it has %v", b)
	}
}

// Taking over a lost region's share needs approval; automatic transfers do not.
func TestTakingOverNeedsApproval(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 1000, "eu", "us")
	eu, us := testRegions[0], testRegions[1]
	for _, l := range testRegions {
		p := approval.Policy{Tenant: "default", Rules: []approval.Rule{{Op: ledger.OpFund}, {Op: ledger.OpDefund}}}
		if _, err := l.store.Approvals.SetPolicy(t.Context(), p, ledger.Caller{Person: "ana"}); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		eu.poll()
		us.poll()
	}
	if n := us.balances("SPRING").GetFundedMinor(); n != 500 {
		t.Errorf("the other region has %d", n)
	}
	if _, err := eu.client.DrainRegion(t.Context(), "us", false); err != nil {
		t.Fatal(err)
	}
	eu.cut.Store(true)
	eu.poll()
	d := eu.refused(lastError(eu.client.RecoverShare(t.Context(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"})), ledger.ApprovalRequired)
	for _, person := range []string{"ben", "carla"} {
		v := &approval.Vote{Person: person, Roles: []string{"approver"}, Version: 1}
		if _, err := eu.store.Approvals.Vote(t.Context(), "default", d.GetApprovalId(), v); err != nil {
			t.Fatal(err)
		}
	}
	if res, err := eu.client.RecoverShare(t.Context(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"}); err != nil || res.GetAmountMinor() != 500 {
		t.Errorf("%v, %v", res, err)
	}
	eu.audit()
}

// Each budget of a tenant is divided and taken over independently.
func TestSeveralBudgetsAreShared(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 1000, "eu", "us")
	eu, us := testRegions[0], testRegions[1]
	for _, l := range testRegions {
		if _, err := l.client.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "SUMMER", Currency: "BRL", Policy: &cofferv1.BudgetPolicy{Region: l.name}}); err != nil {
			t.Fatal(err)
		}
	}
	eu.fund("SUMMER", 600)
	for range 2 {
		eu.poll()
		us.poll()
	}
	if spring, summer := us.balances("SPRING").GetFundedMinor(), us.balances("SUMMER").GetFundedMinor(); spring != 500 || summer != 300 {
		t.Errorf("the other region has %d and %d, want 500 and 300", spring, summer)
	}
	eu.lose(us, 500)
	if res, err := eu.client.RecoverShare(t.Context(), &cofferv1.RecoverShareRequest{Budget: "SUMMER", FromRegion: "us"}); err != nil || res.GetAmountMinor() != 300 {
		t.Errorf("took over %v, %v", res, err)
	}
	us.cut.Store(false)
	us.poll()
	if spring, summer := us.balances("SPRING").GetFundedMinor(), us.balances("SUMMER").GetFundedMinor(); spring != 0 || summer != 0 {
		t.Errorf("the region that returned has %d and %d", spring, summer)
	}
}

// A stolen region token cannot create money: a transfer that no region sent is not credited.
func TestTokenOfRegionMakesNoMoney(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	for from, want := range map[string]ledger.Code{"eu": ledger.InsufficientBudget, "mars": ledger.RegionNotFound} {
		_, err := us.client.ReceiveShare(t.Context(), &cofferv1.ReceiveShareRequest{
			Budget: "SPRING", FromRegion: from, ToRegion: "us", AmountMinor: 300, Currency: "BRL", IdempotencyKey: "invented",
		})
		us.refused(err, want)
	}
	if here, there := us.balances("SPRING").GetFundedMinor(), eu.balances("SPRING").GetFundedMinor(); here != 500 || there != 500 {
		t.Errorf("the regions have %d and %d", here, there)
	}
}

// Funds in transit from a lost region are taken over, and not credited again when the region returns.
func TestMoneyOnItsWayFromALostRegionArrivesOnce(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	us.cut.Store(true)
	if _, err := us.send("eu", 300, "k1"); err != nil {
		t.Fatal(err)
	}
	eu.lose(us, 500)
	eu.cut.Store(false)
	us.cut.Store(false)
	for range 2 {
		if err := us.transferScanner.Pass(t.Context()); err != nil { // before the region learns that it was declared lost
			t.Fatal(err)
		}
		us.poll()
		eu.poll()
		us.clock.Advance(time.Minute)
	}
	for _, l := range []*testRegion{eu, us} {
		if funded, shares, ways := l.all(); funded != 1000 || len(ways) != 0 || shares["eu"].GetBalances().GetFundedMinor() != 1000 || shares["us"].GetState() != cofferv1.BudgetState_BUDGET_STATE_OPEN {
			t.Errorf("region %s sees %d, %v, on its way %v", l.name, funded, shares, ways)
		}
		if moved, err := l.store.Regions.Transfers(t.Context(), "default", 10); err != nil || len(moved) != 0 {
			t.Errorf("region %s still sends %+v, %v", l.name, moved, err)
		}
		l.audit()
	}
}

// A lost region had sent more than was known and taken over. The remainder arrives when it returns.
func TestRestOfWhatALostRegionSentArrives(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	us.ok(us.client.Reserve(t.Context(), reserveFor("SPRING", "o1", 100, "home", "us")))
	eu.poll()
	us.cut.Store(true)
	us.ok(us.client.Release(t.Context(), &cofferv1.ReleaseRequest{OrderId: "o1", BenefitKey: "coupon:A"}))
	if _, err := us.send("eu", 500, "k1"); err != nil {
		t.Fatal(err)
	}
	eu.lose(us, 400)
	eu.cut.Store(false)
	us.cut.Store(false)
	for range 3 {
		us.poll()
		eu.poll()
		us.clock.Advance(time.Minute)
	}
	if funded, shares, ways := us.all(); funded != 1000 || len(ways) != 0 || shares["eu"].GetBalances().GetFundedMinor() != 1000 {
		t.Errorf("%d, %v, on its way %v", funded, shares, ways)
	}
	if moved, err := us.store.Regions.Transfers(t.Context(), "default", 10); err != nil || len(moved) != 0 {
		t.Errorf("it still sends %+v, %v", moved, err)
	}
}

// Two regions know a lost region's share. Only one, chosen deterministically, may take it over.
func TestOneRegionTakesOver(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 900, "eu", "us", "ap")
	for range 3 {
		for _, l := range testRegions {
			l.poll()
		}
	}
	eu, us, ap := testRegions[0], testRegions[1], testRegions[2]
	for _, l := range testRegions {
		l.cut.Store(true)
	}
	if _, err := eu.client.DrainRegion(t.Context(), "us", false); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	d := eu.refused(lastError(eu.client.RecoverShare(t.Context(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"})), ledger.WrongRegion)
	if d.GetLimit() != "ap" || d.GetAddress() != ap.url {
		t.Errorf("refused with %v", d)
	}
	ap.lose(us, 300)
	// If that region is also lost, the next takes over both shares.
	if _, err := eu.client.DrainRegion(t.Context(), "ap", false); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	if res, err := eu.client.RecoverShare(t.Context(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us"}); err != nil || res.GetAmountMinor() != 300 {
		t.Errorf("took over %v, %v", res, err)
	}
}

// The budget has a different currency in the other region, so no funds may be sent there.
func TestNoMoneyLeavesForAnotherCurrency(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 1000, "eu", "us")
	eu, us := testRegions[0], testRegions[1]
	for l, currency := range map[*testRegion]string{eu: "BRL", us: "USD"} {
		if _, err := l.client.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "SUMMER", Currency: currency, Policy: &cofferv1.BudgetPolicy{Region: l.name}}); err != nil {
			t.Fatal(err)
		}
	}
	eu.fund("SUMMER", 600)
	eu.poll()
	if n := eu.balances("SUMMER").GetFundedMinor(); n != 600 {
		t.Errorf("%d are left of 600", n)
	}
	_, err := eu.client.SendShare(t.Context(), &cofferv1.SendShareRequest{Budget: "SUMMER", ToRegion: "us", AmountMinor: 1, IdempotencyKey: "k1"})
	eu.refused(err, ledger.WrongRegion)
}

// A region is restored from a backup taken before it transferred part of a global limit, and transfers that part
// again.
func TestRestoredRegionGivesUpWhatItGaveOfALimit(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 1000, "eu", "us")
	us, backup := testRegions[1], openRegions(t, 1, "eu")[0]
	testRegions[0].limit(&cofferv1.Limit{Limit: "first-50", Max: new(int64(50))})
	backup.limit(&cofferv1.Limit{Limit: "first-50", Max: new(int64(50))})
	us.limit(&cofferv1.Limit{Limit: "first-50", Max: new(int64)})
	for range 2 {
		testRegions[0].poll()
		us.poll()
	}
	for l, other := range map[*testRegion]*testRegion{us: backup, backup: us} {
		if _, err := l.client.SetRegion(t.Context(), other.name, other.url); err != nil {
			t.Fatal(err)
		}
	}
	backup.poll()
	for l, want := range map[*testRegion]int64{us: 25, backup: 25} {
		if got, err := l.client.GetLimit(t.Context(), "first-50"); err != nil || got.GetLimit().GetMax() != want {
			t.Errorf("region %s has %v, %v, want %d", l.name, got, err, want)
		}
	}
}

// A region was frozen after spending funds that had been taken over. Reopening it allows no further double spending.
func TestReopenedRegionSpendsNothingTwice(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.lose(us, 500)
	us.ok(us.client.Reserve(t.Context(), reserveFor("SPRING", "o1", 400, "home", "us")))
	us.cut.Store(false)
	us.poll()
	if _, err := us.client.UnfreezeBudget(t.Context(), &cofferv1.UnfreezeBudgetRequest{Budget: "SPRING", IdempotencyKey: "open"}); err != nil {
		t.Fatal(err)
	}
	us.refused(lastError(us.client.Reserve(t.Context(), reserveFor("SPRING", "o2", 1, "home", "us"))), ledger.InsufficientBudget)
}
