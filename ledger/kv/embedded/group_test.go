package embedded

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TestGroupMembersMeet blocks syncs to force large groups, then replays the transactions in stamp order. Members of
// one group and of unsynced groups must behave as if they ran serially.
func TestGroupMembersMeet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opt := memOptions(vfs.NewMem())
		opt.Faults = &Faults{}
		s := mustOpen(t, opt)
		if err := put(t, s, "seen"); err != nil {
			t.Fatal(err)
		}
		release := opt.Faults.HoldSync()
		defer release()
		const n = 60
		type result struct {
			stamp kv.Stamp
			err   error
			kind  int
		}
		results := make([]result, n)
		var wg sync.WaitGroup
		start := func(from, to int) {
			for i := from; i < to; i++ {
				wg.Go(func() {
					results[i].kind = i % 6
					tx, err := s.Begin(context.Background())
					if err != nil {
						t.Error(err)
						return
					}
					memberOp(tx, i)
					results[i].stamp, results[i].err = tx.Commit(context.Background())
				})
			}
			synctest.Wait()
		}
		// The first third waits in unsynced groups. The pipeline then fills up, so the rest form one group.
		start(0, n/3)
		for i := range maxSyncing + 1 {
			wg.Go(func() {
				if err := put(t, s, fmt.Sprint("filler", i)); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		start(n/3, n)
		if got := s.Stats().Commits; got != 1 {
			t.Errorf("%d commits acknowledged while the sync is held, want the one before", got)
		}
		release()
		wg.Wait()
		if st := s.Stats(); st.LargestGroup < n/2 {
			t.Errorf("largest group has %d members: the test shows nothing", st.LargestGroup)
		}
		order := make([]int, n)
		for i := range order {
			order[i] = i
		}
		slices.SortFunc(order, func(a, b int) int { return results[a].stamp.Compare(results[b].stamp) })
		var sum, value byte
		readers := 0
		for _, i := range order {
			r := results[i]
			if r.kind == 5 {
				if r.err == nil {
					readers++
				} else if !errors.Is(r.err, kv.ErrConflict) {
					t.Error(r.err)
				}
				continue
			}
			if r.err != nil {
				t.Error(r.err)
			}
			switch r.kind {
			case 0, 1:
				sum++
			case 2:
				sum = byte(i)
			case 3, 4:
				sum = 0
			}
			value = sum
		}
		if readers != 1 {
			t.Errorf("%d of the transactions that read and write one key committed, want one", readers)
		}
		tx, _ := s.Begin(context.Background())
		got, ok, err := tx.Get([]byte("sum")).Wait()
		if err != nil || (ok && got[0] != value) || (!ok && value != 0) {
			t.Errorf("sum is %v (%v, %v), want %d", got, ok, err, value)
		}
		tx.Cancel()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestAddsMeetAcrossALargeGroup has the first and last members of a large group add to the same counter.
func TestAddsMeetAcrossALargeGroup(t *testing.T) {
	for _, members := range []int{2, maxGroupTxs/2 + 1, maxGroupTxs} {
		t.Run(fmt.Sprint(members), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opt := memOptions(vfs.NewMem())
				opt.Faults = &Faults{}
				s := mustOpen(t, opt)
				set(t, s, "counter", binary.LittleEndian.AppendUint64(nil, 1000))
				release := opt.Faults.HoldSync()
				defer release()
				var wg sync.WaitGroup
				add := func(key string) {
					wg.Go(func() {
						tx, err := s.Begin(t.Context())
						if err != nil {
							t.Error(err)
							return
						}
						tx.Add([]byte(key), binary.LittleEndian.AppendUint64(nil, 1))
						if _, err := tx.Commit(t.Context()); err != nil {
							t.Error(err)
						}
					})
					synctest.Wait()
				}
				for i := range maxSyncing + 1 { // fill the pipeline, so that the rest is one group
					add(fmt.Sprint("filler", i))
				}
				add("counter")
				for i := range members - 2 {
					add(fmt.Sprint("other", i))
				}
				add("counter")
				release()
				wg.Wait()
				if got := s.Stats().LargestGroup; got != uint64(members) {
					t.Errorf("largest group has %d members, want %d", got, members)
				}
				tx, err := s.Begin(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				got, _, err := tx.Get([]byte("counter")).Wait()
				if err != nil {
					t.Fatal(err)
				}
				if n := binary.LittleEndian.Uint64(got); n != 1002 {
					t.Errorf("counter is %d, want 1002", n)
				}
				tx.Cancel()
				if err := s.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// memberOp runs the operation of transaction i: an add, a set, a point or range clear, or a read-modify-write of a
// shared key.
func memberOp(tx kv.Tx, i int) {
	sum := []byte("sum")
	switch i % 6 {
	case 0, 1:
		tx.Add(sum, []byte{1})
	case 2:
		tx.Set(sum, []byte{byte(i)})
	case 3:
		tx.Clear(sum)
	case 4:
		tx.ClearRange(kv.Range{Begin: []byte("s"), End: []byte("t")})
		tx.Set([]byte("seen"), nil)
	case 5:
		tx.Get([]byte("unique")).Wait()
		tx.Set([]byte("unique"), fmt.Append(nil, i))
	}
}

func TestAddsToOneKeyAreCombined(t *testing.T) {
	t.Parallel()
	s := openWithKeys(t, nil)
	set(t, s, "n", []byte{200, 0})
	tx := begin(t, s)
	for range 100 {
		tx.Add([]byte("n"), []byte{3, 0})
		tx.Add([]byte("other"), []byte{1})
	}
	tx.Add([]byte("n"), []byte{0, 0, 1}) // a different width
	if n := len(tx.writes.ops); n != 3 {
		t.Errorf("%d operations are buffered, want 3", n)
	}
	if _, err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	want(t, begin(t, s), "n", "\xf4\x01\x01") // 500 + 1<<16
	want(t, begin(t, s), "other", "\x64")
}
