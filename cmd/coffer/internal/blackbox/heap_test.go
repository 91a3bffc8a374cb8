//go:build cgo

package blackbox

import (
	"math"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
)

func TestGoMemory(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	for all, want := range map[uint64]int64{256 * mib: 128 * mib, 1024 * mib: 512 * mib, 4096 * mib: 3584 * mib, math.MaxUint64: math.MaxInt64} {
		if got := heap.GoMemory(all); got != want {
			t.Errorf("of %d MiB Go may use %d, want %d", all/mib, got/mib, want/mib)
		}
	}
}
