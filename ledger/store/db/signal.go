package db

import (
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// SignalInterval is how often a busy process signals its new events. After each signal, readers must therefore keep
	// looking for at least this long.
	SignalInterval = 500 * time.Millisecond
	// signalBurst is the number of signals that a quiet process writes without a pause.
	signalBurst = 16
)

// Signal wakes the readers of events. Call it in each transaction that writes to the outbox. The signal only shortens their
// wait: they also poll the outbox itself, and so miss nothing without it.
func (s *DB) Signal(tx kv.Tx) {
	if s.signals.allow(time.Now()) {
		tx.Add(s.Keys.SignalToAll(), schema.One)
	}
}

// signalLimit is a leaky bucket that holds signalBurst signals, and loses one in each SignalInterval.
type signalLimit struct {
	mu      sync.Mutex
	emptyAt time.Time
}

func (l *signalLimit) allow(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	level := max(0, l.emptyAt.Sub(now)) + SignalInterval
	if level > signalBurst*SignalInterval {
		return false
	}
	l.emptyAt = now.Add(level)
	return true
}
