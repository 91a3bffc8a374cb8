package shard

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// minGatherTrip is the shortest round trip to the store at which batches wait for returning callers. Below it,
	// processing dominates, and it is faster to run one batch while the callers of another are served.
	minGatherTrip = 2 * time.Millisecond
	// minReturnRate is the fraction of replies that a new command must follow within one round trip for waiting to
	// pay. Independent arrivals reach one half, because a batch takes two round trips.
	minReturnRate = 0.75
	// returnRateWeight is the weight of the latest window in the moving average of that fraction.
	returnRateWeight = 0.25
)

// returns tracks whether the callers of a budget send their next command as soon as they have a reply, as a pool of
// workers does. If the next batch started at once, such callers would miss it, and wait for it as well as for their
// own. A window opens when a batch ends and lasts one round trip.
type returns struct {
	until             time.Time // end of the window
	expected, arrived int       // replies and new commands in the window
	rate              float64   // moving average of arrived / expected over earlier windows
	// complete, if not nil, is closed when all expected commands have arrived.
	complete chan struct{}
}

// expect records that a batch is about to send n replies.
func (b *batcher) expect(n int) {
	trip := b.e.store.RoundTrip()
	if trip < minGatherTrip {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	r, now := &b.returns, time.Now()
	if now.Before(r.until) {
		r.expected += n
		return
	}
	if r.expected > 0 {
		r.rate += returnRateWeight * (float64(r.arrived)/float64(r.expected) - r.rate)
	}
	r.until, r.expected, r.arrived = now.Add(trip), n, 0
}

// arrive records n new commands. The caller must hold the batcher's mutex.
func (r *returns) arrive(n int) {
	if r.arrived == r.expected || time.Now().After(r.until) {
		return
	}
	r.arrived = min(r.arrived+n, r.expected)
	if r.arrived == r.expected && r.complete != nil {
		close(r.complete)
		r.complete = nil
	}
}

// gather waits until the callers of the last batch have returned or the window ends. It does not wait if callers have
// not been returning, or if a full batch is ready.
func (b *batcher) gather() {
	b.mu.Lock()
	r := &b.returns
	if r.rate < minReturnRate || r.arrived == r.expected || !time.Now().Before(r.until) || b.readyCommands() >= b.e.cfg.BatchLimit {
		b.mu.Unlock()
		return
	}
	complete, timeout := make(chan struct{}), time.NewTimer(time.Until(r.until))
	defer timeout.Stop()
	r.complete = complete
	b.mu.Unlock()
	select {
	case <-complete:
	case <-timeout.C:
	}
}

// readyCommands returns the number of commands in ready queues. The caller must hold mu.
func (b *batcher) readyCommands() (n int) {
	for _, q := range b.ready {
		n += q.commands
	}
	return n
}

// keepReturns saves the state of an idle budget for its next batcher. The caller must hold e.mu.
func (e *Executor) keepReturns(id ledger.BudgetID, r returns) {
	if r.expected == 0 {
		return
	}
	if e.returns == nil || len(e.returns) >= maxCached {
		e.returns = map[ledger.BudgetID]returns{}
	}
	e.returns[id] = r
}
