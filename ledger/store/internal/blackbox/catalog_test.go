package blackbox

import (
	"fmt"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

func wantBudgets(t *testing.T, got []views.Budget, err error, want ...string) {
	t.Helper()
	var names []string
	for i := range got {
		names = append(names, got[i].ID.String())
	}
	if err != nil || !slices.Equal(names, want) {
		t.Errorf("got %q, want %q: %v", names, want, err)
	}
}

// The first page has the first campaign before, during and after the build of the index, and its token stays valid.
func TestCampaignsBehindManyWallets(t *testing.T) {
	t.Parallel()

	// The store has the wallet acct, and the campaigns summer and winter.
	s := storetest.OpenSaved(t, "testdata/format4-budgets.gz")
	row := s.Rows(kv.KeyRange(s.Keys.Budget(budgetID("acct"))))[0]
	s.Tamper(func(tx kv.Tx) {
		for i := range 5000 {
			tx.Set(s.Keys.Budget(budgetID(fmt.Sprint("acct-", i))), row.Value)
		}
	})

	first, token, err := s.Budgets(t.Context(), "t1", db.Page{Size: 1})
	wantBudgets(t, first, err, "summer")

	s.Must(create("zenith", 1, ledger.Policy{}))
	for more := true; more; {
		if _, more, err = s.Lists.Follow(t.Context()); err != nil {
			t.Fatal(err)
		}
		first, _, err := s.Budgets(t.Context(), "t1", db.Page{Size: 1})
		wantBudgets(t, first, err, "summer")
		rest, _, err := s.Budgets(t.Context(), "t1", db.Page{Token: token})
		wantBudgets(t, rest, err, "winter", "zenith")
	}

	page, err := s.Campaigns(t.Context(), nil, 3, func(*ledger.Budget) bool { return true })
	wantBudgets(t, page.Budgets, err, "summer", "winter", "zenith")
}

func TestOnlyOpenWalletsWithAlertsAreWatched(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	indexAll(s)
	alert := ledger.Policy{AlertDry: day}
	s.Must(wallet("closed", alert), wallet("plain", ledger.Policy{}), wallet("watched", alert), onBudget(ledger.OpClose, "closed", "c", 0))

	page, err := s.WatchedWallets(t.Context(), nil, 10, func(*ledger.Budget) bool { return true })
	wantBudgets(t, page.Budgets, err, "watched")
}
