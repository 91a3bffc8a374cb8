package embedded

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// children returns the range of the keys that extend a tuple.
func children(prefix string) kv.Range {
	return kv.Range{Begin: []byte(prefix + "\x00"), End: []byte(prefix + "\xff")}
}

// A filter must report every range that contains a written key, wherever the zero bytes are.
func TestFilterOfPrefixesHasNoFalseNegatives(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(5, 6))
	key := func() []byte {
		k := make([]byte, rng.IntN(6))
		for i := range k {
			k[i] = byte(rng.IntN(2))
		}
		return k
	}
	covered := 0
	for range 200 {
		f := &flushed{written: []*filter{newFilter(minMemTableBytes)}}
		var w writeSet
		for i := range uint64(3) {
			w.set(i, key(), nil)
		}
		f.written[0].add(&w)
		for range 100 {
			r := kv.Range{Begin: key(), End: key()}
			if bytes.Compare(r.Begin, r.End) >= 0 || !f.coversRange(0, r) {
				continue
			}
			covered++
			w.eachPoint(func(p point) {
				if (span{r.Begin, r.End}).contains(p.key) {
					t.Fatalf("key %x is missing from the range %x to %x", p.key, r.Begin, r.End)
				}
			})
		}
	}
	if covered < 100 {
		t.Errorf("the filter ruled out only %d ranges", covered)
	}
}

func TestEmptyRangesFromTables(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, memOptions(vfs.NewMem()))
	count := func(tx kv.Tx, prefix string, want int) {
		t.Helper()
		if rows, _, err := tx.Range(children(prefix), kv.RangeOptions{}).Wait(); err != nil || len(rows) != want {
			t.Fatalf("%q has %d rows, %v; want %d", prefix, len(rows), err, want)
		}
	}
	for _, key := range []string{"flushed\x00a", "cleared\x00a", "range\x00a", "gone\x00a"} {
		set(t, s, key, nil)
	}
	write(t, s, func(tx kv.Tx) { tx.Clear([]byte("gone\x00a")) })
	flushAll(t, s)
	before := begin(t, s)
	write(t, s, func(tx kv.Tx) {
		tx.Set([]byte("recent\x00a\x00b"), nil)
		tx.Clear([]byte("cleared\x00a"))
		tx.ClearRange(children("range\x00"))
	})
	after := begin(t, s)
	if !after.knownEmpty(children("absent\x00")) && !after.knownEmpty(children("gone\x00")) { // one may be a false positive
		t.Error("empty ranges are read from the snapshot")
	}
	for range 2 {
		for prefix, want := range map[string][2]int{"flushed": {1, 1}, "cleared": {1, 0}, "range": {1, 0}, "recent": {0, 1}, "gone": {0, 0}, "absent": {0, 0}} {
			count(before, prefix+"\x00", want[0])
			count(after, prefix+"\x00", want[1])
		}
		flushAll(t, s)
	}

	own, rival := begin(t, s), begin(t, s)
	own.Set([]byte("own\x00a"), nil)
	count(own, "own\x00", 1)
	count(rival, "own\x00", 0)
	rival.Set([]byte("other"), nil)
	if _, err := own.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := rival.Commit(t.Context()); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("a row was added to a range that was read as empty, and the commit returned %v", err)
	}
}
