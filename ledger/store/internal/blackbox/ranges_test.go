package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// rangeCounter counts the range reads of a reader.
type rangeCounter struct {
	kv.Reader
	reads int
}

func (c *rangeCounter) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	c.reads++
	return c.Reader.Range(r, opt)
}

// Each range returns its own rows, and a set of ranges over an empty span costs one read.
func TestRanges(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Set(s.Keys.Meta("test").Uint(5).Str("a"), []byte("row"))
	s.Set(s.Keys.Meta("test").Uint(5).Str("b"), []byte("row"))
	for _, tc := range []struct {
		keys []uint64
		want string
	}{
		{nil, "[] rows in 0 reads"},
		{[]uint64{5}, "[2] rows in 1 reads"},
		{[]uint64{4, 1, 3}, "[0 0 0] rows in 1 reads"},
		{[]uint64{9, 5, 7}, "[0 2 0] rows in 4 reads"},
		{[]uint64{1, 5, 2}, "[0 2 0] rows in 4 reads"},
		{[]uint64{9, 1}, "[0 0] rows in 3 reads"},
	} {
		tx, err := s.Engine.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		r, found := &rangeCounter{Reader: tx}, []int{}
		for _, pending := range db.Ranges(r, tc.keys, kv.RangeOptions{}, func(k uint64) kv.Range { return s.Keys.Meta("test").Uint(k).All() }) {
			rows, _, err := pending.Wait()
			if err != nil {
				t.Error(err)
			}
			found = append(found, len(rows))
		}
		tx.Cancel()
		if got := fmt.Sprintf("%v rows in %d reads", found, r.reads); got != tc.want {
			t.Errorf("keys %v have %s, want %s", tc.keys, got, tc.want)
		}
	}
}
