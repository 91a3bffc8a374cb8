package members

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// livenessChanges is the number of heartbeat changes that prove a process alive. A single change may be the delayed
// last write of a killed process.
const livenessChanges = 2

// InUseError reports that another process on the store has this node's ID.
type InUseError struct {
	Node string
	// Address is the other process's address, or empty if unknown.
	Address string
	// Lost reports that this process held the ID, and that the other process took it over because this one missed
	// heartbeats.
	Lost bool
	// isEviction is set if the other heartbeat belongs to no process, and tells this one to exit.
	isEviction bool
}

// Error describes the conflict and how to fix it.
func (e *InUseError) Error() string {
	at := "at an unknown address"
	if e.Address != "" {
		at = "at " + e.Address
	}
	if e.Lost {
		return fmt.Sprintf("node_id %q was taken by another process using this store, %s, while this one sent no heartbeat for cluster.dead_after; "+
			"unless that process is a restart of this node, give each node a unique node_id (node_id, COFFER_NODE_ID or --node-id)", e.Node, at)
	}
	return fmt.Sprintf("node_id %q is in use by another process using this store, %s; "+
		"give this node another node_id (node_id, COFFER_NODE_ID or --node-id), or stop the other one first", e.Node, at)
}

// Claim acquires the node's ID for this process, which will listen at address. If the ID has a heartbeat from another
// process, Claim watches that heartbeat. It takes over once the heartbeat has been unchanged for DeadAfter on the
// local clock, and returns an *InUseError if it keeps changing. A clean shutdown deletes the heartbeat, so a restart
// does not wait. Of several concurrent claims, exactly one succeeds.
//
// Claim then compares the node's clock with those of its peers, so that the node does nothing by a wrong time.
//
// Permanent store errors, such as a full table, are only logged, and the node runs without having claimed its ID.
func (m *Members) Claim(ctx context.Context, address string) error {
	defer m.claimed.Store(true)
	var other *claimObserver
	for {
		stored, err := m.claim(ctx, address, other.staleHeartbeat(m.cfg.DeadAfter))
		switch {
		case err == nil && stored.Run == m.run:
			return m.awaitClocks(ctx, address)
		case err == nil && other == nil:
			other = &claimObserver{member: stored, since: time.Now()}
			m.log.Info().Str("address", stored.Address).Dur("patience_ms", m.cfg.DeadAfter).
				Msg("the last heartbeat under this node_id is from another run; waiting to see whether that process is alive")
		case err == nil:
			if other.observe(stored); other.changes >= livenessChanges {
				return &InUseError{Node: m.self, Address: stored.Address}
			}
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, cluster.ErrOtherLedger):
			return err
		case !isRetryable(err):
			m.log.Warn().Err(err).Msg("node_id could not be claimed")
			return nil
		}
		if !pause.For(ctx, other.pollDelay(m.cfg)) {
			return nil
		}
	}
}

// claimObserver tracks another process's heartbeat and how long it has been unchanged.
type claimObserver struct {
	member  schema.Member // latest heartbeat
	since   time.Time     // when that heartbeat was first seen
	changes int           // number of times the heartbeat has changed
}

// observe records the currently stored heartbeat.
func (w *claimObserver) observe(stored schema.Member) {
	if w.member.Run != stored.Run || w.member.Beat != stored.Beat {
		w.member, w.since = stored, time.Now()
		if !isEviction(stored) { // its renewals must not keep the upgraded node from starting
			w.changes++
		}
	}
}

// isEviction reports whether a raise of the format or a copy of the store has written a heartbeat. No process beats 0.
func isEviction(m schema.Member) bool { return m.Beat == 0 }

// staleHeartbeat returns the observed heartbeat if it has been unchanged for at least the duration deadAfter. Otherwise
// it returns the zero value.
func (w *claimObserver) staleHeartbeat(deadAfter time.Duration) schema.Member {
	if w == nil || time.Since(w.since) < deadAfter {
		return schema.Member{}
	}
	return w.member
}

// pollDelay returns the delay before the next poll.
func (w *claimObserver) pollDelay(c Config) time.Duration {
	if w == nil {
		return c.Interval
	}
	return max(min(c.Interval, c.DeadAfter-time.Since(w.since)), time.Millisecond)
}

// isRetryable reports whether err may be transient.
func isRetryable(err error) bool {
	var r *ledger.Rejection
	return !errors.As(err, &r) || r.Code.Retryable()
}

// claim writes a heartbeat that reserves the node's ID but does not yet advertise the node for forwarding. It replaces
// another process's heartbeat only if that heartbeat equals stale. It returns the heartbeat that is stored afterwards.
func (m *Members) claim(ctx context.Context, address string, stale schema.Member) (schema.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()
	m.mu.Lock()
	m.beat++
	own := schema.Member{Node: m.self, Address: address, Run: m.run, Beat: m.beat}
	m.mu.Unlock()

	own.Health = m.report()
	return m.table.Heartbeat(ctx, own, stale)
}

// awaitClocks returns once the node knows the cluster's time, or the nodes that it has not heard count as dead. It waits only
// if the stored heartbeats leave its own clock in doubt. Meanwhile it renews its claim, which shows that clock to its peers.
func (m *Members) awaitClocks(ctx context.Context, address string) error {
	var waited time.Duration // without the time that the store takes, which delays the peers as much
	for {
		err := m.readClocks(ctx)
		switch {
		case err != nil && !isRetryable(err):
			m.log.Warn().Err(err).Msg("the other nodes' clocks could not be read")
			return nil
		case err != nil:
		case m.clocks.settled(), waited >= m.cfg.DeadAfter:
			return nil
		default:
			waited += m.cfg.Interval / 2
		}

		if !pause.For(ctx, m.cfg.Interval/2) {
			return nil
		}
		if stored, err := m.claim(ctx, address, schema.Member{}); err == nil && stored.Run != m.run {
			return &InUseError{Node: m.self, Address: stored.Address, Lost: true}
		}
	}
}

func (m *Members) readClocks(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()

	began := m.clocks.ledger.Uptime()
	rows, _, err := m.table.Members(ctx)
	if err == nil {
		m.clocks.observe(rows, began)
	}
	return err
}
