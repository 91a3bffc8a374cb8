package db

import (
	"fmt"
	"sync"
	"time"
)

const (
	// ClockTolerance is the largest wall clock step that is accepted immediately. Normal time synchronization makes
	// smaller steps.
	ClockTolerance = time.Second
	// ClockSettleTime is how long a step larger than ClockTolerance must persist before it is accepted.
	ClockSettleTime = time.Minute
	// MaxClockLead limits how far a bucket's last block may be ahead of the local clock. Within the limit, the next
	// block gets a time no earlier than the last block's. A block that is further ahead is assumed to come from a
	// wrong clock, and its time is ignored.
	MaxClockLead = time.Minute
	// MaxFinalLead is how far a budget's finalized cutoff (Budget.Final) may be ahead of the local clock and still be
	// honored. A cutoff further ahead is assumed to come from a wrong clock and must not push entries into the
	// future.
	MaxFinalLead = 24 * time.Hour
)

// Clock provides the ledger time of a process: the wall clock, checked against the monotonic clock. After a wall
// clock jump, the ledger time keeps advancing with the monotonic clock until the new time has been stable for
// ClockSettleTime. A brief jump therefore never affects stored data.
//
// If the process has peers (see [Clock.SetPeers]), the ledger time is the median of their clocks and its own, or the
// earlier of the middle two. A wrong clock on one machine therefore neither ends anything early, nor reaches stored data.
//
// A Clock is safe for concurrent use. All code in a process that writes or compares stored times must share one.
type Clock struct {
	read func() (wall time.Time, mono time.Duration)
	// suspendTime returns the total time that the machine has been suspended since boot. During a suspend, the
	// monotonic clock stops but the wall clock stays correct.
	suspendTime func() time.Duration

	mu sync.Mutex
	// lastSuspendTime is the suspend time already included in epoch.
	lastSuspendTime time.Duration
	// epoch is the machine's time at monotonic time 0. candidate is the epoch implied by an unconfirmed wall clock jump,
	// and candidateSince is the monotonic time at which that jump was first seen.
	epoch, candidate time.Time
	candidateSince   time.Duration
	status           ClockStatus

	peers []PeerClock
	// median is the peer's clock that the ledger time follows. It is nil while this machine's clock agrees with the median.
	median *PeerClock
}

// ClockStatus describes how a Clock differs from the wall clock.
type ClockStatus struct {
	// Off is the wall clock minus [Clock.Own] during an unconfirmed jump, and 0 otherwise.
	Off time.Duration
	// Jumps counts wall clock jumps. Followed counts the jumps that persisted and were accepted.
	Jumps, Followed uint64
	// Skew is [Clock.Own] minus the ledger time. It is 0 unless the peers have outvoted this machine's clock.
	Skew time.Duration
}

// Err returns an error during an unconfirmed jump, and nil otherwise.
func (s ClockStatus) Err() error {
	if s.Off == 0 {
		return nil
	}
	direction := "ahead"
	if s.Off < 0 {
		direction = "back"
	}
	return fmt.Errorf("the clock of this machine jumped %s by %s, which its monotonic clock contradicts; the ledger ignores the jump until it has persisted for %s",
		direction, s.Off.Abs().Round(time.Millisecond), ClockSettleTime)
}

// NewClock returns a Clock that reads the system clocks.
func NewClock() *Clock {
	start := time.Now()
	return NewClockOf(func() (time.Time, time.Duration) {
		now := time.Now()
		return now.Round(0), now.Sub(start)
	})
}

// NewClockOf returns a Clock that gets the wall time and a monotonic reading from read.
func NewClockOf(read func() (wall time.Time, mono time.Duration)) *Clock {
	return NewClockWithSuspend(read, systemSuspendTime)
}

// NewClockWithSuspend is like NewClockOf but also takes a function that returns the total suspend time since boot.
func NewClockWithSuspend(read func() (time.Time, time.Duration), suspendTime func() time.Duration) *Clock {
	return &Clock{read: read, suspendTime: suspendTime, lastSuspendTime: suspendTime()}
}

// Now returns the ledger time.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	uptime := c.update()
	return c.ledgerClock().Epoch.Add(uptime)
}

// Status compares the ledger time with the wall clock.
func (c *Clock) Status() ClockStatus {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.update()

	status := c.status
	status.Skew = c.ownClock().Epoch.Sub(c.ledgerClock().Epoch)
	return status
}

// update reads the system clocks, tracks any jump of the wall clock, and returns the uptime. c.mu must be held.
func (c *Clock) update() time.Duration {
	wall, mono := c.read()
	epoch := wall.Add(-mono)
	if !c.epoch.IsZero() && epoch.Sub(c.epoch) > ClockTolerance {
		if d := c.suspendTime() - c.lastSuspendTime; d > ClockTolerance { // time spent suspended is not a jump
			c.epoch, c.lastSuspendTime = c.epoch.Add(d), c.lastSuspendTime+d
		}
	}
	switch off := epoch.Sub(c.epoch); {
	case c.epoch.IsZero(), off.Abs() <= ClockTolerance:
		c.epoch, c.candidate, c.status.Off = epoch, time.Time{}, 0
	case c.candidate.IsZero(), epoch.Sub(c.candidate).Abs() > ClockTolerance:
		c.candidate, c.candidateSince, c.status.Off = epoch, mono, off
		c.status.Jumps++
	case mono-c.candidateSince >= ClockSettleTime:
		c.epoch, c.candidate, c.status.Off = epoch, time.Time{}, 0
		c.status.Followed++
		c.chooseMedian() // before anything can expire by the new time
	}
	return mono + c.lastSuspendTime
}
