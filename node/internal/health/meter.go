package health

import (
	"errors"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// tripsPerWait converts a wait that spans several round trips, such as a heartbeat, to the scale of a commit.
const tripsPerWait = 5

// meter measures how long the store takes to answer this node.
//
// It times the commit alone, which is one round trip. Waits for a lane, a connection or a retry precede it, and a conflict
// is an answer like any other, so neither queueing nor contention counts.
type meter struct {
	cfg Config

	mu        sync.Mutex
	answered  time.Time // the last answer of any kind
	committed time.Time // the last answer to a commit
	lastErr   error     // the last error of the engine

	// These fields cover the current sample.
	slowest    time.Duration // of the latencies
	longestGap time.Duration // between answers to commits
}

// Observe implements kv.Observer.
func (m *meter) Observe(o kv.Observation) {
	// A quick read proves nothing, since it may not have left the process.
	if o.Err == nil && !o.Commit && o.Took < slowCommit {
		return
	}

	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()

	switch answered := o.Err == nil || errors.Is(o.Err, kv.ErrConflict); {
	case answered && o.Commit:
		m.add(o.Took)
		m.longestGap = max(m.longestGap, now.Sub(m.committed))
		m.answered, m.committed = now, now
	case answered:
		m.answered = now
	case !errors.Is(o.Err, kv.ErrCancelled):
		m.lastErr = o.Err
		if errors.Is(o.Err, kv.ErrTimedOut) && (o.Commit || m.cfg.Sharded) {
			m.add(o.Took / tripsPerWait)
		}
	}
}

func (m *meter) add(latency time.Duration) { m.slowest = max(m.slowest, latency) }

// take returns the worst latency since the previous call. Nothing completes during a stall, so in a mean the quick commits
// around it would hide it.
func (m *meter) take() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()

	// Even an idle node commits with each heartbeat, so a longer gap means that commits fail or that the process was paused.
	gap := max(m.longestGap, time.Since(m.committed))
	latency := max(m.slowest, (gap-m.cfg.Heartbeat)/tripsPerWait)

	m.slowest, m.longestGap = 0, 0
	return min(latency, maxLatency)
}

// recordAnswer notes that the store has answered a read.
func (m *meter) recordAnswer() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.answered = time.Now()
}

// lastCommit returns when the store last answered a commit.
func (m *meter) lastCommit() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.committed
}

// silenceErr returns an error if the store has stopped answering altogether.
func (m *meter) silenceErr() error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if time.Since(m.answered) < m.cfg.Heartbeat+maxSilence {
		return nil
	}
	return NotResponding(m.lastErr)
}

// NotResponding describes a store that does not answer, in words that are safe to show to any caller. cause may be nil.
func NotResponding(cause error) error {
	const message = "the store is not responding"
	if reason := kv.Summary(cause); reason != "" {
		return errors.New(message + ": " + reason)
	}
	return errors.New(message)
}
