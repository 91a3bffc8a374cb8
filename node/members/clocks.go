package members

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/health"
)

const (
	// keptReadings is the number of a peer's heartbeats from which its clock is estimated. One that arrives late is outweighed.
	keptReadings = 3
	// keepVoteFor is how long the clock of a silent node still counts. Otherwise the restart of one node in three would
	// leave a wrong clock with half of the votes.
	keepVoteFor = 10 * time.Minute
)

// clocks reads the other nodes' clocks from their heartbeats, and passes them to the ledger's clock. It is safe for
// concurrent use.
type clocks struct {
	cfg    Config
	self   string
	ledger *db.Clock
	log    zerolog.Logger

	mu       sync.Mutex
	peers    map[string]*peerClock    // by node ID
	lastRead time.Duration            // the uptime at which the previous read began
	ownBeat  uint64                   // as of that read
	logged   map[string]time.Duration // the skews that the log has reported

	// recalled is nil, or the cluster's time as the node's previous run knew it. It counts until the uptime recalledUntil.
	recalled      *db.PeerClock
	recalledUntil time.Duration
}

// peerClock is what the heartbeats under one node ID have shown.
type peerClock struct {
	run, beat  uint64 // of the latest heartbeat
	registered bool   // the latest read found a heartbeat with a clock
	changes    int    // the number of times that the heartbeat of this run was seen to change
	// silence is how long the heartbeat has been seen not to change. It stands still during an outage of the store.
	silence time.Duration

	readings []db.PeerClock // the oldest first; empty if the node has no vote
	proven   bool           // the readings come from heartbeats that were seen to change
}

// estimate combines the readings. A delay only makes a clock look slower, so the latest reading is the best.
func (p *peerClock) estimate() db.PeerClock {
	best := p.readings[0]
	for _, r := range p.readings {
		if r.Epoch.After(best.Epoch) {
			best.Epoch = r.Epoch
		}
		best.Margin = min(best.Margin, r.Margin)
	}
	return best
}

func (p *peerClock) votes() bool { return len(p.readings) > 0 }

// observe takes in all heartbeats. began is the uptime at which their read began.
func (c *clocks) observe(rows []schema.Member, began time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()

	// While this node's heartbeats fail too, a peer's silence shows nothing.
	var elapsed time.Duration
	own := slices.IndexFunc(rows, func(row schema.Member) bool { return row.Node == c.self })
	if own >= 0 && rows[own].Beat != c.ownBeat {
		elapsed, c.ownBeat = min(began-c.lastRead, c.cfg.Interval), rows[own].Beat
	}
	for _, p := range c.peers {
		p.registered = false
		p.silence += elapsed
	}

	voted := c.voters()
	now := c.ledger.Uptime()
	for _, row := range rows {
		shown, hasClock := health.ClockOf(row)
		if hasClock && row.Node != c.self {
			c.record(row, shown.Add(-now), now-c.lastRead)
		}
	}
	c.lastRead = began
	c.dropVotes(len(c.voters()) - len(voted))

	c.ledger.SetPeers(c.votes(now))
	c.logChanges()
}

// votes returns the other clocks that count at the given uptime. c.mu must be held.
func (c *clocks) votes(uptime time.Duration) (votes []db.PeerClock) {
	for _, p := range c.voters() {
		votes = append(votes, p.estimate())
		if p.proven {
			c.recalled = nil
		}
	}

	if c.recalled != nil && uptime < c.recalledUntil {
		votes = append(votes, *c.recalled)
	}
	return votes
}

// record takes in one heartbeat. If it is new, it was written within the last maxAge. c.mu must be held.
func (c *clocks) record(row schema.Member, epoch time.Time, maxAge time.Duration) {
	p := c.peers[row.Node]
	if p == nil {
		p = &peerClock{}
		c.peers[row.Node] = p
	}

	switch {
	case p.run != row.Run:
		p.changes = 0

		// The first heartbeat of a run may be hours old, so it cannot show that the ledger time is wrong. If it agrees, it
		// counts until the next is due. A node that starts thus has the good clocks before it has the first bad one.
		reading := db.PeerClock{Epoch: epoch, Margin: c.cfg.Interval}
		if !p.votes() && c.ledger.SkewOf(reading) == 0 {
			p.readings, p.proven, p.silence = []db.PeerClock{reading}, false, 0
		}

	case p.beat != row.Beat:
		if p.changes == 0 {
			p.readings = nil
		}
		p.readings = append(p.readings, db.PeerClock{Epoch: epoch, Margin: maxAge})
		p.readings = p.readings[max(0, len(p.readings)-keptReadings):]
		p.changes++
		p.proven, p.silence = true, 0
	}

	p.run, p.beat, p.registered = row.Run, row.Beat, true
}

// voters returns the peers whose clocks count, the one that has been silent longest first. c.mu must be held.
func (c *clocks) voters() []*peerClock {
	all := slices.Collect(maps.Values(c.peers))
	all = slices.DeleteFunc(all, func(p *peerClock) bool { return !p.votes() })
	slices.SortFunc(all, func(a, b *peerClock) int { return cmp.Compare(b.silence, a.silence) })
	return all
}

func (c *clocks) isGone(p *peerClock) bool { return !p.registered || p.silence >= c.cfg.DeadAfter }

// dropVotes ends the votes of nodes that are gone. Each newcomer replaces one at once, because a machine that restarts under
// new IDs would otherwise outvote the rest. c.mu must be held.
func (c *clocks) dropVotes(newcomers int) {
	for _, p := range c.voters() {
		switch {
		case !c.isGone(p):
		case newcomers > 0:
			p.readings = nil
			newcomers--
		case !p.proven, p.silence >= keepVoteFor:
			p.readings = nil
		}
	}

	maps.DeleteFunc(c.peers, func(_ string, p *peerClock) bool { return !p.registered && !p.votes() })
}

// settled reports whether further heartbeats can tell a starting node nothing about the time.
func (c *clocks) settled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	all, agreeing, proven := 1, 1, 1 // with this node
	for _, p := range c.peers {
		all++
		if p.votes() && c.ledger.SkewOf(p.estimate()) == 0 {
			agreeing++
		}

		// By its second change, the peer has also seen this node's heartbeat change, and corrected its own time.
		if p.changes >= livenessChanges {
			proven++
		}
	}

	isConfirmed := c.ledger.Status().Skew == 0 && 2*agreeing > all
	return isConfirmed || proven == all
}

// skews returns how far each running node's clock is ahead of the ledger time, if it differs. c.mu must be held.
func (c *clocks) skews() map[string]time.Duration {
	skews := map[string]time.Duration{c.self: c.ledger.Status().Skew}
	for node, p := range c.peers {
		if p.votes() && !c.isGone(p) {
			skews[node] = c.ledger.SkewOf(p.estimate())
		}
	}

	maps.DeleteFunc(skews, func(_ string, skew time.Duration) bool { return skew == 0 })
	return skews
}

// logChanges logs each clock when it begins to differ, and when that ends. c.mu must be held.
func (c *clocks) logChanges() {
	skews := c.skews()
	for node, skew := range skews {
		if c.logged[node] == 0 {
			c.log.Warn().Str("clock_of", node).Dur("skew_ms", skew).Msg("a node's clock differs from the cluster's time")
		}
	}
	for node := range c.logged {
		if skews[node] == 0 {
			c.log.Info().Str("clock_of", node).Msg("a node's clock no longer differs, or the node has stopped")
		}
	}
	c.logged = skews
}

// ClockWarnings names each node whose clock differs from the ledger time, in the order of their IDs.
func (m *Members) ClockWarnings() (warnings []string) {
	m.clocks.mu.Lock()
	defer m.clocks.mu.Unlock()

	skews := m.clocks.skews()
	for _, node := range slices.Sorted(maps.Keys(skews)) {
		direction := "ahead of"
		if skews[node] < 0 {
			direction = "behind"
		}

		by := skews[node].Abs().Round(db.MaxClockSkew)
		warnings = append(warnings, fmt.Sprintf("the clock of node %s is about %s %s the cluster's time; check the time service of each machine", node, by, direction))
	}
	return warnings
}

// SetClock makes the ledger's clock follow the median of all nodes' clocks. Call it before Claim.
//
// knownLead is how far this machine's clock was ahead of that median when the node last ran, or 0.
func (m *Members) SetClock(clock *db.Clock, knownLead time.Duration) {
	c := m.clocks
	c.ledger = clock
	if knownLead == 0 {
		return
	}

	uptime := clock.Uptime()
	c.recalled = &db.PeerClock{Epoch: clock.Own().Add(-knownLead - uptime)}
	c.recalledUntil = uptime + keepVoteFor
	clock.SetPeers(c.votes(uptime))
}
