package scan

import (
	"testing"

	"github.com/rs/zerolog"
)

func TestEmptyLanesAreSkipped(t *testing.T) {
	t.Parallel()
	w, err := NewWork(DefaultWorkConfig(), openTestLedger(t).store.Due, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}

	if got := w.lanesToScan(t.Context()); len(got) != 0 {
		t.Errorf("an empty store scans the lanes %v, want none", got)
	}
}
