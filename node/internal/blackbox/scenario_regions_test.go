package blackbox

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/outbound/regions"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// testRegion is a node with its own store, whose scanners run only when the test calls them.
type testRegion struct {
	*world
	name            string
	clock           *storetest.Clock
	transferScanner *scan.Work
	shares          *scan.Shares
	// cut is true while the region cannot reach the others.
	cut *atomic.Bool
}

// regionLink is a connection to other regions that can be cut.
type regionLink struct {
	*regions.Regions
	cut *atomic.Bool
}

func (r regionLink) Take(ctx context.Context, to region.Region, m *region.Pending) error {
	if r.cut.Load() {
		return http.ErrServerClosed
	}
	return r.Regions.Take(ctx, to, m)
}

func (r regionLink) Share(ctx context.Context, of region.Region, id ledger.BudgetID) (region.Share, error) {
	if r.cut.Load() {
		return region.Share{}, http.ErrServerClosed
	}
	return r.Regions.Share(ctx, of, id)
}

func (r regionLink) Sync(ctx context.Context, of region.Region, id ledger.BudgetID, from string) (region.Share, error) {
	if r.cut.Load() {
		return region.Share{}, http.ErrServerClosed
	}
	return r.Regions.Sync(ctx, of, id, from)
}

// The methods of server.Sharing delegate to the scanner, which is created after the server.
func (l *testRegion) Refresh(ctx context.Context, id ledger.BudgetID, region string) error {
	return l.shares.Refresh(ctx, id, region)
}

func (l *testRegion) Sync(ctx context.Context, id ledger.BudgetID, region string) error {
	return l.shares.Sync(ctx, id, region)
}

func (l *testRegion) ConfirmState(ctx context.Context, id ledger.BudgetID) (confirmed, unconfirmed []string, err error) {
	return l.shares.ConfirmState(ctx, id)
}

func (l *testRegion) ConfirmTerms(ctx context.Context, id ledger.BudgetID, named ledger.Changes) (confirmed, unconfirmed []string, err error) {
	return l.shares.ConfirmTerms(ctx, id, named)
}

func (l *testRegion) ConfirmLimit(ctx context.Context, tenant, name string) (confirmed, unconfirmed []string, err error) {
	return l.shares.ConfirmLimit(ctx, tenant, name)
}

func (l *testRegion) ConfirmRevocation(ctx context.Context, id ledger.BudgetID, code string) (confirmed, unconfirmed []string, err error) {
	return l.shares.ConfirmRevocation(ctx, id, code)
}

func (l *testRegion) ConfirmCode(ctx context.Context, id ledger.BudgetID, name string) (confirmed, unconfirmed []string, err error) {
	return l.shares.ConfirmCode(ctx, id, name)
}

// openRegions creates regions that share a clock and the budget SPRING. The first region has all the funds.
func openRegions(t *testing.T, funds int64, names ...string) []*testRegion {
	t.Helper()
	return connectRegions(t, funds, schema.MaxFormat, names...)
}

// connectRegions is openRegions for stores of the given format.
func connectRegions(t *testing.T, funds int64, format uint64, names ...string) []*testRegion {
	t.Helper()
	ctx, clock := context.Background(), &storetest.Clock{}
	testRegions := make([]*testRegion, len(names))
	for i, name := range names {
		engine, prefix := testengine.Open(t)
		l := &testRegion{name: name, clock: clock, cut: &atomic.Bool{}}
		l.world = newWorld(t, storetest.Open(t, engine, store.Options{Prefix: prefix, Writer: name, Now: clock.Now, MaxFormat: format}), func(deps *server.Deps) {
			deps.Sharing = l
		})
		others := regionLink{regions.New("", nil, false), l.cut}
		var err error
		if l.transferScanner, err = scan.NewTransfers(scan.DefaultWorkConfig(), l.store.Due, l.store.Regions, others, zerolog.Nop()); err != nil {
			t.Fatal(err)
		}
		if l.shares, err = scan.NewShares(scan.DefaultSharesConfig(), l.store, l.store.Regions, others, l.exec, zerolog.Nop()); err != nil {
			t.Fatal(err)
		}
		if _, err := l.client.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL", Policy: &cofferv1.BudgetPolicy{Region: name}}); err != nil {
			t.Fatal(err)
		}
		testRegions[i] = l
	}
	for _, l := range testRegions {
		for _, other := range testRegions {
			if other != l {
				if _, err := l.client.SetRegion(ctx, other.name, other.url); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	testRegions[0].fund("SPRING", funds)
	return testRegions
}

// poll polls the other regions and sends the planned transfers.
func (l *testRegion) poll() {
	l.Helper()
	for _, pass := range []func(context.Context) error{l.shares.Pass, l.transferScanner.Pass} {
		if err := pass(context.Background()); err != nil {
			l.Fatal(err)
		}
	}
}

// heard polls the other regions without transferring funds.
func (l *testRegion) heard() {
	l.Helper()
	for name := range map[string]bool{"eu": true, "us": true} {
		if name != l.name {
			if _, err := l.client.DrainRegion(context.Background(), name, false); err != nil {
				l.Fatal(err)
			}
		}
	}
	l.poll()
}

// divided returns two regions with half of the funds each.
func divided(t *testing.T) (eu, us *testRegion) {
	t.Helper()
	testRegions := openRegions(t, 1000, "eu", "us")
	for range 2 {
		for _, l := range testRegions {
			l.poll()
		}
	}
	return testRegions[0], testRegions[1]
}

// undivided returns two regions that have polled each other. The first has all the funds.
func undivided(t *testing.T) (eu, us *testRegion) {
	t.Helper()
	testRegions := openRegions(t, 1000, "eu", "us")
	for _, l := range testRegions {
		l.heard()
	}
	return testRegions[0], testRegions[1]
}

// all returns l's view of the shared budget: the total, the shares and the funds in transit.
func (l *testRegion) all() (funded int64, shares map[string]*cofferv1.Share, ways []*cofferv1.MoneyInTransit) {
	l.Helper()
	res, err := l.client.GetShares(context.Background(), &cofferv1.GetSharesRequest{Budget: "SPRING"})
	if err != nil {
		l.Fatal(err)
	}
	sum := int64(0)
	shares = map[string]*cofferv1.Share{}
	for _, s := range res.GetShares() {
		shares[s.GetRegion()] = s
		sum += s.GetBalances().GetFundedMinor()
	}
	for _, w := range res.GetInTransit() {
		sum += w.GetAmountMinor()
	}
	if sum != res.GetFundedMinor() {
		l.Errorf("shares and what is on its way are %d, the answer says %d", sum, res.GetFundedMinor())
	}
	return res.GetFundedMinor(), shares, res.GetInTransit()
}

func (l *testRegion) send(to string, amount int64, key string) (*cofferv1.SendShareResponse, error) {
	return l.client.SendShare(context.Background(), &cofferv1.SendShareRequest{Budget: "SPRING", ToRegion: to, AmountMinor: amount, IdempotencyKey: key})
}

// late reports whether a case is open for an overdue transfer.
func (l *testRegion) late() bool {
	l.Helper()
	res, err := l.client.ListCases(context.Background(), &cofferv1.ListCasesRequest{Kind: casefile.TransferLate.String()})
	if err != nil || len(res.GetCases()) > 1 {
		l.Fatalf("%v, %v", res.GetCases(), err)
	}
	return len(res.GetCases()) == 1 && res.GetCases()[0].GetCloseTime() == nil
}

// S47: funds had left one region when the other went down. They could not be traced, and were sent twice.
func TestMoneyInTransitIsSeenAndArrivesOnce(t *testing.T) {
	eu, us := undivided(t)
	eu.cut.Store(true)
	for range 2 { // the first response was lost
		if _, err := eu.send("us", 300, "k1"); err != nil {
			t.Fatal(err)
		}
	}
	for _, wait := range []time.Duration{0, time.Minute, region.LateAfter} {
		eu.clock.Advance(wait)
		eu.poll()
		funded, shares, ways := eu.all()
		if funded != 1000 || shares["eu"].GetBalances().GetFundedMinor() != 700 || len(ways) != 1 || ways[0].GetAmountMinor() != 300 || ways[0].GetToRegion() != "us" {
			t.Errorf("after %s: %d, %v, on its way %v", wait, funded, shares, ways)
		}
		if late := eu.late(); late != (wait == region.LateAfter) {
			t.Errorf("after %s there is a case: %v", wait, late)
		}
	}
	eu.cut.Store(false)
	eu.clock.Advance(time.Minute)
	eu.poll()
	eu.poll()
	if _, err := eu.send("us", 300, "k1"); err != nil { // an operator resends the transfer much later
		t.Fatal(err)
	}
	eu.clock.Advance(time.Minute)
	eu.poll()
	us.poll()
	for _, l := range []*testRegion{eu, us} {
		if funded, shares, ways := l.all(); funded != 1000 || shares["us"].GetBalances().GetFundedMinor() != 300 || len(ways) != 0 {
			t.Errorf("region %s sees %d, %v, on its way %v", l.name, funded, shares, ways)
		}
		l.audit()
	}
	if eu.late() {
		t.Error("the case stays open")
	}
	eu.store.Set(eu.store.Keys.MovedOf(ledger.BudgetID{Tenant: "default", Key: "SPRING"}).Str("us").Uint(schema.DirectionSent), schema.Plus(299))
	if rep, err := eu.store.Auditor().Audit(t.Context(), nil); err != nil || !strings.Contains(storetest.Failures(rep), "region_transfers: 1 problems: budget SPRING of tenant default counts 299") {
		t.Errorf("a counter that was changed by hand: %v, %s", err, storetest.Failures(rep))
	}
}

// A region restored from a backup has lost a transfer that it had received. Resending credits it again.
func TestMoneyThatWasLostWithAStoreIsSentAgain(t *testing.T) {
	eu, _ := undivided(t)
	if _, err := eu.send("us", 300, "k1"); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	backup := openRegions(t, 1, "us")[0] // a store without the transfer
	if _, err := eu.client.SetRegion(t.Context(), "us", backup.url); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.client.SetRegion(t.Context(), "eu", eu.url); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	if _, _, ways := eu.all(); len(ways) != 1 || ways[0].GetAmountMinor() != 300 {
		t.Errorf("on its way is %v", ways)
	}
	if _, err := eu.send("us", 300, "k1"); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	eu.poll()
	if _, shares, ways := eu.all(); len(ways) != 0 || shares["us"].GetBalances().GetAvailableMinor() != 301 || shares["eu"].GetBalances().GetAvailableMinor() != 700 {
		t.Errorf("%v, on its way %v", shares, ways)
	}
}

// S48: during a partition, both regions spent the whole budget.
func TestRegionThatIsCutOffSpendsItsShare(t *testing.T) {
	ctx := context.Background()
	eu, us := undivided(t)
	if _, err := eu.send("us", 300, "k1"); err != nil {
		t.Fatal(err)
	}
	eu.poll()
	eu.poll()
	us.poll()
	for _, l := range []*testRegion{eu, us} {
		l.cut.Store(true)
	}
	since := eu.clock.Now()
	eu.clock.Advance(time.Hour)
	for _, l := range []*testRegion{eu, us} {
		l.poll()
	}
	spent := map[string]int{}
	for _, l := range []*testRegion{eu, us} {
		for i := range 100 {
			if _, err := l.client.Reserve(ctx, reserveFor("SPRING", fmt.Sprint("o", i), 10, "home", l.name)); err == nil {
				spent[l.name] += 10
			} else {
				l.refused(err, ledger.InsufficientBudget)
			}
		}
	}
	if spent["eu"] != 700 || spent["us"] != 300 {
		t.Errorf("spent %v", spent)
	}
	funded, shares, _ := eu.all()
	if us := shares["us"]; funded != 1000 || us.GetBalances().GetFundedMinor() != 300 || !us.GetTime().AsTime().Equal(since) {
		t.Errorf("the budget is %d, and us was last known at %s with %v", funded, us.GetTime().AsTime(), us.GetBalances())
	}
	known, err := eu.client.ListRegions(ctx)
	if err != nil || len(known.GetRegions()) != 1 || known.GetRegions()[0].GetError() == "" || !known.GetRegions()[0].GetSeenTime().AsTime().Equal(since) {
		t.Errorf("regions %v, %v", known.GetRegions(), err)
	}
}

// S46: a customer may use a code four times. Their orders reached two regions concurrently, and each counted
// separately.
func TestCustomerCountsInOneRegion(t *testing.T) {
	ctx := context.Background()
	testRegions := openRegions(t, 1000, "eu", "us")
	for _, l := range testRegions {
		l.limit(&cofferv1.Limit{Limit: "four", By: []string{"customer"}, Max: new(int64(4))})
	}
	byURL := map[string]*testRegion{testRegions[0].url: testRegions[0], testRegions[1].url: testRegions[1]}
	_, errs := together(20, func(i int) (*cofferv1.Outcome, error) {
		req := reserveFor("SPRING", fmt.Sprint("o", i), 1, "customer", "c1", "home", "eu")
		o, err := testRegions[i%2].client.Reserve(ctx, req)
		if client.ReasonOf(err) != ledger.WrongRegion {
			return o, err
		}
		d := rpcDetail(err)
		if at := byURL[d.GetAddress()]; d.GetValue() == "eu" && at != nil {
			return at.client.Reserve(ctx, req)
		}
		return o, err
	})
	accepted := 0
	for _, err := range errs {
		if err == nil {
			accepted++
		} else {
			testRegions[0].refused(err, ledger.LimitReachedCode)
		}
	}
	if accepted != 4 {
		t.Errorf("%d orders were accepted, want 4", accepted)
	}
}

// limit applies a limit to SPRING in this region.
func (l *testRegion) limit(limit *cofferv1.Limit) {
	l.Helper()
	ctx := context.Background()
	if _, err := l.client.CreateLimit(ctx, limit); err != nil {
		l.Fatal(err)
	}
	if _, err := l.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{Budget: "SPRING", IdempotencyKey: "limits", Limits: &cofferv1.BudgetLimits{Names: []string{limit.GetLimit()}}}); err != nil {
		l.Fatal(err)
	}
}

// A global limit is divided like funds: all regions together admit exactly the limit.
func TestEverybodysLimitIsShared(t *testing.T) {
	testRegions := openRegions(t, 1000, "eu", "us")
	testRegions[0].limit(&cofferv1.Limit{Limit: "first-50", Max: new(int64(50))})
	testRegions[1].limit(&cofferv1.Limit{Limit: "first-50", Max: new(int64)})
	accepted := map[string]int{}
	for round := range 8 {
		for _, l := range testRegions {
			l.clock.Advance(time.Minute)
			l.poll()
		}
		for _, l := range testRegions {
			for i := range 10 {
				if _, err := l.client.Reserve(t.Context(), reserveFor("SPRING", fmt.Sprint("o", round, "-", i), 1, "home", l.name)); err == nil {
					accepted[l.name]++
				}
			}
		}
	}
	if accepted["eu"]+accepted["us"] != 50 || accepted["us"] < 10 {
		t.Errorf("accepted %v, want 50 in all", accepted)
	}
	for _, l := range testRegions {
		l.audit()
	}
}

// An order on a shared budget must name its home region, and its retries must name the same one.
func TestOrdersNameTheirHome(t *testing.T) {
	ctx := context.Background()
	eu := openRegions(t, 1000, "eu", "us")[0]
	d := eu.refused(lastError(eu.client.Reserve(ctx, reserveFor("SPRING", "o1", 1))), ledger.InvalidArgument)
	if d.GetField() != "attributes.home" || !strings.Contains(d.GetNext(), "this region is eu") {
		t.Errorf("without a home: %v", d)
	}
	d = eu.refused(lastError(eu.client.Reserve(ctx, reserveFor("SPRING", "o1", 1, "home", "mars"))), ledger.WrongRegion)
	if d.GetAddress() != "" || !strings.Contains(d.GetNext(), "no such region is registered") {
		t.Errorf("with an unknown home: %v", d)
	}
	// Neither rejection is permanent: the order is accepted once it names its home region.
	eu.ok(eu.client.Reserve(ctx, reserveFor("SPRING", "o1", 1, "home", "eu")))
	eu.refused(lastError(eu.client.Reserve(ctx, reserveFor("SPRING", "o1", 1, "home", "us"))), ledger.IdempotencyConflict)
	if o := eu.ok(eu.client.Reserve(ctx, reserveFor("SPRING", "o1", 1, "home", "eu"))); !o.GetReplayed() {
		t.Errorf("the retry is %v", o)
	}
}

// A drained region gives away its funds, even if the drain was requested in another region.
func TestDrainedRegionGivesItsMoneyAway(t *testing.T) {
	eu, us := divided(t)
	if n := us.balances("SPRING").GetAvailableMinor(); n != 500 {
		t.Fatalf("the new region has %d", n)
	}
	if _, err := eu.client.DrainRegion(t.Context(), "us", false); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		us.poll()
		eu.poll()
	}
	if here, there := us.balances("SPRING").GetFundedMinor(), eu.balances("SPRING").GetFundedMinor(); here != 0 || there != 1000 {
		t.Errorf("the drained region has %d, the other one %d", here, there)
	}
}
