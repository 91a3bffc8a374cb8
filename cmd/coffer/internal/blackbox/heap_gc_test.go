package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
)

func TestGarbageIsBounded(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{0: 400, 24 << 20: 400, 48 << 20: 200, 96 << 20: 100, 192 << 20: 50, 1 << 30: 50} {
		if got := heap.GCPercentFor(live); got != want {
			t.Errorf("GOGC is %d with %d MiB live, want %d", got, live>>20, want)
		}
	}
}
