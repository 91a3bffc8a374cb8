package relay

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// tick is the time between looks at an active outbox, and so the longest wait of an event.
	tick = 400 * time.Millisecond
	// activeFor is how long the outbox counts as active after a change. A busy writer's next events have no signal.
	activeFor = 2 * db.SignalInterval
	// busyStreak is the number of changes that an active outbox gets looks of their own for. It is then busy, and its events
	// wait for the ticks, where they share transactions.
	busyStreak = 16
	// maxIdlePolls is the number of polls after which waiters are woken anyway. Those that have left do not wait again.
	maxIdlePolls = 30
)

// SignalSource tells when the outbox or the sinks have changed. *outbox.Outbox implements it.
type SignalSource interface {
	// ReadHeads reads the heads of the sinks and of some partitions, in one transaction.
	ReadHeads(ctx context.Context, partitions []uint64) (outbox.Heads, error)
	// WatchEvents and WatchSinks set a watch on the signal of events, and on the head of the sinks.
	WatchEvents(ctx context.Context) (outbox.Watch, error)
	WatchSinks(ctx context.Context) (outbox.Watch, error)
}

// Signals wakes a node's event consumers. It looks at all of their partitions in one transaction: when a watch fires, at each
// tick while the outbox is active, and otherwise at each poll. It reads nothing while there are no waiters.
type Signals struct {
	source SignalSource
	poll   time.Duration
	watch  bool
	// subscribed makes Run look at a topic that is newly wanted.
	subscribed chan struct{}
	// busy is set while consumers are woken only at ticks, and thus together.
	busy atomic.Bool

	mu     sync.Mutex
	topics [sinksTopic + 1]topic
	heads  outbox.Heads // as last read
}

// sinksTopic is the topic of changes to sinks. The others are the partitions.
const sinksTopic = schema.Partitions

type topic struct {
	waiters chan struct{} // closed to wake waiters; nil if there are none
	// wanted stays set between two waits of a consumer.
	wanted bool
}

func (t *topic) wake() {
	if t.waiters != nil {
		close(t.waiters)
		t.waiters = nil
	}
}

// NewSignals returns Signals that check for new events at least once per pollInterval. If watch is set, they also use
// store watches.
func NewSignals(source SignalSource, pollInterval time.Duration, watch bool) *Signals {
	return &Signals{source: source, poll: pollInterval, watch: watch, subscribed: make(chan struct{}, 1)}
}

// Wait returns a channel that is closed when a partition may have new events. Call it before reading, so that no
// event is missed.
func (s *Signals) Wait(partition uint64) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()

	t := &s.topics[partition]
	if t.waiters == nil {
		t.waiters = make(chan struct{})
	}
	if !t.wanted {
		t.wanted = true
		select {
		case s.subscribed <- struct{}{}:
		default:
		}
	}
	return t.waiters
}

// Run wakes the waiters until ctx is done.
func (s *Signals) Run(ctx context.Context) error {
	events, sinks := watcher{set: s.source.WatchEvents}, watcher{set: s.source.WatchSinks}
	defer events.cancel()
	defer sinks.cancel()

	var recent activity
	for renewed := time.Now(); ctx.Err() == nil; {
		if time.Since(renewed) >= maxIdlePolls*s.poll {
			s.renewTopics()
			renewed = time.Now()
		}

		partitions, anyWanted := s.wanted()
		active := recent.isActive()
		s.busy.Store(active && recent.streak >= busyStreak)

		// A watch misses what came before it, so the look follows it.
		if s.watch && anyWanted {
			sinks.ensure(ctx)
		}
		if s.watch && len(partitions) > 0 && !s.busy.Load() {
			events.ensure(ctx)
		}
		if anyWanted && s.look(ctx, partitions) {
			recent.addChange()
			active = true
		}

		select {
		case <-ctx.Done():
		case <-s.subscribed:
		case <-events.fired():
			events.cancel()
		case <-sinks.fired():
			sinks.cancel()
		case <-time.After(s.untilNextLook(active)):
		}
	}
	return nil
}

func (s *Signals) untilNextLook(active bool) time.Duration {
	if active {
		return min(s.poll, time.Until(nextTick(time.Now(), tick)))
	}
	return s.poll
}

// nextTick returns the first multiple of period after t. Work that waits for it falls due together, and can share a
// transaction.
func nextTick(t time.Time, period time.Duration) time.Time {
	return t.Add(period - t.Sub(t.Truncate(period)))
}

// wanted returns the partitions that have consumers, and whether any topic has one.
func (s *Signals) wanted() (partitions []uint64, anyWanted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for p := range uint64(schema.Partitions) {
		if s.topics[p].wanted {
			partitions = append(partitions, p)
		}
	}
	return partitions, len(partitions) > 0 || s.topics[sinksTopic].wanted
}

// renewTopics forgets the topics without waiters, and makes the waiters of the others wait again.
func (s *Signals) renewTopics() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for i := range s.topics {
		t := &s.topics[i]
		t.wanted = t.waiters != nil
		t.wake()
	}
}

// look wakes the waiters whose heads have changed, and reports whether the outbox has.
func (s *Signals) look(ctx context.Context, partitions []uint64) (changed bool) {
	heads, err := s.source.ReadHeads(ctx, partitions)
	if err != nil {
		pause.For(ctx, s.poll)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if err != nil { // the waiters poll, and so meet the error themselves
		for i := range s.topics {
			s.topics[i].wake()
		}
		return false
	}

	if heads.Sinks != s.heads.Sinks {
		s.topics[sinksTopic].wake()
	}
	for _, p := range partitions {
		if heads.Partitions[p] != s.heads.Partitions[p] {
			s.topics[p].wake()
			changed = true
		}
	}

	changed = changed || heads.Signal != s.heads.Signal
	s.heads = heads
	return changed
}

// activity describes the latest changes of the outbox.
type activity struct {
	last time.Time
	// streak counts the changes since the outbox became active.
	streak int
}

func (a *activity) isActive() bool { return time.Since(a.last) < activeFor }

func (a *activity) addChange() {
	if !a.isActive() {
		a.streak = 0
	}
	a.last = time.Now()
	a.streak++
}

// A watcher holds at most one watch.
type watcher struct {
	set   func(context.Context) (outbox.Watch, error)
	watch outbox.Watch
}

// ensure sets the watch unless it is set. If that fails, the polls find the changes.
func (w *watcher) ensure(ctx context.Context) {
	if w.watch != nil {
		return
	}
	if watch, err := w.set(ctx); err == nil {
		w.watch = watch
	}
}

func (w *watcher) fired() <-chan struct{} {
	if w.watch == nil {
		return nil
	}
	return w.watch.Done()
}

func (w *watcher) cancel() {
	if w.watch != nil {
		w.watch.Cancel()
		w.watch = nil
	}
}

func (s *Signals) sinksHead() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.heads.Sinks
}

// waitSinks blocks until the head of the sinks differs from lastSeen or the timeout elapses, and returns the head.
func (r *Relay) waitSinks(ctx context.Context, lastSeen uint64, timeout time.Duration) (uint64, error) {
	changed := r.signals.Wait(sinksTopic)
	if r.signals.sinksHead() == lastSeen {
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(timeout):
		}
	}
	return r.signals.sinksHead(), ctx.Err()
}
