package server

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// maxCartGates is the number of tenants whose gates are remembered.
const maxCartGates = 16384

// cartGates holds back each tenant's new carts and charges during an overload. They wait on the node that was called,
// before their first step, so no gate refuses a cart between its steps or after forwarding.
type cartGates struct {
	shed          map[shedding.Kind]prometheus.Counter
	maxCheckCalls int
	distance      func() time.Duration
	queued        atomic.Int64 // calls at all gates
	lastOverrun   atomic.Pointer[shedding.Gate]

	mu       sync.Mutex
	byTenant capped.Map[string, *shedding.Gate]
}

func newCartGates(cfg Config, deps *Deps) *cartGates {
	total := promauto.With(deps.Registerer).NewCounterVec(prometheus.CounterOpts{
		Name: "coffer_rpc_shed_total", Help: "New work refused during an overload, by kind: check for codes and views of carts, and hold for carts, reserves and charges.",
	}, []string{"kind"})

	shed := map[shedding.Kind]prometheus.Counter{}
	for _, kind := range []shedding.Kind{shedding.NewWork, shedding.Check} {
		shed[kind] = total.WithLabelValues(kind.String())
	}

	// A tenant may use half of MaxCalls. Its waiting checks leave a quarter of that to reads and reports of payments.
	return &cartGates{shed: shed, maxCheckCalls: cfg.MaxCalls * 3 / 8, distance: deps.Store.Distance}
}

func (g *cartGates) of(tenant string) *shedding.Gate {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.byTenant[tenant] == nil {
		opened := shedding.New(g.maxCheckCalls)
		opened.Distance, opened.Queued = g.distance, &g.queued
		g.byTenant.Put(tenant, opened, maxCartGates)
	}
	return g.byTenant[tenant]
}

// HasWaitingWork reports whether any tenant's new work is waiting, because the node runs as much as it can.
func (s *Server) HasWaitingWork() bool { return s.carts.queued.Load() > 0 }

// do runs work once the gate of the caller's tenant lets it in, or returns why it is refused. See [shedding.Gate.Do].
func (g *cartGates) do(ctx context.Context, kind shedding.Kind, items int, work func()) *ledger.Rejection {
	// A resent call is no new work: its order may have been paid and shipped before the restore.
	if callerFrom(ctx).Resent {
		work()
		return nil
	}

	r := g.of(tenantOf(ctx)).Do(ctx, kind, items, work)
	if r != nil && r.Code == ledger.Overloaded {
		g.shed[kind].Add(float64(items))
	}
	return r
}

// gatedExecutor is the wrapper that makes new work wait at its tenant's gate during an overload, and refuses what cannot
// start in time. Other calls, such as a CommitOrder or a Settle, pass at once, so that what has begun ends first.
type gatedExecutor struct {
	next  Executor
	gates *cartGates
	shard Shard
}

// DoAll implements Executor.
func (e gatedExecutor) DoAll(ctx context.Context, cmds []ledger.Command) (replies []ledger.Reply) {
	if !isNewWork(cmds) {
		return e.next.DoAll(ctx, cmds)
	}

	r := e.gates.do(ctx, shedding.NewWork, len(cmds), func() { replies = e.next.DoAll(ctx, cmds) })
	if r == nil {
		return replies
	}

	replies = make([]ledger.Reply, len(cmds))
	for i := range replies {
		replies[i].Err = r
		e.shard.MaybeSkipBenefit(&cmds[i], &replies[i])
	}
	return replies
}

// isNewWork reports whether a call consists only of HoldOrder, Reserve, Hold and Charge commands. Delivered work is not new.
func isNewWork(cmds []ledger.Command) bool {
	for i := range cmds {
		if op := cmds[i].Op; op != ledger.OpHoldOrder && !op.Opens() || cmds[i].Delivered {
			return false
		}
	}
	return len(cmds) > 0
}
