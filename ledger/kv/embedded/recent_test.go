package embedded

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Write sets enter the history's map on demand and in any order, without hiding a conflict.
func TestHistoryIndexesOnDemand(t *testing.T) {
	t.Parallel()
	const hot, other = 1, 2 // key hashes
	history := recentWrites{points: map[uint64]kv.Version{}}
	for i, hash := range []uint64{other, hot, hot} {
		w := &writeSet{version: kv.Version(i + 1)}
		w.set(hash, []byte{byte(hash)}, nil)
		history.record(w)
	}
	check := func(hash uint64, at kv.Version, conflict bool, indexed int) {
		t.Helper()
		got := history.conflicts(&readSet{points: []point{{hash: hash}}}, at)
		if got != conflict || len(history.points) != indexed {
			t.Errorf("key %d read at %d: conflict %t with %d keys in the map, want %t with %d", hash, at, got, len(history.points), conflict, indexed)
		}
	}
	check(hot, 3, false, 0)
	check(other, 2, false, 1)
	check(other, 0, true, 2)
	check(hot, 2, true, 2) // version 2 was indexed after version 3
	history.forget(2)
	check(hot, 2, true, 1)
	history.forget(3)
	if history.keys != 0 || len(history.points) != 0 {
		t.Errorf("an empty history counts %d keys and has %d in its map", history.keys, len(history.points))
	}
}
