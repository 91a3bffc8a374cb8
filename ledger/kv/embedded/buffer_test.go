package embedded

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Values stay intact after their transaction ends and its buffers are reused.
func TestValuesOutliveTheirTransaction(t *testing.T) {
	s := mustOpen(t, memOptions(vfs.NewMem()))
	set(t, s, "stored", []byte("in the store"))
	tx := begin(t, s)
	tx.Set([]byte("own"), []byte("by itself"))
	stored, _, err := tx.Get([]byte("stored")).Wait()
	own, _, ownErr := tx.Get([]byte("own")).Wait()
	if err := errors.Join(err, ownErr); err != nil {
		t.Fatal(err)
	}
	tx.Cancel()
	for range 3 {
		set(t, s, "others", []byte("something else, longer than both"))
	}
	if string(stored) != "in the store" || string(own) != "by itself" {
		t.Errorf("the values are %q and %q now", stored, own)
	}
}

// A queued commit is applied unchanged even if its caller stops waiting.
func TestCallerLeavesACommitThatIsQueued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opt := memOptions(vfs.NewMem())
		opt.Faults = &Faults{}
		s := mustOpen(t, opt)
		release := opt.Faults.HoldSync()
		var commits sync.WaitGroup
		commit := func(ctx context.Context, key string, want error) {
			commits.Go(func() {
				tx, err := s.Begin(t.Context())
				if err != nil {
					t.Error(err)
					return
				}
				tx.Set([]byte(key), []byte("value of "+key))
				if _, err := tx.Commit(ctx); !errors.Is(err, want) {
					t.Errorf("%s: %v, want %v", key, err, want)
				}
			})
			synctest.Wait()
		}
		const filling, others = maxSyncing + 1, 10 // so that the next one stays in the queue
		for i := range filling {
			commit(t.Context(), fmt.Sprint("filling", i), nil)
		}
		ctx, leave := context.WithCancel(t.Context())
		commit(ctx, "left", context.Canceled)
		leave()
		synctest.Wait()
		for i := range others {
			commit(t.Context(), fmt.Sprint("other", i), nil)
		}
		release()
		commits.Wait()
		rows, _, err := begin(t, s).Range(kv.Range{Begin: []byte("a"), End: []byte("z")}, kv.RangeOptions{}).Wait()
		if err != nil || len(rows) != filling+1+others {
			t.Errorf("%d rows, %v", len(rows), err)
		}
		for _, row := range rows {
			if string(row.Value) != "value of "+string(row.Key) {
				t.Errorf("%s is %q", row.Key, row.Value)
			}
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}
