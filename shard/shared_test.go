package shard

import (
	"context"
	"runtime"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// reservesFor returns counts[i] one-unit reserves for bucket i. Order numbers start at first.
func (h *harness) reservesFor(id ledger.BudgetID, first int, counts ...int) (cmds []ledger.Command) {
	h.t.Helper()
	def, err := h.store.Definition(context.Background(), id)
	if err != nil {
		h.t.Fatal(err)
	}
	for bucket, n := range counts {
		for i := first; n > 0; i++ {
			if int(def.Route(orderKey(i)).Index) == bucket {
				cmds, n = append(cmds, reserve(id, i, 1)), n-1
			}
		}
	}
	return cmds
}

// Commands for several buckets of a budget share a transaction, but load is still counted per bucket.
func TestBucketsOfABudgetShareABatch(t *testing.T) {
	h := open(t, DefaultConfig())
	h.maxLanes = 1
	id := h.funded("b", 8, 8000, ledger.Policy{})
	cmds := h.reservesFor(id, 0, 2, 2, 2, 2, 2, 2, 2, 2)
	opened := h.gate.shut()
	h.start(reserve(id, 9999, 1))
	<-h.gate.waiting
	before := h.Stats().Batches
	answers := make(chan []ledger.Reply)
	go func() { answers <- h.DoAll(context.Background(), cmds) }()
	for queued := 0; queued < len(cmds); runtime.Gosched() {
		queued = 0
		for _, n := range h.waiting(id) {
			queued += n
		}
	}
	opened()
	for i, r := range <-answers {
		if r.Err != nil {
			t.Errorf("command %d: %v", i, r.Err)
		}
	}
	if n := h.Stats().Batches - before; n != 1 {
		t.Errorf("%d batches for what waited for 8 buckets, want 1", n)
	}
	for i, l := range h.Loads(id) {
		if l.Commands < 2 {
			t.Errorf("bucket %d counts %d commands, want at least 2", i, l.Commands)
		}
	}
	if got := h.totals(id); got.Reserved != 17 {
		t.Errorf("%d units are reserved, want 17", got.Reserved)
	}
}

// A corrupt bucket row fails only that bucket's commands in a shared batch.
func TestDamagedBucketHarmsNoOther(t *testing.T) {
	h := open(t, DefaultConfig())
	h.maxLanes = 1
	id := h.funded("b", 8, 8000, ledger.Policy{})
	cmds := h.reservesFor(id, 0, 2, 2, 2, 2, 2, 2, 2, 2)
	h.store.Set(h.store.Keys.Bucket(ledger.BucketID{Budget: id, Index: 5}), []byte{schema.CodecVersion, 1})
	for i, r := range h.DoAll(context.Background(), cmds) {
		switch {
		case i/2 == 5:
			h.code(r.Err, ledger.Corrupt)
		case r.Err != nil:
			t.Errorf("command %d on bucket %d: %v", i, i/2, r.Err)
		}
	}
}

// Isolating a damaged bucket takes few transactions, however its commands are interleaved.
func TestDamagedBucketCostsOthersLittle(t *testing.T) {
	h := open(t, DefaultConfig())
	h.maxLanes = 1
	id := h.funded("b", 8, 8000, ledger.Policy{})
	cmds := make([]ledger.Command, 512)
	for i := range cmds {
		cmds[i] = reserve(id, i, 1)
	}
	h.store.Set(h.store.Keys.Bucket(ledger.BucketID{Budget: id, Index: 5}), []byte{schema.CodecVersion, 1})
	before := h.Stats().Batches
	h.DoAll(context.Background(), cmds)
	if n := h.Stats().Batches - before; n > 200 { // two for each of its 64 commands, plus overhead
		t.Errorf("%d transactions for 512 commands, of which an eighth is on a damaged bucket", n)
	}
}

// A budget resharded by an older release is routed by its current epoch, even after a duplicate Create returns the
// original definition.
func TestRouterLearnsOfEarlierReshards(t *testing.T) {
	var r router
	id := ledger.BudgetID{Tenant: "t1", Key: "b"}
	for _, epoch := range []uint32{1, 2, 1} {
		r.updateCache(&ledger.Budget{ID: id, Epoch: ledger.Epoch{Number: epoch, Buckets: uint16(epoch)}})
	}
	if got := r.cached(id).Epoch.Number; got != 2 {
		t.Errorf("it is routed by epoch %d", got)
	}
}
