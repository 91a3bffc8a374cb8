package shard

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/capped"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// Executor runs commands. It is safe for concurrent use.
type Executor struct {
	cfg     Config
	store   *store.Store
	router  router
	count   counters
	loads   loadTracker
	limiter batchLimiter
	pending *admission.Limit // limits commands that are accepted but not completed

	ordinary ordinaryOrders

	lanes int // maximum per tenant

	mu         sync.Mutex
	batchers   map[string]*batcher   // keyed by tenant
	peerQueues map[string]*peerQueue // keyed by node name
	// returningCallers keeps the returnTracker of each idle tenant, which has no batcher to hold it.
	returningCallers capped.Map[string, returnTracker]

	draining  atomic.Bool
	idle      chan struct{} // closed when draining and nothing is pending
	closeIdle sync.Once
}

// unroutedQueues is the number of queues per tenant for orders that have no bucket. Each holds Config.QueueLimit.
const unroutedQueues = 16

const _ = uint16(unroutedQueues - 1) // compile-time check: a queue number must fit in a bucket index

// retryAfter is the retry delay suggested when the node is overloaded or draining.
const retryAfter = 100 * time.Millisecond

// New returns an executor backed by st. The executor runs no goroutines while it is idle.
func New(cfg Config, st *store.Store) (*Executor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("shard config: %w", err)
	}
	e := &Executor{cfg: cfg, store: st, pending: cfg.admission(), batchers: map[string]*batcher{}, peerQueues: map[string]*peerQueue{}, idle: make(chan struct{})}
	e.ordinary.commands = map[orderID]int{}
	e.router.store, e.limiter.limit = st, maxBatches
	// In a container, either NumCPU or GOMAXPROCS can exceed the number of usable processors, so take the smaller.
	processors := min(runtime.NumCPU(), runtime.GOMAXPROCS(0))
	e.lanes = max(processors/2, minLanes)
	return e, nil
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
func (e *Executor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	return e.doAll(ctx, cmds, false)
}

// doAll runs cmds. If localOnly is set, it does not forward them.
func (e *Executor) doAll(ctx context.Context, cmds []ledger.Command, localOnly bool) []ledger.Reply {
	c := &call{e: e, localOnly: localOnly, span: recordingSpan(ctx), ended: make(chan struct{}), replies: make([]ledger.Reply, len(cmds))}
	share, refused := e.admit(cmds, localOnly || db.TermOf(ctx) != 0)
	if refused == nil {
		c.share = share
		c.run(ctx, cmds)
	}
	for i := range cmds {
		if refused != nil {
			c.replies[i].Err = refused
		}
		if !localOnly { // for a forwarded command, the forwarding node decides whether to skip the benefit
			e.maybeSkipBenefit(&cmds[i], &c.replies[i])
		}
	}
	return c.replies
}

// admit acquires a slot for each command or rejects the whole call. Every command is admitted before it enters a
// queue. If exempt is set, the commands count against no tenant.
func (e *Executor) admit(cmds []ledger.Command, exempt bool) (share *admission.Share, r *ledger.Rejection) {
	if e.draining.Load() {
		return nil, errDraining()
	}
	if exempt {
		e.pending.AcquireExempt(len(cmds))
	} else if share, r = e.pending.Acquire(tenantOf(cmds), len(cmds)); r != nil {
		e.count.overloaded.Add(uint64(len(cmds)))
		return nil, r
	}
	if e.draining.Load() { // check again: Drain may have started without seeing these slots
		e.releaseSlots(share, len(cmds))
		return nil, errDraining()
	}
	return share, nil
}

func errDraining() *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: retryAfter}
}

// tenantOf returns the tenant of cmds, or "" if they span tenants.
func tenantOf(cmds []ledger.Command) (tenant string) {
	for i := range cmds {
		c := &cmds[i]
		t := c.Key.Tenant
		if c.Op.OnBudget() {
			t = c.Budget.Tenant
		}
		if i > 0 && t != tenant {
			return ""
		}
		tenant = t
	}
	return tenant
}

// releaseSlots releases n slots and wakes Drain if they were the last.
func (e *Executor) releaseSlots(s *admission.Share, n int) {
	if n > 0 && e.pending.Release(s, n) == 0 && e.draining.Load() {
		e.closeIdle.Do(func() { close(e.idle) })
	}
}

// Drain rejects new commands and waits until all pending commands have completed or ctx is done. It may be called
// more than once.
func (e *Executor) Drain(ctx context.Context) error {
	e.draining.Store(true)
	if e.pending.InUse() == 0 {
		e.closeIdle.Do(func() { close(e.idle) })
	}
	select {
	case <-e.idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("drain: %d commands are still pending: %w", e.pending.InUse(), ctx.Err())
	}
}

// maybeSkipBenefit replaces the rejection of a Reserve that definitely did not run with a "no benefit" result, if the
// budget's policy asks for it.
func (e *Executor) maybeSkipBenefit(c *ledger.Command, r *ledger.Reply) {
	if c.Op != ledger.OpReserve || r.Err == nil || c.Step != nil || c.Grant != nil {
		return
	}
	rej, ok := r.Err.(*ledger.Rejection) //nolint:errorlint // rejections in replies are never wrapped
	if !ok || !skippable(rej) {
		return
	}
	if b := e.router.cached(c.Budget); b == nil || b.Policy.OnUnavailable != ledger.SkipBenefit {
		return
	}
	e.count.skipped.Add(1)
	*r = ledger.Reply{Result: ledger.Result{Key: c.Key, Attempt: max(c.Attempt, 1), Budget: c.Budget, Skipped: true}}
}

// skippable reports whether r was caused by unavailability or overload rather than by the content of the command.
func skippable(r *ledger.Rejection) bool {
	return r.Code == ledger.Unavailable || r.Code == ledger.Overloaded || (r.Code == ledger.Corrupt && errors.Is(r, kv.ErrDamaged))
}
