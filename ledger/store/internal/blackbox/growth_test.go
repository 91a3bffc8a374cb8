package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// costOf returns what a second node's call costs the engine of s.
func costOf(s *storetest.Store, call func(*storetest.Store)) kvtest.Counts {
	engine := kvtest.Counting(s.Engine)
	peer := s.OpenPeer(engine, store.Options{})

	before := engine.Counts()
	call(peer)
	return engine.Counts().Sub(before)
}

func wantCount(t *testing.T, what string, got, want int64) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %d, want %d", what, got, want)
	}
}

// Each cleared range slows the embedded engine's reads until it is compacted, and the more so if ranges overlap.
func TestSumsClearOnlyWhatHasAged(t *testing.T) {
	t.Parallel()
	const tenants, fineLevels = 20, 2

	s := storetest.New(t)
	indexAll(s)
	for i := range tenants {
		creation, funding := create("B", 1, ledger.Policy{}), onBudget(ledger.OpFund, "B", "f", 100)
		creation.Budget.Tenant, funding.Budget.Tenant = fmt.Sprint("t", i), fmt.Sprint("t", i)
		s.Must(creation, funding)
	}
	indexAll(s)

	follow := func(peer *storetest.Store) { indexAll(peer) }
	s.Clock.Advance(day)
	young := costOf(s, follow)
	wantCount(t, "cleared ranges while the rows are young", young.ClearRanges, 0)
	if young.Begins >= tenants {
		t.Errorf("%d transactions for %d tenants", young.Begins, tenants)
	}

	s.Clock.Advance(40 * day)
	wantCount(t, "cleared ranges once they have aged", costOf(s, follow).ClearRanges, tenants*fineLevels)

	s.Clock.Advance(day)
	wantCount(t, "cleared ranges on the next day", costOf(s, follow).ClearRanges, 0)
	s.Audit()
}

func TestSkipClearsOnlySlotsWithMarkers(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	s.pay("o", payment.ResultUnknown)

	skip := func(peer *storetest.Store) {
		if err := peer.Reconciler.Skip(s.ctx, storetest.Start.Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	wantCount(t, "cleared ranges for one marker", costOf(s.Store, skip).ClearRanges, 1)
	wantCount(t, "writes without markers", costOf(s.Store, skip).Writes(), 0)
}

// A range that began with its slot would overlap every earlier one, and take a late marker with it unread.
func TestDoneClearsOnlyTheMarkersThatWereRead(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	s.Clock.Advance(time.Second)
	s.pay("o", payment.ResultUnknown)

	part, err := s.Reconciler.Changed(s.ctx, storetest.Start.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	s.Set(s.Keys.SpreadChangedOrder(storetest.Start, "t1", "o"), nil)

	if err := s.Reconciler.Done(s.ctx, &part); err != nil {
		t.Fatal(err)
	}
	wantCount(t, "remaining markers", int64(len(s.Rows(s.Keys.AllChangedOrders()))), 1)
}

// The scanners' look at unchanged campaigns takes a few range reads, unless many wallets lie between the campaigns.
func TestAdjacentCampaignsShareReads(t *testing.T) {
	t.Parallel()
	const campaigns = 64

	s := storetest.New(t)
	indexAll(s)
	for i := range campaigns {
		s.Must(create(fmt.Sprintf("c%02d", i), 1, ledger.Policy{}))
	}

	verify := func(id ledger.BudgetID) {
		if _, err := s.Auditor().VerifyNext(t.Context(), ledger.BucketID{Budget: id}, 0, schema.RoundNew, day); err != nil {
			t.Fatal(err)
		}
	}
	for i := range campaigns - 1 {
		verify(budgetID(fmt.Sprintf("c%02d", i)))
	}

	look := func(peer *storetest.Store) {
		page, err := peer.Campaigns(t.Context(), nil, views.LargeBudgetPage, func(*ledger.Budget) bool { return true })
		if err != nil {
			t.Fatal(err)
		}

		var buckets []ledger.Bucket
		for _, b := range page.Budgets {
			buckets = append(buckets, b.Buckets...)
		}
		wantCount(t, "buckets", int64(len(buckets)), campaigns)

		unverified, err := peer.Auditor().Unverified(t.Context(), buckets, schema.RoundNew, day)
		if err != nil || slices.Index(unverified, true) != campaigns-1 {
			t.Errorf("only the last campaign is unverified, but got %v, %v", unverified, err)
		}
	}

	// The index, the buckets, the checkpoints and the archive's marks take a read each. Each bucket's blocks take their own.
	adjacent := costOf(s, look)
	wantCount(t, "range reads", adjacent.Ranges+adjacent.SnapshotRange, 4+campaigns)

	for i := range 5 * campaigns {
		name := fmt.Sprint("c31-", i)
		s.Must(wallet(name, ledger.Policy{}))
		verify(budgetID(name))
	}
	if apart := costOf(s, look); apart.RowsRead > 2*adjacent.RowsRead {
		t.Errorf("wallets between the campaigns raise the rows from %d to %d", adjacent.RowsRead, apart.RowsRead)
	}
}

// addCampaignRows stores the definitions of campaigns that sort before the wallet "w".
func addCampaignRows(s *storetest.Store, n int) {
	s.Must(create("c", 1, ledger.Policy{}))
	row := s.Rows(kv.KeyRange(s.Keys.Budget(budgetID("c"))))[0]

	s.Tamper(func(tx kv.Tx) {
		for i := range n - 1 {
			tx.Set(s.Keys.Budget(budgetID(fmt.Sprint("c-", i))), row.Value)
		}
	})
}

// A page passes over the campaigns' definitions, but reads only the wallets that it returns.
func TestWalletsBehindManyCampaigns(t *testing.T) {
	t.Parallel()
	const wallets, pageSize = 300, 10

	for _, campaigns := range []int{100, 1000} {
		s := storetest.New(t)
		addCampaignRows(s, campaigns)
		for i := range wallets {
			s.Must(wallet(fmt.Sprintf("w%03d", i), ledger.Policy{}))
		}

		var token string
		cost := costOf(s, func(peer *storetest.Store) {
			page, next, err := peer.Wallets(t.Context(), "t1", db.Page{Size: pageSize})
			wantBudgets(t, page, err, "w000", "w001", "w002", "w003", "w004", "w005", "w006", "w007", "w008", "w009")
			token = next
		})
		if cost.Reads() > pageSize+5 {
			t.Errorf("%d reads for %d wallets behind %d campaigns", cost.Reads(), pageSize, campaigns)
		}

		page, _, err := s.Wallets(t.Context(), "t1", db.Page{Size: 2, Token: token})
		wantBudgets(t, page, err, "w010", "w011")
	}
}

func BenchmarkWalletsBehindCampaigns(b *testing.B) {
	s := storetest.New(b)
	s.Must(wallet("w", ledger.Policy{}))
	addCampaignRows(s, 10_000)

	b.ReportAllocs()
	for b.Loop() {
		if page, _, err := s.Wallets(b.Context(), "t1", db.Page{}); err != nil || len(page) != 1 {
			b.Fatal(page, err)
		}
	}
}
