package shard

import (
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// Two independent nodes send the same commands to one busy bucket. Each command takes effect once, and no money is
// lost.
func TestTwoNodesOnOneBucket(t *testing.T) {
	a := open(t, DefaultConfig())
	b := a.newPeer(store.Options{Writer: "n2"})
	id := a.funded("hot", 1, 1_000_000, ledger.Policy{})
	const orders = 200
	var wg sync.WaitGroup
	first := make([]int, orders)
	var mu sync.Mutex
	for _, node := range []*harness{a, b} {
		for i := range orders {
			wg.Go(func() {
				for _, c := range []ledger.Command{reserve(id, i, 10), {Op: ledger.OpCommit, Key: orderKey(i), Budget: id}} {
					r, err := doWithRetry(node.Executor, c)
					if err != nil {
						t.Error(err)
						return
					}
					if c.Op == ledger.OpCommit && !r.Replayed {
						mu.Lock()
						first[i]++
						mu.Unlock()
					}
				}
			})
		}
	}
	wg.Wait()
	for i, n := range first {
		if n != 1 {
			t.Errorf("order %d: %d first answers to its commit, want 1", i, n)
		}
	}
	if got := a.totals(id); got != (ledger.Balances{Funded: 1_000_000, Available: 998_000, Committed: 2000}) {
		t.Errorf("totals %+v", got)
	}
	es := a.store.AllEntries(id)
	if r, c := count(es, ledger.EntryReserve), count(es, ledger.EntryCommit); r != orders || c != orders {
		t.Errorf("%d RESERVE and %d COMMIT entries, want %d each", r, c, orders)
	}
	b.store.Audit()
}

// A budget change on one node applies to the next command on every other node, even if that node has the budget
// cached.
func TestChangeCountsOnTheOtherNode(t *testing.T) {
	a := open(t, DefaultConfig())
	b := a.newPeer(store.Options{Writer: "n2"})
	id := a.funded("spring", 4, 1000, ledger.Policy{})
	b.must(reserve(id, 1, 10))
	change := func(key string, parts ledger.Changes, p ledger.Policy) {
		t.Helper()
		a.must(ledger.Command{Op: ledger.OpUpdate, Budget: id, ID: key, Changes: parts, Policy: p})
	}
	change("skip", ledger.ChangeOnUnavailable, ledger.Policy{OnUnavailable: ledger.SkipBenefit})
	b.must(reserve(id, 2, 10))
	a.gate.mu.Lock()
	a.gate.away = 1000
	a.gate.mu.Unlock()
	if r := b.must(reserve(id, 3, 10)); !r.Skipped {
		t.Errorf("while the store is away a reserve is answered with %+v", r)
	}
	a.gate.mu.Lock()
	a.gate.away = 0
	a.gate.mu.Unlock()
	change("end", ledger.ChangeEnds, ledger.Policy{Ends: a.store.Now().Add(-time.Second)})
	b.refused(reserve(id, 4, 10), ledger.BudgetEnded)
	b.must(ledger.Command{Op: ledger.OpCommit, Key: orderKey(1)})
	a.store.Audit()
}

// A node that forwards all of a campaign's commands would otherwise never take its part of the new buckets.
func TestForwardingNodeLearnsOfAReshard(t *testing.T) {
	farTest(t, func(t *testing.T, a, b farNode) {
		id := a.limited("hot", 1, 1000)
		b.SetPeers(&peers{node: "a", answer: func(_ int, cmds []ledger.Command) ([]ledger.Reply, error) {
			defer time.Sleep(trip) // the way back
			return a.Local().DoAll(t.Context(), cmds), nil
		}})
		b.must(reserve(id, 0, 1))

		a.must(ledger.Command{Op: ledger.OpReshard, Budget: id, Buckets: 6, ID: "spread"})
		for i := 1; i <= measureEvery; i++ {
			b.must(reserve(id, i, 1))
		}
		if got := b.router.cached(id).Buckets(); got != 6 {
			t.Errorf("it routes to %d buckets, want 6", got)
		}
	})
}
