package scan

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/due"
)

// A wrapper such as struct{ RegionStore } hides the methods that its interface lacks. TestReconcilePasses covers an
// Orders without optional methods, and TestNewDifferenceFreezesSoon a Verifier.

func TestWrappedBudgetsAreAllRead(t *testing.T) {
	t.Parallel()
	l := openTestLedger(t)
	l.funded("spring", 2, 100, ledger.Policy{})
	wrapped := struct{ Budgets }{l.store}

	page, err := campaignsOf(wrapped)(t.Context(), nil, 10, func(*ledger.Budget) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	if len(page.Budgets) != 1 {
		t.Errorf("read %d budgets, want 1", len(page.Budgets))
	}
	if format := formatOf(wrapped)(); format != 0 {
		t.Errorf("the format is %d, want 0 for unknown", format)
	}
}

func TestWrappedWorkIndexSkipsNoLane(t *testing.T) {
	t.Parallel()
	l := openTestLedger(t)

	lanesOf := func(idx WorkIndex) []due.Lane {
		w, err := NewWork(DefaultWorkConfig(), idx, nil, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		return w.lanesToScan(t.Context())
	}

	if got := lanesOf(l.store.Due); len(got) != 0 {
		t.Errorf("an empty store scans the lanes %v, want none", got)
	}

	all := []due.Lane{due.LaneLeased, due.LaneFacts, due.LaneFinished}
	if got := lanesOf(struct{ WorkIndex }{l.store.Due}); !slices.Equal(got, all) {
		t.Errorf("a wrapped store scans the lanes %v, want %v", got, all)
	}
}

// sharesOn returns the region's scanner on the given store. Its RegionCaller has no optional methods.
func (l *testRegion) sharesOn(store RegionStore) *Shares {
	l.t.Helper()
	s, err := NewShares(DefaultSharesConfig(), l.store, store, l, l.Executor, zerolog.Nop())
	if err != nil {
		l.t.Fatal(err)
	}
	return s
}

func TestWrappedRegionStoreSharesOnlyFunds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		eu := openNetwork(t, 1, 1000, "eu", "us").at["eu"]
		s := eu.sharesOn(struct{ RegionStore }{eu.store.Regions})

		if err := s.Pass(t.Context()); err != nil {
			t.Errorf("Pass: %v", err)
		}
		if err := s.Sync(t.Context(), shared, "us"); !errors.Is(err, errNoSettings) {
			t.Errorf("Sync: got %v, want %v", err, errNoSettings)
		}
		if _, _, err := s.ConfirmLimit(t.Context(), "t", "all"); !errors.Is(err, errNoSettings) {
			t.Errorf("ConfirmLimit: got %v, want %v", err, errNoSettings)
		}
		if _, err := s.Histories(t.Context(), shared, nil, nil); !errors.Is(err, errNoHistory) {
			t.Errorf("Histories: got %v, want %v", err, errNoHistory)
		}
	})
}

func TestPlainRegionCallerIsOnlyPolled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		eu := openNetwork(t, 1, 1000, "eu", "us").at["eu"]
		s := eu.sharesOn(eu.store.Regions)

		confirmed, _, err := s.ConfirmState(t.Context(), shared)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(confirmed, []string{"us"}) {
			t.Errorf("the regions %v confirm the state, want us", confirmed)
		}

		time.Sleep(time.Minute)
		h, err := s.Histories(t.Context(), shared, []time.Time{time.Now().Add(-time.Second)}, nil)
		if err != nil {
			t.Fatal(err)
		}

		var missing []string
		for _, share := range h.Missing {
			missing = append(missing, share.Region)
		}
		if !slices.Equal(missing, []string{"us"}) {
			t.Errorf("the histories of %v are missing, want us", missing)
		}
	})
}
