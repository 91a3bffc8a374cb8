package shard

import (
	"sync"
	"time"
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
)

// returnTracker detects returning callers: those that send their next command as soon as they get a reply, as a
// worker pool does. A batch that started immediately would miss their commands, so each command would wait for that
// batch and then for its own. The tracker counts the commands that arrive in a window of one round trip after each
// batch. It is guarded by the mutex of the scheduler or peerQueue that contains it.
type returnTracker struct {
	trip              time.Duration // length of the window
	until             time.Time     // end of the window
	expected, arrived int           // replies and new commands in the window
	rate              float64       // moving average of arrived / expected over earlier windows
	lastArrival       time.Time
	timer             *time.Timer // non-nil while a batch waits
}

// gather waits for the previous batch's callers to send their next commands, unless a full batch is ready.
func (s *scheduler) gather() {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.returningCallers.remaining() <= 0 {
		return
	}

	limit := s.e.cfg.BatchLimit
	if s.readyCommands(limit) < limit {
		s.returningCallers.wait(&s.mu)
	}
}

// expect records that a batch is about to send n replies.
func (s *scheduler) expect(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.returningCallers.expect(n, s.e.store.RoundTrip())
}

// expect records that a batch is about to send n replies. The argument trip is the round-trip time to the store.
func (r *returnTracker) expect(n int, trip time.Duration) {
	if trip < minGatherTrip {
		return
	}

	// Batches that end close together share a window.
	now := time.Now()
	if now.Before(r.until) {
		r.expected += n
		return
	}

	// The last window has ended, so its share of returning callers joins the average.
	if r.expected > 0 {
		returned := float64(r.arrived) / float64(r.expected)
		r.rate += returnRateWeight * (returned - r.rate)
	}

	r.trip = trip
	r.until = now.Add(trip)
	r.expected = n
	r.arrived = 0
}

// arrive records n new commands.
func (r *returnTracker) arrive(n int) {
	if r.allArrived() {
		return
	}

	now := time.Now()
	if now.After(r.until) {
		return
	}

	r.arrived = min(r.arrived+n, r.expected)
	r.lastArrival = now

	// A batch is waiting, and these commands change for how long.
	if r.timer != nil {
		r.timer.Reset(r.remaining())
	}
}

func (r *returnTracker) allArrived() bool { return r.arrived == r.expected }

// remaining returns how much longer the next batch should wait.
func (r *returnTracker) remaining() time.Duration {
	if r.rate < minReturnRate || r.allArrived() {
		return 0
	}

	windowLeft := time.Until(r.until)
	mostArrived := float64(r.arrived) >= minReturnRate*float64(r.expected)
	if !mostArrived {
		return windowLeft
	}

	// Now a short pause in arrivals ends the wait. It suggests that the other callers have finished, or that their client is
	// holding their commands for a later request.
	pauseEnd := r.lastArrival.Add(r.trip / pauseDivisor)
	return min(windowLeft, time.Until(pauseEnd))
}

// wait blocks until r.remaining() reaches zero. It unlocks mu while it waits.
func (r *returnTracker) wait(mu *sync.Mutex) {
	if d := r.remaining(); d > 0 {
		sleepUnlocked(mu, &r.timer, d)
	}
}

// sleepUnlocked unlocks mu for the time d. Meanwhile, others who hold mu may reset the timer in shared.
func sleepUnlocked(mu *sync.Mutex, shared **time.Timer, d time.Duration) {
	timer := time.NewTimer(d)
	*shared = timer

	mu.Unlock()
	<-timer.C
	mu.Lock()

	*shared = nil
	timer.Stop()
}

// saveTracker saves an idle tenant's returnTracker for its next scheduler. The caller must hold e.mu.
func (e *Executor) saveTracker(tenant string, r returnTracker) {
	if r.expected == 0 {
		return
	}
	e.returningCallers.Put(tenant, r, maxCached)
}
