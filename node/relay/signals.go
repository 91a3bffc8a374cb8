package relay

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/pause"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Waiter waits for writes to a partition. *outbox.Outbox implements it.
type Waiter interface {
	// WaitEvents blocks until the partition's write counter differs from lastSeen or the timeout elapses, and returns
	// the counter. If watch is false, it notices a change only when it is called again.
	WaitEvents(ctx context.Context, partition, lastSeen uint64, timeout time.Duration, watch bool) (uint64, error)
}

// Signals wakes a node's event consumers, using one watch per partition. It is idle while there are no waiters.
type Signals struct {
	st    Waiter
	poll  time.Duration
	watch bool

	mu      sync.Mutex
	waiters [schema.Partitions]chan struct{} // closed to wake waiters; nil if there are none
	demand  [schema.Partitions]chan struct{} // signals that there is a waiter
	changed [schema.Partitions]time.Time     // when each partition last had new events
}

// maxIdlePolls is the number of polls without a change after which waiters are woken anyway.
const maxIdlePolls = 30

// NewSignals returns Signals that check for new events once per pollInterval. If watch is set, they also use store
// watches.
func NewSignals(st Waiter, pollInterval time.Duration, watch bool) *Signals {
	s := &Signals{st: st, poll: pollInterval, watch: watch}
	for p := range s.demand {
		s.demand[p] = make(chan struct{}, 1)
	}
	return s
}

// Wait returns a channel that is closed when a partition may have new events. Call it before reading, so that no
// event is missed.
func (s *Signals) Wait(partition uint64) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiters[partition] == nil {
		s.waiters[partition] = make(chan struct{})
		select {
		case s.demand[partition] <- struct{}{}:
		default:
		}
	}
	return s.waiters[partition]
}

// broadcast wakes all waiters of a partition.
func (s *Signals) broadcast(partition uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ch := s.waiters[partition]; ch != nil {
		close(ch)
		s.waiters[partition] = nil
	}
}

// Run watches the partitions until ctx is done.
func (s *Signals) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	for p := range uint64(schema.Partitions) {
		wg.Go(func() { s.run(ctx, p) })
	}
	wg.Wait()
	return nil
}

func (s *Signals) run(ctx context.Context, partition uint64) {
	var last uint64
	var rest time.Duration
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.demand[partition]:
		}

		// A partition that has rested has probably changed meanwhile, which one read shows without the cost of watches.
		current := last
		if rest > 0 {
			current, _ = s.st.WaitEvents(ctx, partition, last, 0, false) // an error only causes a needless wakeup
		}
		if current == last {
			current = s.waitForChange(ctx, partition, last)
		}
		s.broadcast(partition)

		rest = 0
		if current != last {
			rest = s.recordChange(partition)
		}
		pause.For(ctx, rest)
		last = current
	}
}

// Each wakeup costs several transactions, and one batch of checkouts writes to most partitions. So after a wakeup, a
// partition rests for restPerPartition for each other one that has changed within maxRest, and at most that long.
const (
	restPerPartition = 50 * time.Millisecond
	maxRest          = 200 * time.Millisecond
)

// recordChange notes that a partition has new events, and returns how long it rests.
func (s *Signals) recordChange(partition uint64) (rest time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	now := time.Now()
	s.changed[partition] = now
	for other, at := range s.changed {
		if uint64(other) != partition && now.Sub(at) <= maxRest {
			rest += restPerPartition
		}
	}
	return min(rest, maxRest)
}

// waitForChange waits until a partition's change counter differs from lastSeen, but for at most maxIdlePolls polls, and
// returns the counter. The caller then wakes the waiters, and resumes watching only if one of them calls Wait again.
func (s *Signals) waitForChange(ctx context.Context, partition, lastSeen uint64) uint64 {
	for range maxIdlePolls {
		current, err := s.st.WaitEvents(ctx, partition, lastSeen, s.poll, s.watch)
		switch {
		case ctx.Err() != nil:
			return lastSeen
		case err != nil:
			pause.For(ctx, s.poll) // the wait failed, so sleep instead and then let the waiters poll
			return lastSeen
		case current != lastSeen:
			return current
		}
	}
	return lastSeen
}
