package db

import (
	"slices"
	"time"
)

// MaxClockSkew is how far two nodes' clocks may be apart and still agree. It includes the time that a heartbeat may take
// to commit, during which the reading in it grows old.
const MaxClockSkew = 5 * time.Second

// A PeerClock is what a process knows about the clock of another node. It is relative to [Clock.Uptime], so it stays
// valid as time passes, and when this machine's wall clock jumps.
type PeerClock struct {
	// Epoch is the earliest time that the clock can have shown at uptime 0. It may have been later by up to Margin.
	Epoch  time.Time
	Margin time.Duration
}

// leadOver returns how far p is ahead of other, or 0 if the two agree. The result is negative if p is behind.
func (p PeerClock) leadOver(other PeerClock) time.Duration {
	lead := p.Epoch.Sub(other.Epoch)
	isAhead := lead > other.Margin+MaxClockSkew
	isBehind := lead < -p.Margin-MaxClockSkew
	if isAhead || isBehind {
		return lead
	}
	return 0
}

// Uptime returns the monotonic time, plus the time for which the machine was suspended.
func (c *Clock) Uptime() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.update()
}

// Own returns the time that the ledger would have without peers. Nodes publish this time, and not the ledger's, which
// would give the median further votes.
func (c *Clock) Own() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	uptime := c.update()
	return c.ownClock().Epoch.Add(uptime)
}

// SetPeers replaces the other clocks that decide the ledger time. It retains peers.
func (c *Clock) SetPeers(peers []PeerClock) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.update()
	c.peers = peers
	c.chooseMedian()
}

// SkewOf returns how far a peer's clock is ahead of the ledger time, or 0 if the two agree.
func (c *Clock) SkewOf(peer PeerClock) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return peer.leadOver(c.ledgerClock())
}

// ownClock returns this machine's clock in the terms of its peers. c.mu must be held.
func (c *Clock) ownClock() PeerClock { return PeerClock{Epoch: c.epoch.Add(-c.lastSuspendTime)} }

// ledgerClock returns the clock that the ledger time follows. c.mu must be held.
func (c *Clock) ledgerClock() PeerClock {
	if c.median != nil {
		return *c.median
	}
	return c.ownClock()
}

// chooseMedian decides which clock the ledger time follows. c.mu must be held.
func (c *Clock) chooseMedian() {
	own := c.ownClock()

	// A clock that agrees counts as this machine's, which is read exactly. A healthy cluster thus corrects nothing.
	clocks := []PeerClock{own}
	for _, peer := range c.peers {
		if peer.leadOver(own) == 0 {
			peer = own
		}
		clocks = append(clocks, peer)
	}
	slices.SortFunc(clocks, func(a, b PeerClock) int { return a.Epoch.Compare(b.Epoch) })

	// Of 12:00, 12:00 and 12:05, the median is 12:00. Of 12:00 and 12:05, either may be right, and the earlier one counts:
	// a hold of 100 credits that ends late only keeps them waiting, but one that ends early lets them pay twice.
	median := clocks[(len(clocks)-1)/2]

	c.median = nil
	if median.leadOver(own) != 0 {
		c.median = &median
	}
}
