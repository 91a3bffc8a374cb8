package shard

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// commitFaults injects conflicts and lost responses, each at most twice in a row.
func commitFaults(seed uint64) func(int) (error, bool) {
	var mu sync.Mutex
	rnd := rand.New(rand.NewPCG(seed, 1))
	return func(int) (error, bool) {
		mu.Lock()
		defer mu.Unlock()
		switch rnd.IntN(12) {
		case 0, 1:
			return &kv.Error{Code: kv.CodeConflict, Op: "commit"}, false
		case 2:
			return &kv.Error{Code: kv.CodeCommitUnknown, Op: "commit"}, true
		case 3:
			return &kv.Error{Code: kv.CodeCommitUnknown, Op: "commit"}, false
		}
		return nil, false
	}
}

// Under overload, cancellation, peer failures, reshards and conflicts, every slot and queue is released, every reply
// matches its command, and no limit is exceeded.
func TestEverythingComesBack(t *testing.T) {
	const tenants, callers, calls = 4, 6, 60
	a, b, p, _ := pair(t)
	cfg := DefaultConfig()
	cfg.TotalLimit, cfg.QueueLimit, cfg.BatchLimit = 40, 12, 8
	for _, h := range []*harness{a, b} {
		h.cfg, h.pending, h.limiter.limit = cfg, cfg.admission(), 3
	}
	var budgets [tenants]ledger.BudgetID
	for i := range budgets {
		budgets[i] = a.fundedFor(fmt.Sprint("t", i), "b", 4)
		budgets[i].Tenant = fmt.Sprint("t", i)
	}
	toPeer := a.peerQueue("n2")
	var lost atomic.Int64
	p.answer = func(call int, cmds []ledger.Command) ([]ledger.Reply, error) {
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		switch call % 16 {
		case 5:
			go leave()
		case 2:
			lost.Add(1)
			b.Local().DoAll(ctx, cmds)
			return nil, errors.New("the answer was lost")
		}
		return b.Local().DoAll(ctx, cmds), nil
	}
	a.gate.answer = commitFaults(3)
	var accepted, most atomic.Int64
	var wg sync.WaitGroup
	for n := range tenants * callers {
		tenant, id := fmt.Sprint("t", n%tenants), budgets[n%tenants]
		at := []*harness{a, b}[n/tenants%2]
		rnd := rand.New(rand.NewPCG(5, uint64(n)))
		wg.Go(func() {
			for call := range calls {
				ctx, leave := context.WithCancel(t.Context())
				switch rnd.IntN(4) {
				case 0:
					go leave()
				case 1:
					go func() { runtime.Gosched(); leave() }()
				}
				var cmds []ledger.Command
				for i := range 1 + rnd.IntN(1+rnd.IntN(12)) {
					c := of(tenant, reserve(id, 100_000*n+100*call+i, int64(1+i)))
					cmds = append(cmds, c)
					if rnd.IntN(3) == 0 {
						cmds = append(cmds, ledger.Command{Op: ledger.OpCommit, Key: c.Key})
					}
				}
				if n < tenants && call%20 == 10 {
					cmds = []ledger.Command{of(tenant, ledger.Command{Op: ledger.OpReshard, Budget: id, Buckets: 1 + rnd.IntN(8), ID: fmt.Sprint("r", call)})}
				}
				toPeer.healthMu.Lock()
				toPeer.backoffUntil = time.Time{} // cancel the peer's backoff
				toPeer.healthMu.Unlock()
				for i, r := range at.DoAll(ctx, cmds) {
					accepted.Add(checkReply(t, &cmds[i], r))
				}
				most.Store(max(most.Load(), a.Stats().Pending))
				leave()
			}
		})
	}
	wg.Wait()
	a.gate.mu.Lock()
	a.gate.answer = nil
	a.gate.mu.Unlock()
	for _, h := range []*harness{a, b} {
		if err := h.Drain(t.Context()); err != nil {
			t.Fatal(err)
		}
		for s := h.Stats(); s.Queues > 0; s = h.Stats() { // batch slots are released shortly after the replies
			runtime.Gosched()
		}
		if s := h.Stats(); s.Pending != 0 || s.Tenants != 0 || s.TenantMost != 0 {
			t.Errorf("stats %+v", s)
		}
		h.limiter.mu.Lock()
		defer h.limiter.mu.Unlock()
		if h.limiter.running != 0 || h.limiter.waiting.Len() != 0 {
			t.Errorf("%d turns are still in use, and %d batches wait for one", h.limiter.running, h.limiter.waiting.Len())
		}
	}
	for toPeer.works() {
		runtime.Gosched()
	}
	if n := toPeer.chains.Len(); n != 0 {
		t.Errorf("%d commands wait for the other node", n)
	}
	if s := a.Stats(); accepted.Load() == 0 || s.Overloaded == 0 || s.Retries+b.Stats().Retries == 0 || s.Forwarded == 0 || lost.Load() == 0 {
		t.Errorf("%d commands were accepted, %d answers lost, and it was too quiet to tell: %+v", accepted.Load(), lost.Load(), s)
	}
	if most.Load() > int64(cfg.TotalLimit) {
		t.Errorf("%d commands were pending on the first node, which has %d slots", most.Load(), cfg.TotalLimit)
	}
	for _, id := range budgets {
		a.totals(id)
	}
	a.store.Audit()
}

func (p *peerQueue) works() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running
}

// checkReply checks that r belongs to c and reports whether c was accepted.
func checkReply(t *testing.T, c *ledger.Command, r ledger.Reply) int64 {
	var rej *ledger.Rejection
	switch {
	case c.Op == ledger.OpReshard: // may request the current bucket count
	case r.Err == nil && (r.Result.Key != c.Key || c.Op == ledger.OpReserve && r.Result.Outcome.Amount != c.Amount):
		t.Errorf("%s %s of %d got %+v", c.Op, c.Key, c.Amount, r.Result)
	case r.Err == nil:
		return 1
	case !errors.As(r.Err, &rej):
		t.Errorf("%s: %v", c.Op, r.Err)
	case rej.Code == ledger.Overloaded && (rej.RetryAfter <= 0 || rej.Field != "" && (rej.Value == "" || rej.Limit == "")):
		t.Errorf("%v says nothing of what to do", rej)
	case !rej.Code.Retryable() && rej.Code != ledger.ReservationNotFound:
		t.Errorf("%s %s: %v", c.Op, c.Key, rej)
	}
	return 0
}
