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
	loads   loads
	turns   turns
	peers   Peers            // nil: there are none
	pending *admission.Limit // of the commands accepted and not yet answered

	perBudget int // the most batches that a budget has at a time

	mu         sync.Mutex
	batchers   map[ledger.BudgetID]*batcher
	peerQueues map[string]*peerQueue // by node

	draining atomic.Bool
	idle     chan struct{} // closed when draining and nothing is pending
	ended    sync.Once     // closes idle
}

// minPerBudget is how many batches a budget may have at a time on a small machine; a large one
// allows a batch for every two processors. With fewer, commands wait for the store while
// processors are idle, above all with a store that is reached by network.
const minPerBudget = 4

// unroutedQueues is how many queues a tenant's commands on orders that have no
// bucket are spread over, so that several batches can take them side by side.
const unroutedQueues = 16

const _ = uint16(unroutedQueues - 1) // a queue's number stands where a bucket has its index

// retryAfter is when a caller that was refused for want of room may come again.
const retryAfter = 100 * time.Millisecond

// New makes an executor over a store. It owns no goroutine while no command
// is pending.
func New(cfg Config, st *store.Store) (*Executor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("shard config: %w", err)
	}
	e := &Executor{cfg: cfg, store: st, pending: cfg.admission(), batchers: map[ledger.BudgetID]*batcher{}, peerQueues: map[string]*peerQueue{}, idle: make(chan struct{})}
	e.router.store, e.turns.limit = st, maxBatches
	// A container may have fewer processors than its machine, and Go more threads than both.
	processors := min(runtime.NumCPU(), runtime.GOMAXPROCS(0))
	e.perBudget = max(processors/2, minPerBudget)
	return e, nil
}

// SetPeers makes the executor send commands to the nodes that their buckets
// prefer. It must be called before the first command, if at all.
func (e *Executor) SetPeers(p Peers) { e.peers = p }

// Do runs one command and returns when it has taken effect or was refused.
// The error is a *ledger.Rejection. When ctx ends first, the answer is
// UNAVAILABLE if the command certainly did not start, and OUTCOME_UNKNOWN if
// it may take effect.
func (e *Executor) Do(ctx context.Context, c ledger.Command) (ledger.Result, error) {
	r := e.DoAll(ctx, []ledger.Command{c})[0]
	return r.Result, r.Err
}

// DoAll runs many commands and returns one reply each, in order. Commands on
// one benefit of one order run in the order given; others may run in any.
// Each is accepted, refused or fails by itself, with one exception: behind a
// command that is to be sent again, those on the same benefit do not run, and are
// to be sent again with it. Where ctx has a leader's term (db.WithTerm), so
// have all commands.
//
// While there is no room for all of them, or their tenant has its part of the
// node's slots, all are refused with OVERLOADED. Calls of commands of several
// tenants have a part as one more tenant has; a leader's commands take no
// tenant's slots, and are let in whatever the tenants have open.
func (e *Executor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	return e.doAll(ctx, cmds, false)
}

// doAll runs commands; here keeps them on this node.
func (e *Executor) doAll(ctx context.Context, cmds []ledger.Command, here bool) []ledger.Reply {
	c := &call{e: e, here: here, span: recording(ctx), ended: make(chan struct{}), replies: make([]ledger.Reply, len(cmds))}
	share, refused := e.admit(cmds, here || db.TermOf(ctx) != 0)
	if refused == nil {
		c.share = share
		c.run(ctx, cmds)
	}
	for i := range cmds {
		if refused != nil {
			c.replies[i].Err = refused
		}
		if !here { // the node that forwarded may still take the command itself
			e.skip(&cmds[i], &c.replies[i])
		}
	}
	return c.replies
}

// admit takes a slot for each command of a call, or says why the call is refused. All
// commands pass here before they enter any queue. own: they take no tenant's slots.
func (e *Executor) admit(cmds []ledger.Command, own bool) (share *admission.Share, r *ledger.Rejection) {
	if e.draining.Load() {
		return nil, drainingNow()
	}
	if own {
		e.pending.TakeOwn(len(cmds))
	} else if share, r = e.pending.Take(tenantOf(cmds), len(cmds)); r != nil {
		e.count.overloaded.Add(uint64(len(cmds)))
		return nil, r
	}
	if e.draining.Load() { // since then; the drain waits for the slots that it has seen
		e.settle(share, len(cmds))
		return nil, drainingNow()
	}
	return share, nil
}

func drainingNow() *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: retryAfter}
}

// tenantOf is the tenant of all commands, "" where they have none in common.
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

// settle returns n slots and tells a drain when none are taken any more.
func (e *Executor) settle(s *admission.Share, n int) {
	if n > 0 && e.pending.Give(s, n) == 0 && e.draining.Load() {
		e.ended.Do(func() { close(e.idle) })
	}
}

// Drain refuses new commands and returns when every accepted one is answered,
// or when ctx ends. It may be called more than once.
func (e *Executor) Drain(ctx context.Context) error {
	e.draining.Store(true)
	if e.pending.Taken() == 0 {
		e.ended.Do(func() { close(e.idle) })
	}
	select {
	case <-e.idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("drain: %d commands are not answered yet: %w", e.pending.Taken(), ctx.Err())
	}
}

// skip turns the refusal of a Reserve that was certainly not taken into a "no benefit"
// answer where the budget's policy says so.
func (e *Executor) skip(c *ledger.Command, r *ledger.Reply) {
	if c.Op != ledger.OpReserve || r.Err == nil {
		return
	}
	rej, ok := r.Err.(*ledger.Rejection) //nolint:errorlint // replies hold rejections as they are
	if !ok || !skippable(rej) {
		return
	}
	if b := e.router.cached(c.Budget); b == nil || b.Policy.OnUnavailable != ledger.SkipBenefit {
		return
	}
	e.count.skipped.Add(1)
	*r = ledger.Reply{Result: ledger.Result{Key: c.Key, Attempt: max(c.Attempt, 1), Budget: c.Budget, Skipped: true}}
}

// skippable says whether a command was refused because it cannot be done now, and
// not for what it asks.
func skippable(r *ledger.Rejection) bool {
	return r.Code == ledger.Unavailable || r.Code == ledger.Overloaded || (r.Code == ledger.Corrupt && errors.Is(r, kv.ErrDamaged))
}
