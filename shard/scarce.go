package shard

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// An empty bucket takes funds from the others. If other nodes are writing those, nearly every batch of the campaign
// conflicts, with the paid orders in it. So a campaign whose funds are scarce is served as if it had one bucket: by one
// node, one batch at a time.
//
// A node learns of scarcity from its own batches, and from the replies of its peers' batches. It passes on only the
// former, or two nodes could keep each other's marks alive.

// scarcePause is how long a mark lasts. It bridges the passes of expiry, which return funds to a sold-out campaign.
const scarcePause = 5 * time.Second

// isSpread reports whether a budget's buckets are dealt to the nodes by index. def may be nil.
func isSpread(def *ledger.Budget) bool { return def != nil && def.Epoch.ByOrder && def.Buckets() > 1 }

// noteScarcity marks the campaigns that the batch has found scarce.
func (b *batch) noteScarcity() {
	e := b.scheduler.e
	if e.router.peers == nil {
		return
	}

	for _, q := range b.queues {
		if e.store.Scarce(q.budget.id) {
			e.router.markScarce(q.budget.id)
		}
	}
}

func (r *router) markScarce(id ledger.BudgetID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scarceUntil.Put(id, time.Now().Add(scarcePause), maxCached)
}

func (r *router) isScarce(id ledger.BudgetID) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()

	until, marked := r.scarceUntil[id]
	return marked && time.Now().Before(until)
}

// warnsPeer reports whether the reply to a forwarded command on a budget sets [ledger.Reply.Contended].
func (e *Executor) warnsPeer(id ledger.BudgetID) bool {
	return e.store.Scarce(id) || e.isContendedWallet(id)
}

// heedWarning handles such a reply.
func (e *Executor) heedWarning(id ledger.BudgetID) {
	if isSpread(e.router.cached(id)) {
		e.router.markScarce(id)
		return
	}
	e.store.MarkContended(id)
}
