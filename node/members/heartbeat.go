package members

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/health"
)

// SetHealth makes heartbeats carry the reports of a node's monitor, and the node drain while it is withdrawn. Call it
// before Claim.
func (m *Members) SetHealth(monitor *health.Monitor) { m.monitor = monitor }

// report returns the Health field of the next heartbeat.
func (m *Members) report() string {
	if m.monitor == nil {
		return ""
	}
	return m.monitor.Report(m.run)
}

func (m *Members) withdrawn() bool { return m.monitor != nil && m.monitor.Withdrawn() }

// tick writes this node's heartbeat and reads all heartbeats.
func (m *Members) tick(ctx context.Context) error {
	m.beginTick()
	defer m.endTick()

	began := m.clocks.ledger.Uptime()
	var roster *cluster.Roster
	written := make(chan error, 1)
	go func() {
		var err error
		roster, err = m.write(ctx)
		written <- err
	}()

	for slow := false; ; slow = true {
		select {
		case err := <-written:
			if _, inUse := errors.AsType[*InUseError](err); inUse {
				return err
			}

			// After a slow write the roster is older than the last read, and a step back would pass for a sign of life.
			if roster == nil || slow {
				err = errors.Join(err, m.read(ctx))
			} else {
				m.clocks.observe(roster.Members, began)
				m.observe(roster)
			}
			if err != nil {
				return err
			}
			return m.forget(ctx)

		case <-time.After(m.cfg.Interval):
			// Only by reading can a node whose commits hang learn that those of its peers do not.
			_ = m.read(ctx) // the read after the write reports a lasting failure
		}
	}
}

func (m *Members) beginTick() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tickBegan = time.Now()
}

func (m *Members) endTick() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastTick, m.tickBegan = time.Since(m.tickBegan), time.Time{}
}

// write writes this node's heartbeat. The roster is nil unless the same transaction has read it.
func (m *Members) write(ctx context.Context) (*cluster.Roster, error) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()

	buckets, term := m.localInfo()
	own := schema.Member{Node: m.self, Run: m.run, Draining: m.Draining(), Buckets: uint64(buckets), Term: term}
	if m.call != nil {
		own.Sees = m.view.Load().nodes
	}
	own.Health = m.report()

	m.mu.Lock()
	m.beat++
	own.Address, own.Beat = m.address, m.beat
	m.mu.Unlock()

	stored, roster, err := m.table.HeartbeatAndRead(ctx, own)
	if err == nil && stored.Run != m.run {
		return nil, &InUseError{Node: m.self, Address: stored.Address, Lost: true, isEviction: isEviction(stored)}
	}
	return roster, err
}

// read reads all heartbeats. If it fails, the heartbeats read earlier stay in effect, so their nodes eventually count as
// dead.
func (m *Members) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()

	began := m.clocks.ledger.Uptime()
	rows, drainRequests, err := m.table.Members(ctx)
	switch {
	case err == nil:
		m.clocks.observe(rows, began)
		m.observe(&cluster.Roster{Members: rows, Drain: drainRequests})
	case !m.withdrawn(): // otherwise the fault is this node's own, so it must not take its peers' buckets
		m.observe(nil)
	}
	return err
}

// observe updates the view. roster is nil if it could not be read.
func (m *Members) observe(roster *cluster.Roster) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if roster != nil {
		m.drainRequested.Store(roster.Drain[m.self])
		m.recordHeartbeats(roster.Members)
		m.compareHealth()
	}
	m.rebuildView()
}

// compareHealth passes the heartbeats of the other live nodes to the monitor. m.mu must be held.
func (m *Members) compareHealth() {
	if m.monitor == nil {
		return
	}

	var live []schema.Member
	for node, s := range m.seen {
		if node != m.self && m.live(s) {
			live = append(live, s.member)
		}
	}
	m.monitor.Compare(live, time.Since(m.tickBegan))
}

// forget deletes the heartbeats that stopped long ago, so that the table does not fill up.
func (m *Members) forget(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()

	var errs []error
	for _, s := range m.Nodes() {
		if s.Node != m.self && s.Since > max(forgetAfter, 2*m.cfg.DeadAfter) {
			errs = append(errs, m.table.Forget(ctx, s.Member))
		}
	}
	return errors.Join(errs...)
}
