package shard

import (
	"context"
	"sync"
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
	// pausesPerTrip divides the round trip to give the pause in arrivals that ends a wait early.
	pausesPerTrip = 8
	// measureEvery is the number of requests to a peer for each measurement of the round trip to the store.
	measureEvery = 16
)

// returns tracks whether the callers of a budget, or those forwarded to a peer, send their next command as soon as
// they have a reply, as a pool of workers does. If the next batch started at once, such callers would miss it, and wait
// for it as well as for their own. A window opens when a batch ends and lasts one round trip. It is guarded by its
// owner's mutex.
type returns struct {
	trip              time.Duration // length of the window
	until             time.Time     // end of the window
	expected, arrived int           // replies and new commands in the window
	rate              float64       // moving average of arrived / expected over earlier windows
	lastArrival       time.Time
	timer             *time.Timer // non-nil while a batch waits
}

// expect records that a batch is about to send n replies. trip is the round trip to the store.
func (r *returns) expect(n int, trip time.Duration) {
	if trip < minGatherTrip {
		return
	}
	now := time.Now()
	if now.Before(r.until) {
		r.expected += n
		return
	}
	if r.expected > 0 {
		r.rate += returnRateWeight * (float64(r.arrived)/float64(r.expected) - r.rate)
	}
	r.trip, r.until, r.expected, r.arrived = trip, now.Add(trip), n, 0
}

// arrive records n new commands.
func (r *returns) arrive(n int) {
	if r.arrived == r.expected {
		return
	}
	now := time.Now()
	if now.After(r.until) {
		return
	}
	r.arrived, r.lastArrival = min(r.arrived+n, r.expected), now
	if r.timer != nil {
		r.timer.Reset(r.remaining())
	}
}

// remaining returns how much longer it pays to wait. Once most commands have arrived, a pause means that the rest will
// not: their callers have finished, or a client holds them for its next request.
func (r *returns) remaining() time.Duration {
	switch {
	case r.rate < minReturnRate || r.arrived == r.expected:
		return 0
	case float64(r.arrived) >= minReturnRate*float64(r.expected):
		return min(time.Until(r.until), time.Until(r.lastArrival.Add(r.trip/pausesPerTrip)))
	}
	return time.Until(r.until)
}

// wait blocks until no time remains. It releases the owner's mutex meanwhile.
func (r *returns) wait(mu *sync.Mutex) {
	d := r.remaining()
	if d <= 0 {
		return
	}
	timer := time.NewTimer(d)
	r.timer = timer
	mu.Unlock()
	<-timer.C
	mu.Lock()
	r.timer = nil
	timer.Stop()
}

// expect records that a batch is about to send n replies.
func (b *batcher) expect(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.returns.expect(n, b.e.store.RoundTrip())
}

// gather waits for the callers of the last batch, unless a full batch is ready.
func (b *batcher) gather() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.returns.remaining() > 0 && b.readyCommands() < b.e.cfg.BatchLimit {
		b.returns.wait(&b.mu)
	}
}

// forward sends commands to the peer and records that their replies are about to be delivered. A node that only
// forwards runs no batches, so it measures the round trip to the store alongside some of its requests.
func (p *peerQueue) forward(cmds []ledger.Command) ([]ledger.Reply, error) {
	if p.requests++; p.requests%measureEvery == 0 {
		var measuring sync.WaitGroup
		ctx, cancel := context.WithCancel(context.Background())
		measuring.Go(func() { p.e.store.MeasureRoundTrip(ctx) })
		defer measuring.Wait()
		defer cancel()
	}
	replies, err := p.e.peers.Forward(context.Background(), p.node, cmds)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.returns.expect(len(replies), p.e.store.RoundTrip())
	return replies, err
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
