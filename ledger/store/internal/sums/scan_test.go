package sums

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

func campaignNumber(i int) ledger.BudgetID {
	return ledger.BudgetID{Tenant: "shop", Funder: []string{"", "acme"}[i%2], Key: fmt.Sprint("C", i)}
}

// changesOf returns a change in each class for the first n campaigns, and for wallets.
func changesOf(n int, at time.Time) (changes []change) {
	add := func(g group, amount int) {
		g.currency = "USD"
		changes = append(changes, change{group: g, at: at.UnixMilli(), figures: figures{additions: 1, spent: int64(amount)}})
	}

	for _, c := range []class{wallets, giftCards, walletShares} {
		add(group{class: c}, n)
	}
	for i := range n {
		id := campaignNumber(i)
		for _, c := range []class{campaigns, campaignShares, campaignSales, sharedSales} {
			add(group{class: c, funder: id.Funder, key: id.Key}, i+1)
		}
	}
	return changes
}

func storeOf(t *testing.T, changes []change) (*Store, *kvtest.Counter) {
	t.Helper()
	rows := map[rowID]*figures{}
	for i := range changes {
		c := &changes[i]
		c.eachRow("shop", 0, func(id rowID) { addTo(rows, id, &c.figures) })
	}

	counter := kvtest.Counting(&memkv.Store{})
	s := New(&db.DB{KV: counter, Clock: time.Now}, nil)
	err := s.db.Transact(t.Context(), func(tx kv.Tx, _ kv.Attempt) error {
		s.putRows(tx, rows)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return s, counter
}

// twoDays begin at 03:00 UTC, so they are read by quarter of an hour. The second ends within a span of five seconds.
var twoDays = []report.Period{
	{From: february.Add(3 * time.Hour), Cutoff: february.Add(27*time.Hour - time.Millisecond), Zone: time.UTC},
	{From: february.Add(27 * time.Hour), Cutoff: february.Add(50*time.Hour + time.Second), Zone: time.UTC},
}

func TestScanFindsEachRowOfItsScopeOnce(t *testing.T) {
	// A span has 4n+3 rows, so 31 and 32 lie on either side of crowdedRows.
	var changes []change
	for i, n := range []int{1, 31, 32, 2, 300, 33, 20, 20, 20, 140, 1} {
		later := time.Duration(i) * 15 * time.Minute
		for _, start := range []time.Time{february.AddDate(0, -i-1, 0), twoDays[0].From.Add(-time.Hour)} {
			changes = append(changes, changesOf(n, start.Add(later))...)
		}
	}
	changes = append(changes, changesOf(40, twoDays[1].Cutoff)...)
	s, _ := storeOf(t, changes)

	only := func(numbers ...int) map[ledger.BudgetID]bool {
		set := map[ledger.BudgetID]bool{}
		for _, i := range numbers {
			set[campaignNumber(i)] = true
		}
		return set
	}
	for name, scope := range map[string]Scope{
		"a whole report":          {Campaigns: true, Wallets: true},
		"wallets":                 {Wallets: true},
		"a funder":                {Campaigns: true, Funder: "acme"},
		"a campaign's report":     {Campaigns: true, Only: only(2)},
		"all sales":               {Sales: true},
		"the first campaign":      {Sales: true, Only: only(0)},
		"the last campaign":       {Sales: true, Only: only(99)},
		"a name that begins more": {Sales: true, Only: only(1)},
		"distant campaigns":       {Sales: true, Only: only(10, 298, 97)},
		"an unknown campaign":     {Sales: true, Only: only(5000)},
	} {
		scope.Tenant = "shop"
		want := NewTotals(scope, twoDays)
		for i := range changes {
			want.add(&changes[i])
		}

		got := NewTotals(scope, twoDays)
		if err := s.readRows(t.Context(), got, 0); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got.groups, want.groups) {
			t.Errorf("%s: the figures of %d groups differ from those of the %d that were added", name, len(got.groups), len(want.groups))
		}
	}
}

func TestScanDoesNotSeekInSmallSpans(t *testing.T) {
	// Ten campaigns sell in each quarter of an hour of a day.
	var changes []change
	for i := range 96 {
		changes = append(changes, changesOf(10, twoDays[0].From.Add(time.Duration(i)*15*time.Minute))...)
	}
	s, counter := storeOf(t, changes)

	scope := Scope{Tenant: "shop", Sales: true, OmitEarlier: true, Only: map[ledger.BudgetID]bool{campaignNumber(3): true}}
	before := counter.Counts()
	if err := s.readRows(t.Context(), NewTotals(scope, twoDays[:1]), 0); err != nil {
		t.Fatal(err)
	}

	// The pages of 128, 256, 512, 1024, 2048 and the rest hold 96 * 43 rows.
	if got := counter.Counts().Sub(before).Reads(); got != 6 {
		t.Errorf("the day takes %d reads, want 6", got)
	}
}
