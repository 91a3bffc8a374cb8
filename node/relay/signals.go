package relay

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxIdlePolls is the number of polls after which waiters are woken anyway. Those that have left do not wait again.
	maxIdlePolls = 30
	// watchLifetime is how long a watch can outlast its waiters.
	watchLifetime = 5 * time.Minute
)

// Each wakeup costs transactions, and one batch of checkouts writes to most partitions. So after a wakeup, a
// partition rests for up to restPerPartition for each other one that has changed within maxRest, and at most that long.
const (
	restPerPartition = 50 * time.Millisecond
	maxRest          = 200 * time.Millisecond
)

// SignalSource has the signals of the outbox, which are numbers that change with each write. *outbox.Outbox implements it.
type SignalSource interface {
	// ReadSignals reads signals in one transaction.
	ReadSignals(ctx context.Context, signals []uint64) ([]uint64, error)
	// WatchSignal sets a watch, calls onSet, and blocks until the signal may have changed.
	WatchSignal(ctx context.Context, signal uint64, onSet func()) error
}

// Signals wakes a node's event consumers. It keeps a watch on each quiet partition that has a waiter, and polls all of
// them in one transaction. It is idle while there are no waiters.
type Signals struct {
	source SignalSource
	poll   time.Duration
	watch  bool
	wakeup chan struct{}  // makes Run look for signals to read
	tasks  sync.WaitGroup // reads and watches

	mu      sync.Mutex
	signals [outbox.SignalOfSinks + 1]signal
}

// signal is what a node knows of one of the outbox's signals.
type signal struct {
	waiters chan struct{} // closed to wake waiters; nil if there are none
	value   uint64
	// stale is set if the stored value may differ.
	stale            bool
	reading, watched bool

	changed, restsUntil time.Time
	// busy is set if the last change came together with others, and soon after still others.
	busy bool
}

func (g *signal) wakeWaiters() {
	if g.waiters != nil {
		close(g.waiters)
		g.waiters = nil
	}
}

// NewSignals returns Signals that check for new events once per pollInterval. If watch is set, they also use store
// watches.
func NewSignals(source SignalSource, pollInterval time.Duration, watch bool) *Signals {
	return &Signals{source: source, poll: pollInterval, watch: watch, wakeup: make(chan struct{}, 1)}
}

// Wait returns a channel that is closed when a partition may have new events. Call it before reading, so that no
// event is missed.
func (s *Signals) Wait(partition uint64) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()

	g := &s.signals[partition]
	if g.waiters == nil {
		covered := g.watched && s.signals[outbox.SignalToAll].watched
		g.stale = g.stale || !covered
		g.waiters = make(chan struct{})
		s.wake()
	}
	return g.waiters
}

func (s *Signals) wake() {
	select {
	case s.wakeup <- struct{}{}:
	default:
	}
}

func (s *Signals) state(id uint64) signal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.signals[id]
}

// Run watches the partitions until ctx is done.
func (s *Signals) Run(ctx context.Context) error {
	defer s.tasks.Wait()
	poll := time.NewTimer(s.poll)
	defer poll.Stop()

	for polls := 0; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-s.wakeup:
		case <-poll.C:
			polls++
			s.startPoll(polls%maxIdlePolls == 0)
			poll.Reset(s.poll)
		}

		// A read does not wait for an earlier one, which would delay its events.
		if due := s.takeDue(); len(due) > 0 {
			s.tasks.Go(func() { s.read(ctx, due) })
		}
	}
}

func (s *Signals) startPoll(wakeAll bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.signals {
		s.signals[id].stale = true
		if wakeAll {
			s.signals[id].wakeWaiters()
		}
	}
}

// takeDue returns the signals that the caller must read.
func (s *Signals) takeDue() (due []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	now := time.Now()
	for id := range s.signals {
		g := &s.signals[id]
		wanted := g.stale && g.waiters != nil
		if wanted && !g.reading && !now.Before(g.restsUntil) {
			g.stale, g.reading = false, true
			due = append(due, uint64(id))
		}
	}
	return due
}

// read wakes the waiters of the signals that have changed, and watches the others. So a busy partition needs no watch.
func (s *Signals) read(ctx context.Context, ids []uint64) {
	values, err := s.source.ReadSignals(ctx, ids)
	if err != nil {
		pause.For(ctx, s.poll) // and then let the waiters poll
	}

	defer s.wake()
	s.mu.Lock()
	defer s.mu.Unlock()

	var changed []uint64
	for i, id := range ids {
		g := &s.signals[id]
		g.reading = false

		switch {
		case err != nil:
			g.wakeWaiters()
		case values[i] == g.value:
			s.startWatch(ctx, id)
		default:
			g.value = values[i]
			g.wakeWaiters()
			changed = append(changed, id)
		}
	}
	s.rest(slices.DeleteFunc(changed, func(id uint64) bool { return id == outbox.SignalOfSinks }))
}

// rest starts the rests of partitions that have just changed. The caller holds s.mu.
func (s *Signals) rest(partitions []uint64) {
	now := time.Now()
	for _, p := range partitions {
		g, rest := &s.signals[p], s.restOf(p, now)
		g.busy = rest > 0 && len(partitions) > 1
		if rest > 0 {
			g.restsUntil = nextTick(now, rest)
			time.AfterFunc(g.restsUntil.Sub(now), s.wake)
		}
	}

	// Only now, so that one batch on a quiet cluster causes no rest.
	for _, p := range partitions {
		s.signals[p].changed = now
	}
}

func (s *Signals) restOf(partition uint64, now time.Time) (rest time.Duration) {
	for other := range uint64(schema.Partitions) {
		// A partition that has changed again during its rest was last seen to change a whole rest ago.
		g := &s.signals[other]
		active := now.Sub(g.changed) <= maxRest || g.busy && now.Sub(g.restsUntil) <= maxRest
		if active && other != partition {
			rest += restPerPartition
		}
	}
	return min(rest, maxRest)
}

// nextTick returns the first multiple of period after t. Work that waits for it falls due together, and can share a
// transaction.
func nextTick(t time.Time, period time.Duration) time.Time {
	return t.Add(period - t.Sub(t.Truncate(period)))
}

// startWatch sets the watches that a signal lacks. The caller holds s.mu.
func (s *Signals) startWatch(ctx context.Context, id uint64) {
	if id < schema.Partitions {
		s.startWatch(ctx, outbox.SignalToAll)
	}
	if !s.watch || s.signals[id].watched {
		return
	}

	s.signals[id].watched = true
	s.tasks.Go(func() {
		watching, cancel := context.WithTimeout(ctx, watchLifetime)
		defer cancel()

		err := s.source.WatchSignal(watching, id, func() { s.setWatched(id, true) })
		if err != nil {
			pause.For(ctx, s.poll)
		}
		s.setWatched(id, false)
	})
}

// setWatched records that a watch is set or has ended. Both need a read, because a watch misses what came before it.
func (s *Signals) setWatched(id uint64, watched bool) {
	defer s.wake()
	s.mu.Lock()
	defer s.mu.Unlock()

	s.signals[id].watched, s.signals[id].stale = watched, true
	if id == outbox.SignalToAll {
		for p := range schema.Partitions {
			s.signals[p].stale = true
		}
	}
}

// waitSinks blocks until the sinks' signal differs from lastSeen or the timeout elapses, and returns the signal.
func (r *Relay) waitSinks(ctx context.Context, lastSeen uint64, timeout time.Duration) (uint64, error) {
	s := r.signals
	changed := s.Wait(outbox.SignalOfSinks)
	if s.state(outbox.SignalOfSinks).value == lastSeen {
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(timeout):
		}
	}
	return s.state(outbox.SignalOfSinks).value, ctx.Err()
}
