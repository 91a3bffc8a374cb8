package rpc

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/capped"
	"github.com/coffer-ledger/coffer/rpc/internal/shedding"
)

const (
	// maxCombinedCarts is the most holds that the clients combine. A larger call is a bulk load, which its sender paces.
	maxCombinedCarts = 64
	// maxCartGates is the number of tenants whose gates are remembered.
	maxCartGates = 16384
)

// cartGates holds back each tenant's new carts during an overload. They wait on the node that was called, before their
// first step, so a cart that has entered is not refused between its steps or after forwarding.
type cartGates struct {
	shed          *prometheus.CounterVec
	maxCheckCalls int
	distance      func() time.Duration // may be nil

	mu       sync.Mutex
	byTenant capped.Map[string, *shedding.Gate]
}

func newCartGates(cfg Config, deps *Deps) *cartGates {
	shed := promauto.With(deps.Registerer).NewCounterVec(prometheus.CounterOpts{
		Name: "coffer_rpc_shed_total", Help: "Holds of carts and checks of codes refused during an overload, by kind.",
	}, []string{"kind"})
	shed.WithLabelValues(shedding.Hold.String())
	shed.WithLabelValues(shedding.Check.String())

	// A tenant may use half of MaxCalls. Its waiting checks leave a quarter of that to reads and reports of payments.
	return &cartGates{shed: shed, maxCheckCalls: cfg.MaxCalls * 3 / 8, distance: deps.Distance}
}

func (g *cartGates) of(tenant string) *shedding.Gate {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.byTenant[tenant] == nil {
		opened := shedding.New(g.maxCheckCalls)
		opened.Distance = g.distance
		g.byTenant.Put(tenant, opened, maxCartGates)
	}
	return g.byTenant[tenant]
}

// do runs work once the gate of the caller's tenant lets it in, or returns why it is refused. See [shedding.Gate.Do].
func (g *cartGates) do(ctx context.Context, kind shedding.Kind, items int, work func()) *ledger.Rejection {
	r := g.of(tenantOf(ctx)).Do(ctx, kind, items, work)
	if r != nil && r.Code == ledger.Overloaded {
		g.shed.WithLabelValues(kind.String()).Add(float64(items))
	}
	return r
}

// gatedExecutor is the wrapper that makes new carts wait at their tenant's gate during an overload, and refuses those that
// cannot start in time. It holds back only calls that consist of HoldOrder commands. Others, such as a CommitOrder, pass
// at once, so that paid orders go first.
type gatedExecutor struct {
	next  Executor
	gates *cartGates
}

// DoAll implements Executor.
func (e gatedExecutor) DoAll(ctx context.Context, cmds []ledger.Command) (replies []ledger.Reply) {
	if !areNewCarts(cmds) {
		return e.next.DoAll(ctx, cmds)
	}

	r := e.gates.do(ctx, shedding.Hold, len(cmds), func() { replies = e.next.DoAll(ctx, cmds) })
	if r == nil {
		return replies
	}

	replies = make([]ledger.Reply, len(cmds))
	for i := range replies {
		replies[i].Err = r
	}
	return replies
}

// areNewCarts reports whether a call only holds orders, and is no bulk load.
func areNewCarts(cmds []ledger.Command) bool {
	for i := range cmds {
		if cmds[i].Op != ledger.OpHoldOrder {
			return false
		}
	}
	return len(cmds) > 0 && len(cmds) <= maxCombinedCarts
}
