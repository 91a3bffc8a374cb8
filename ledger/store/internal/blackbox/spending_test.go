package blackbox

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A history shows the budget's totals across all buckets, from before the first entry to after the last.
func TestHistory(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	hour := func(n float64) time.Time { return storetest.Start.Add(time.Duration(n * float64(time.Hour))) }
	s.Clock.Advance(time.Hour)
	s.Must(storetest.Create("spring", 4, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1000))
	s.Clock.Advance(time.Hour)
	for _, order := range []string{"a", "b", "c", "d", "e"} {
		s.Must(storetest.Reserve("spring", order, 20))
	}
	s.Clock.Advance(time.Hour)
	s.Must(storetest.On(ledger.OpCommit, "a", "", 0), storetest.On(ledger.OpRelease, "b", "", 0))
	at := []time.Time{hour(0), hour(1), hour(1.5), hour(2), hour(2.5), hour(3), hour(9)}
	budget, had, err := s.Spending(context.Background(), storetest.Budget("spring"), at)
	if err != nil || budget.Currency != "BRL" {
		t.Fatalf("%+v, %v", budget, err)
	}
	var available []int64
	for _, b := range had {
		available = append(available, b.Available)
	}
	if want := []int64{0, 1000, 1000, 900, 900, 920, 920}; !slices.Equal(available, want) {
		t.Errorf("available %v, want %v", available, want)
	}
	if last := had[len(had)-1]; last != s.Totals(storetest.Budget("spring")) {
		t.Errorf("the last moment has %+v, the budget %+v", last, s.Totals(storetest.Budget("spring")))
	}
	_, _, err = s.Spending(context.Background(), storetest.Budget("none"), at)
	storetest.WantCode(t, ledger.BudgetNotFound, err)
}
