package health

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// doubtAfter is how long deliveries must go without any success before the nodes ping their receiver.
	doubtAfter = 3 * time.Second
	// A ping fails after pingTimeout, but counts against peers only if it ends within promptPing. The margin keeps a receiver
	// that is slow for everybody from dividing the nodes by chance.
	pingTimeout = 4 * time.Second
	promptPing  = pingTimeout / 2
	// strikes is the number of successive pings in which a peer must get farther.
	strikes = 3

	// The time between pings is the time for which their results have been the same, divided by pingBackoff.
	minPingInterval = 2 * time.Second
	maxPingInterval = 30 * time.Second
	pingBackoff     = 8
)

// Reach is how far a ping got. Its values are stored.
type Reach int

const (
	Unanswered Reach = iota
	Failed           // the answer was an error, possibly from a gateway
	Accepted
)

// Target is the receiver of a sink.
type Target interface {
	// Ping tests the receiver. wait is the pause that it asks for, if any.
	Ping(ctx context.Context) (reach Reach, wait time.Duration)
}

// Receiver finds out whether only this node fails to reach a Target.
//
// Deliveries cannot show that: the events may be at fault, and the peers may have none. So all nodes send the same ping
// while any of them is in doubt.
type Receiver struct {
	m      *Monitor
	id     uint64
	target Target
	log    zerolog.Logger

	// waiting is when the first delivery since the last success began, or nil.
	waiting atomic.Pointer[time.Time]

	// These fields are guarded by m.mu.
	report      pingReport
	pings       uint64
	reach       Reach     // of the last ping
	best        Reach     // of the peers' last pings
	changed     time.Time // when reach or best last changed
	pinged      time.Time // when the last ping began
	comparisons map[string]comparison
	absence     absence
	needed      Reach // ends the absence
}

// comparison counts the successive pings in which a peer got farther than this node.
type comparison struct {
	number  uint64 // of the peer's last ping
	strikes int
}

// Receiver returns a Receiver, whose ID must be the same on all nodes.
func (m *Monitor) Receiver(id uint64, target Target, log zerolog.Logger) *Receiver {
	return &Receiver{m: m, id: id, target: target, log: log, comparisons: map[string]comparison{}}
}

// Await notes that an event is waiting for the receiver.
func (r *Receiver) Await() {
	if r.waiting.Load() == nil {
		now := time.Now()
		r.waiting.CompareAndSwap(nil, &now)
	}
}

// Reached notes that the receiver has dealt with an event.
func (r *Receiver) Reached() { r.waiting.Store(nil) }

func (r *Receiver) inDoubt() bool {
	since := r.waiting.Load()
	return since != nil && time.Since(*since) >= doubtAfter && !r.absence.active
}

// Run pings the receiver whenever that is needed, until ctx is done. Its verdict ends with it.
func (r *Receiver) Run(ctx context.Context) {
	r.m.mu.Lock()
	r.m.receivers[r.id] = r
	r.m.mu.Unlock()

	var wait time.Duration
	for pause.For(ctx, max(wait, r.m.period()/2)) {
		wait = 0
		if r.startPing() {
			wait = r.ping(ctx)
		}
	}

	r.m.mu.Lock()
	delete(r.m.receivers, r.id)
	r.m.mu.Unlock()
}

// startPing publishes the node's doubt, and begins a ping if one is due.
func (r *Receiver) startPing() (started bool) {
	r.m.mu.Lock()
	defer r.m.mu.Unlock()

	r.report.Doubt = r.inDoubt() && len(r.m.peers) > 0
	wanted := r.report.Doubt || r.absence.active
	best := Unanswered
	for _, p := range r.m.peers {
		theirs := p.report.Pings[r.id]
		wanted = wanted || theirs.Doubt
		best = max(best, theirs.Reach)
	}

	if !r.report.Doubt {
		clear(r.comparisons)
	}
	if !wanted || best != r.best {
		r.best, r.changed = best, time.Now()
	}
	if !wanted {
		r.report = pingReport{}
		return false
	}

	interval := min(max(time.Since(r.changed)/pingBackoff, minPingInterval), maxPingInterval)
	if time.Since(r.pinged) < interval {
		return false
	}
	r.pinged = time.Now()
	return true
}

// ping pings the receiver and judges the result. It returns the pause that the receiver asks for.
func (r *Receiver) ping(ctx context.Context) time.Duration {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	reach, wait := r.target.Ping(limited)
	prompt := time.Since(began) <= promptPing
	if ctx.Err() != nil {
		return 0
	}

	if reach == Accepted {
		r.Reached()
	}

	r.m.mu.Lock()
	defer r.m.mu.Unlock()
	if reach != r.reach {
		r.reach, r.changed = reach, time.Now()
	}

	r.pings++
	r.report = pingReport{Doubt: r.inDoubt(), Number: r.pings}
	if prompt {
		r.report.Reach = reach
	}

	r.judge(r.peerPings())
	return wait
}

// peerPings returns the latest ping of each peer. The caller holds r.m.mu.
func (r *Receiver) peerPings() map[string]pingReport {
	pings := map[string]pingReport{}
	for node, p := range r.m.peers {
		pings[node] = p.report.Pings[r.id]
	}
	return pings
}

// judge compares the last ping with those of the peers.
func (r *Receiver) judge(theirs map[string]pingReport) {
	if r.absence.mayEnd() && r.reach >= r.needed {
		r.absence.end()
		r.log.Info().Msg("the node reaches the receiver again")
	}
	if !r.inDoubt() {
		return
	}

	for node, ping := range theirs {
		c := r.comparisons[node]
		switch {
		case ping.Reach <= r.reach:
			c.strikes = 0
		case ping.Number != c.number:
			c.strikes++
		}
		c.number = ping.Number
		r.comparisons[node] = c

		if c.strikes >= strikes {
			r.needed = ping.Reach
			r.absence.begin()
			r.log.Warn().Dur("at_least_ms", r.absence.minimum()).Msg("the node cannot reach a receiver that its peers can, and leaves its events to them")
			return
		}
	}
}
