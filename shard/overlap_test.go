package shard

import (
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// While a batch waits for its sync, the bucket decides one more. That batch sees the reservations and the balance
// of the first, and no caller gets a reply before the sync.
func TestNextBatchIsDecidedDuringTheSync(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "only that engine overlaps transactions")
	synctest.Test(t, func(t *testing.T) {
		faults := &embedded.Faults{}
		g := newGate(testengine.Embedded(t, vfs.NewMem(), faults))
		h := execute(DefaultConfig(), g, storetest.Open(t, g, store.Options{}))
		minOverlap := h.cfg.minOverlap()
		funds := minOverlap + 3
		id := h.funded("b", 1, int64(funds), ledger.Policy{})
		synctest.Wait()
		before, release := h.Stats().Batches, faults.HoldSync()
		replies := make(chan []ledger.Reply, 3)
		send := func(first int) {
			cmds := make([]ledger.Command, minOverlap)
			for i := range cmds {
				cmds[i] = reserve(id, first+i, 1)
			}
			free := maxBatches - h.limiter.running
			for range free { // form no batch until all commands are queued
				h.limiter.acquire("other")
			}
			go func() { replies <- h.DoAll(t.Context(), cmds) }()
			synctest.Wait()
			for range free {
				h.limiter.release()
			}
			synctest.Wait()
		}
		send(0)
		send(minOverlap - 1) // repeats the last order of the first batch
		send(100)
		if begun, queued := h.Stats().Batches-before, h.queued(ledger.BucketID{Budget: id}); begun != 2 || queued != minOverlap || len(replies) != 0 {
			t.Errorf("before the sync, %d batches began, %d commands are queued and %d calls have replies; want 2, %d and 0", begun, queued, len(replies), minOverlap)
		}
		release()
		accepted, replayed := 0, 0
		for range cap(replies) {
			for _, r := range <-replies {
				switch {
				case r.Err != nil:
					h.code(r.Err, ledger.InsufficientBudget)
				case r.Result.Replayed:
					replayed++
				default:
					accepted++
				}
			}
		}
		synctest.Wait()
		if stats := h.Stats(); accepted != funds || replayed != 1 || h.totals(id).Available != 0 || stats.Conflicts != 0 || stats.Queues != 0 {
			t.Errorf("%d accepted and %d replayed, want %d and 1; balances %+v, stats %+v", accepted, replayed, funds, h.totals(id), stats)
		}
	})
}
