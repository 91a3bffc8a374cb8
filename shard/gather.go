package shard

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// minGatherTrip is the minimum round-trip time to the store at which a batch waits for the previous batch's callers
	// to send their next commands (see returnTracker). With a shorter round trip, processing time dominates, and it is
	// faster to start the next batch immediately.
	minGatherTrip = 2 * time.Millisecond
	// A batch waits only if at least the fraction minReturnRate of recent replies were followed by a new command within
	// one round trip. Commands that arrive independently of replies yield a fraction of about 0.5, because they are
	// spread over the two round trips that a batch takes.
	minReturnRate = 0.75
	// returnRateWeight is the weight of the latest window in the moving average of returnTracker.rate.
	returnRateWeight = 0.25
	// A wait can end early once no command has arrived for one round trip divided by pauseDivisor.
	pauseDivisor = 8
	// measureEvery is the number of forwarded requests between two measurements of the round trip to the store.
	measureEvery = 16
)

// returnTracker detects returning callers: those that send their next command as soon as they get a reply, as a
// worker pool does. A batch that started immediately would miss their commands, so each command would wait for that
// batch and then for its own. The tracker counts the commands that arrive in a window of one round trip after each
// batch. It is guarded by the mutex of the batcher or peerQueue that contains it.
type returnTracker struct {
	trip              time.Duration // length of the window
	until             time.Time     // end of the window
	expected, arrived int           // replies and new commands in the window
	rate              float64       // moving average of arrived / expected over earlier windows
	lastArrival       time.Time
	timer             *time.Timer // non-nil while a batch waits
}

// expect records that a batch is about to send n replies. The argument trip is the round-trip time to the store.
func (r *returnTracker) expect(n int, trip time.Duration) {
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
func (r *returnTracker) arrive(n int) {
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

// remaining returns how much longer the next batch should wait. Once most of the expected commands have arrived, a
// short pause in arrivals ends the wait. Such a pause suggests that the other callers have finished, or that their
// client is holding their commands for a later request.
func (r *returnTracker) remaining() time.Duration {
	switch {
	case r.rate < minReturnRate || r.arrived == r.expected:
		return 0
	case float64(r.arrived) >= minReturnRate*float64(r.expected):
		return min(time.Until(r.until), time.Until(r.lastArrival.Add(r.trip/pauseDivisor)))
	}
	return time.Until(r.until)
}

// wait blocks until r.remaining() reaches zero. It unlocks mu while it waits.
func (r *returnTracker) wait(mu *sync.Mutex) {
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
	b.returningCallers.expect(n, b.e.store.RoundTrip())
}

// gather waits for the previous batch's callers to send their next commands, unless a full batch is ready.
func (b *batcher) gather() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.returningCallers.remaining() > 0 && b.readyCommands(b.e.cfg.BatchLimit) < b.e.cfg.BatchLimit {
		b.returningCallers.wait(&b.mu)
	}
}

// forward sends commands to the peer and records that their replies are about to be delivered. A node that only
// forwards runs no batches, which normally measure the round trip to the store and learn of reshards. So forward does
// both itself, once in every measureEvery requests.
func (p *peerQueue) forward(batch []segment, cmds []ledger.Command) ([]ledger.Reply, error) {
	if p.requests++; p.requests%measureEvery == 0 {
		var measuring sync.WaitGroup
		ctx, cancel := context.WithCancel(context.Background())
		measuring.Go(func() { p.e.store.MeasureRoundTrip(ctx) })
		measuring.Go(func() { p.e.router.refresh(ctx, batch) })
		defer measuring.Wait()
		defer cancel()
	}
	replies, err := p.e.router.peers.Forward(context.Background(), p.node, cmds)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.returningCallers.expect(len(replies), p.e.store.RoundTrip())
	return replies, err
}

// saveTracker saves an idle tenant's returnTracker for its next batcher. The caller must hold e.mu.
func (e *Executor) saveTracker(tenant string, r returnTracker) {
	if r.expected == 0 {
		return
	}
	e.returningCallers.Put(tenant, r, maxCached)
}
