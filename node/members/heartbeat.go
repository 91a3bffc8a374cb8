package members

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/health"
)

// SetHealth makes heartbeats carry the reports of a node's monitor, and the node drain while it is withdrawn. Call it
// before Run.
func (m *Members) SetHealth(monitor *health.Monitor) { m.monitor = monitor }

func (m *Members) withdrawn() bool { return m.monitor != nil && m.monitor.Withdrawn() }

// tick writes this node's heartbeat and then reads all heartbeats.
func (m *Members) tick(ctx context.Context) error {
	m.beginTick()
	defer m.endTick()

	written := make(chan error, 1)
	go func() { written <- m.write(ctx) }()

	for {
		select {
		case err := <-written:
			if _, inUse := errors.AsType[*InUseError](err); inUse {
				return err
			}
			if readErr := m.read(ctx); err != nil || readErr != nil {
				return errors.Join(err, readErr)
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

// write writes this node's heartbeat.
func (m *Members) write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()

	buckets, term := m.localInfo()
	own := schema.Member{Node: m.self, Run: m.run, Draining: m.Draining(), Buckets: uint64(buckets), Term: term}
	if m.call != nil {
		own.Sees = m.view.Load().nodes
	}
	if m.monitor != nil {
		own.Health = m.monitor.Report(m.run)
	}

	m.mu.Lock()
	m.beat++
	own.Address, own.Beat = m.address, m.beat
	m.mu.Unlock()

	stored, err := m.table.Heartbeat(ctx, own, schema.Member{})
	if err == nil && stored.Run != m.run {
		return &InUseError{Node: m.self, Address: stored.Address, Lost: true}
	}
	return err
}

// read reads all heartbeats. If it fails, the heartbeats read earlier stay in effect, so their nodes eventually count as
// dead.
func (m *Members) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.DeadAfter)
	defer cancel()

	rows, drainRequests, err := m.table.Members(ctx)
	if err != nil && m.withdrawn() {
		return err // the fault is this node's own, so it must not take its peers' buckets
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		m.drainRequested.Store(drainRequests[m.self])
		m.recordHeartbeats(rows)
		m.compareHealth()
	}
	m.rebuildView()
	return err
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
