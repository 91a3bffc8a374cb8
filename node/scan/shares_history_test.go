package scan

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

func TestRegionWithoutAHistoryIsMissing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		eu := openNetwork(t, 1, 1000, "eu", "us").at["eu"]
		s, err := NewShares(DefaultSharesConfig(), eu.store, eu.store.Regions, eu, eu.Executor, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}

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
