package relay

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// health is a circuit breaker for a sink, shared by all pumps of the node. It is safe for concurrent use.
//
//	HEALTHY ─▶ BACKOFF   Limits.Failures keys in a row failed, and nothing succeeded for a second
//	BACKOFF ─▶ PROBING   the backoff is over; each partition sends one event
//	PROBING ─▶ BACKOFF   the probe fails; the backoff doubles
//	any     ─▶ HEALTHY   any delivery succeeds
//
// Failures of parked keys are expected and do not count. Successes always count.
type health struct {
	limit      int // number of keys that must fail in a row to start a backoff
	maxBackoff time.Duration
	accepted   atomic.Uint64 // number of successful deliveries

	mu        sync.Mutex
	failing   map[string]bool // keys that failed since the last success; at most h.limit of them
	since     time.Time       // time of the first of these failures
	lastErr   error           // the last failure
	backoffs  int             // number of consecutive backoffs; 0 if healthy
	until     time.Time       // end of the current backoff
	recovered chan struct{}   // closed when the sink is healthy again
}

// healthState is a snapshot of a sink's health. The other fields are set only if healthy is false.
type healthState struct {
	healthy   bool
	until     time.Time       // end of the backoff
	lastErr   string          // the last failure
	recovered <-chan struct{} // closed when the sink is healthy again
}

func newHealth(l sink.Limits, maxBackoff time.Duration) *health {
	return &health{limit: cmp.Or(l.Failures, sink.DefaultFailures), maxBackoff: cmp.Or(l.Rest, maxBackoff), failing: map[string]bool{}}
}

// recordSuccess records a successful delivery.
func (h *health) recordSuccess() {
	h.accepted.Add(1)
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.failing) > 0 {
		clear(h.failing)
	}
	if h.backoffs > 0 {
		h.backoffs = 0
		close(h.recovered)
	}
}

// recordFailure records a failed delivery for a key that is not parked.
func (h *health) recordFailure(key string, sent time.Time, cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	h.lastErr = cause
	if len(h.failing) == 0 {
		h.since = now
	}
	if len(h.failing) < h.limit {
		h.failing[key] = true
	}
	if h.backoffs > 0 && !sent.Before(h.until) { // the event was sent after the backoff, so it was a probe
		h.backOff(now)
	}
}

// snapshot returns the sink's current health, and starts the first backoff if it is due.
func (h *health) snapshot(now time.Time) healthState {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.backoffs == 0 {
		if len(h.failing) < h.limit || now.Sub(h.since) < failureGracePeriod {
			return healthState{healthy: true}
		}
		h.recovered = make(chan struct{})
		h.backOff(now)
	}
	return healthState{until: h.until, lastErr: h.lastErr.Error(), recovered: h.recovered}
}

// backOff starts a backoff that is at least as long as the receiver requested.
func (h *health) backOff(now time.Time) {
	h.until = now.Add(max(pause.Backoff(firstBackoff, h.maxBackoff, h.backoffs), outbound.RetryAfter(h.lastErr)))
	h.backoffs++
}
