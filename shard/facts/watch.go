package facts

import (
	"context"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// updateWatch watches or unwatches an order depending on whether it has open facts. A command for a watched order
// triggers settling immediately.
func (in *Intake) updateWatch(o order, facts []fact.Row) {
	shouldWatch := slices.ContainsFunc(facts, func(f fact.Row) bool { return f.State.Open() })
	in.mu.RLock()
	_, isWatched := in.watched[o]
	in.mu.RUnlock()
	if isWatched == shouldWatch {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	share, isWatched := in.watched[o]
	switch {
	case isWatched == shouldWatch:
	case !shouldWatch:
		delete(in.watched, o)
		in.watchLimit.Release(share, 1)
	default:
		share, rejection := in.watchLimit.Acquire(o.tenant, 1)
		if rejection != nil {
			share = in.evict(o.tenant)
		}
		if share != nil {
			in.watched[o] = share
		}
	}
}

// evict unwatches an arbitrary order of tenant and returns its slot, or nil if it finds none within
// maxEvictionProbes. Without eviction, orders settled by another node would stay watched forever. The periodic fact
// scanner settles orders that are evicted too early. The caller must hold mu.
func (in *Intake) evict(tenant string) *admission.Share {
	probes := 0
	for o, share := range in.watched { // map iteration starts at a random entry
		if o.tenant == tenant {
			delete(in.watched, o)
			return share
		}
		if probes++; probes == maxEvictionProbes {
			break
		}
	}
	return nil
}

// settleQueue holds watched orders that are waiting to be settled, round-robin by tenant.
type settleQueue struct {
	mu     sync.Mutex
	orders admission.FairQueue[order]
	notify chan struct{} // signaled when the queue may be non-empty
}

// add queues an order without blocking. If the tenant's queue is full, the periodic fact scanner settles it later.
func (w *settleQueue) add(o order) {
	w.mu.Lock()
	w.orders.Add(o.tenant, o, maxWaiting)
	w.mu.Unlock()
	select {
	case w.notify <- struct{}{}:
	default:
	}
}

func (w *settleQueue) take() (o order, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.orders.Take()
}

// Run settles each watched order after a command for it succeeds, until ctx is done.
func (in *Intake) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		o, ok := in.queue.take()
		if !ok {
			select {
			case <-ctx.Done():
			case <-in.queue.notify:
			}
			continue
		}
		if _, err := in.settle(ctx, o); err != nil && ctx.Err() == nil {
			in.log.Debug().Err(err).Str("tenant", o.tenant).Str("order", o.id).Msg("cannot settle order; the scan will retry")
		}
	}
	return nil
}

// Wrap returns an executor that calls next and schedules an order for settling when one of its commands succeeds
// while it has pending facts. It adds one map lookup per command and never blocks.
func (in *Intake) Wrap(next Executor) Executor { return watchingExecutor{next, in} }

// watchingExecutor is the wrapper that schedules an order's pending facts after one of its commands has succeeded. It
// changes no command and no reply.
type watchingExecutor struct {
	next Executor
	in   *Intake
}

// DoAll implements Executor.
func (w watchingExecutor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := w.next.DoAll(ctx, cmds)
	for i := range replies {
		if replies[i].Err == nil {
			w.in.onAccepted(&cmds[i], replies[i].Result.Outcome.Amount)
		}
	}
	return replies
}

// onAccepted queues the order of an accepted command if the order is watched. After a reclaim that moved funds, or the
// refund of a whole payment, it queues the order even if it is not watched. These may unblock facts that another process
// put in state EXCEPTION, such as that of a second payment. The fact scanner does not revisit such facts, and
// reconciliation does so only after its grace period.
func (in *Intake) onAccepted(c *ledger.Command, moved int64) {
	if c.Op.OnBudget() {
		return
	}
	o := order{c.Key.Tenant, c.Key.Order}
	in.mu.RLock()
	_, watched := in.watched[o]
	in.mu.RUnlock()

	reclaimed := moved > 0 && (c.Op == ledger.OpReclaim || c.Op == ledger.OpReclaimCharge)
	returnedPayment := c.Op == ledger.OpRefundOrder && c.Order.Refund.Everything && c.Order.Refund.Payment != ""
	if watched || reclaimed || returnedPayment || casefile.IsRepair(c) {
		in.queue.add(o)
	}
}
