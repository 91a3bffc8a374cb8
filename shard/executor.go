package shard

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// retryAfter is the retry delay suggested when the node is overloaded or draining.
const retryAfter = 100 * time.Millisecond

// Executor runs commands. It is safe for concurrent use.
type Executor struct {
	cfg    Config
	store  *store.Store
	router router

	pending  *admission.Limit // limits commands that are accepted but not completed
	limiter  batchLimiter     // limits the running batches of all tenants
	maxLanes int              // limits the running lanes of each tenant
	ordinary ordinaryOrders   // keeps an urgent call from passing a command of its own order

	count counters
	loads loadTracker

	mu         sync.Mutex
	schedulers map[string]*scheduler // keyed by tenant
	peerQueues map[string]*peerQueue // keyed by node name
	// returningCallers keeps the returnTracker of each idle tenant, which has no scheduler to hold it.
	returningCallers capped.Map[string, returnTracker]
	// spacedBatches has the time at which the last batch of each tenant's crowd began.
	spacedBatches capped.Map[string, time.Time]

	draining  atomic.Bool
	idle      chan struct{} // closed when draining and nothing is pending
	closeIdle sync.Once
}

// New returns an executor backed by st. The executor runs no goroutines while it is idle.
func New(cfg Config, st *store.Store) (*Executor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("shard config: %w", err)
	}

	// In a container, either NumCPU or GOMAXPROCS can exceed the number of usable processors, so take the smaller.
	processors := min(runtime.NumCPU(), runtime.GOMAXPROCS(0))

	return &Executor{
		cfg:        cfg,
		store:      st,
		router:     router{store: st},
		pending:    cfg.admission(),
		limiter:    batchLimiter{limit: maxBatches},
		maxLanes:   max(processors/2, minLanes),
		ordinary:   ordinaryOrders{commands: map[orderID]int{}},
		schedulers: map[string]*scheduler{},
		peerQueues: map[string]*peerQueue{},
		idle:       make(chan struct{}),
	}, nil
}

// SetPeers enables forwarding of commands to their buckets' preferred nodes. It must not be called after the first
// command.
func (e *Executor) SetPeers(p Peers) { e.router.peers = p }

// Do runs one command and returns when it has taken effect or been rejected. The error is a *ledger.Rejection. If ctx
// is done first, the code is UNAVAILABLE if the command did not start and OUTCOME_UNKNOWN if it may take effect.
func (e *Executor) Do(ctx context.Context, c ledger.Command) (ledger.Result, error) {
	r := e.DoAll(ctx, []ledger.Command{c})[0]
	return r.Result, r.Err
}

// DoAll runs cmds and returns one reply per command, in order. Commands for the same benefit of an order run in the
// given order; others may run in any order. Commands succeed or fail independently, except that after a retryable
// failure, later commands for the same benefit do not run and must be retried too. A leader term in ctx (see
// db.WithTerm) applies to all commands.
//
// If the node or the tenant lacks slots for the whole call, all commands are rejected with OVERLOADED. Calls that
// span tenants are limited together as one extra tenant. Commands with a leader term count against no tenant and are
// always admitted.
//
// The reply to a command on a whole order may list steps that are still to run. Package shard/orders runs them.
func (e *Executor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := e.admitAndRun(ctx, cmds, false)
	for i := range cmds {
		e.MaybeSkipBenefit(&cmds[i], &replies[i])
	}
	return replies
}

// Local is a view of an Executor that runs all commands on the local node. It serves commands forwarded by a peer,
// which must not be forwarded again.
type Local struct{ e *Executor }

// Local returns the view of e that never forwards commands.
func (e *Executor) Local() Local { return Local{e} }

// DoAll is like Executor.DoAll but runs all commands locally.
func (h Local) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	// The node that has forwarded a command decides whether to skip its benefit.
	return h.e.admitAndRun(ctx, cmds, true)
}

// admitAndRun runs cmds as one call. fromPeer is set if another node has forwarded them.
func (e *Executor) admitAndRun(ctx context.Context, cmds []ledger.Command, fromPeer bool) []ledger.Reply {
	c := &call{
		e:        e,
		fromPeer: fromPeer,
		span:     recordingSpan(ctx),
		replies:  make([]ledger.Reply, len(cmds)),
		ended:    make(chan struct{}),
	}

	// A peer has admitted its commands already, and the load of clients must not block the leader's.
	exempt := fromPeer || db.TermOf(ctx) != 0
	share, rejection := e.admit(cmds, exempt)
	if rejection != nil {
		for i := range c.replies {
			c.replies[i].Err = rejection
		}
		return c.replies
	}

	c.share = share
	c.run(ctx, cmds)
	return c.replies
}

// admit acquires a slot for each command or rejects the whole call. Every command is admitted before it enters a
// queue. If exempt is set, the commands count against no tenant.
func (e *Executor) admit(cmds []ledger.Command, exempt bool) (*admission.Share, *ledger.Rejection) {
	if e.draining.Load() {
		return nil, errDraining()
	}

	share, rejection := e.acquireSlots(cmds, exempt)
	if rejection != nil {
		e.count.overloaded.Add(uint64(len(cmds)))
		return nil, rejection
	}

	// Drain may have started meanwhile, without seeing these slots.
	if e.draining.Load() {
		e.releaseSlots(share, len(cmds))
		return nil, errDraining()
	}
	return share, nil
}

func errDraining() *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: retryAfter}
}

// acquireSlots returns the share that the slots count against, which is nil if exempt is set.
func (e *Executor) acquireSlots(cmds []ledger.Command, exempt bool) (*admission.Share, *ledger.Rejection) {
	if exempt {
		e.pending.AcquireExempt(len(cmds))
		return nil, nil
	}
	return e.pending.Acquire(tenantOf(cmds), len(cmds))
}

// tenantOf returns the tenant of cmds, or "" if they span tenants.
func tenantOf(cmds []ledger.Command) (common string) {
	for i := range cmds {
		c := &cmds[i]
		tenant := c.Key.Tenant
		if c.Op.OnBudget() {
			tenant = c.Budget.Tenant
		}

		if i > 0 && tenant != common {
			return ""
		}
		common = tenant
	}
	return common
}

// releaseSlots releases n slots and wakes Drain if they were the last.
func (e *Executor) releaseSlots(share *admission.Share, n int) {
	if n <= 0 {
		return
	}

	inUse := e.pending.Release(share, n)
	if inUse == 0 && e.draining.Load() {
		e.markIdle()
	}
}

// Drain rejects new commands and waits until all pending commands have completed or ctx is done. It may be called
// more than once.
func (e *Executor) Drain(ctx context.Context) error {
	e.draining.Store(true)
	if e.pending.InUse() == 0 {
		e.markIdle()
	}

	select {
	case <-e.idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("drain: %d commands are still pending: %w", e.pending.InUse(), ctx.Err())
	}
}

func (e *Executor) markIdle() {
	e.closeIdle.Do(func() { close(e.idle) })
}
