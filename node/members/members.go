package members

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/shard"
)

// Config configures cluster membership.
type Config struct {
	// Interval is the time between two heartbeats.
	Interval time.Duration
	// DeadAfter is how long a node may go without a heartbeat before commands are no longer forwarded to it.
	DeadAfter time.Duration
	// ForwardTimeout limits each call that forwards commands.
	ForwardTimeout time.Duration
	// BusyTimeout, if it is longer, is the limit for as long as the node answers probes.
	BusyTimeout time.Duration
}

// forgetAfter is the minimum age at which other nodes delete a stale heartbeat.
const forgetAfter = 10 * time.Minute

// DefaultConfig returns the defaults, which detect a lost node within seconds.
func DefaultConfig() Config {
	return Config{Interval: time.Second, DeadAfter: 4 * time.Second, ForwardTimeout: time.Second, BusyTimeout: 4 * time.Second}
}

// Validate reports every field that is out of range.
func (c Config) Validate() error {
	return errors.Join(
		bounds.Check("heartbeat", c.Interval, 10*time.Millisecond, time.Minute),
		bounds.Check("dead_after", c.DeadAfter, 2*c.Interval, time.Hour),
		bounds.Check("forward_timeout", c.ForwardTimeout, 10*time.Millisecond, time.Minute),
		bounds.Check("busy_timeout", c.BusyTimeout, 0, time.Minute),
	)
}

// Table stores heartbeats. *cluster.Cluster implements it.
type Table interface {
	// Heartbeat writes m if the stored heartbeat is absent, comes from the same process, or equals stale, which is a
	// heartbeat that the caller has seen stop. It returns the heartbeat that is stored afterwards.
	Heartbeat(ctx context.Context, m, stale schema.Member) (schema.Member, error)
	// HeartbeatAndRead is like Heartbeat without stale, and reads all heartbeats in the same transaction. The roster is nil if
	// m was not stored, or if a row is corrupt.
	HeartbeatAndRead(ctx context.Context, m schema.Member) (schema.Member, *cluster.Roster, error)
	// Leave deletes the node's heartbeat if it comes from the given run.
	Leave(ctx context.Context, node string, run uint64) error
	// MarkDrain sets or clears an operator's request that the node drain.
	MarkDrain(ctx context.Context, node string, drain bool) error
	// Members returns all heartbeats, and the set of nodes that are requested to drain.
	Members(ctx context.Context) ([]schema.Member, map[string]bool, error)
	// Forget deletes a node's rows unless the node has sent a newer heartbeat than m.
	Forget(ctx context.Context, m schema.Member) error
}

// Caller runs commands on another process, and returns one reply per command. target is that process's heartbeat. A
// different process at the same address must not run them.
type Caller func(ctx context.Context, target schema.Member, cmds []ledger.Command) ([]ledger.Reply, error)

// NodeStatus is this node's view of a member.
type NodeStatus struct {
	schema.Member
	// Since is the time since the heartbeat last changed. Live reports whether it changed within DeadAfter, which a
	// slow store extends.
	Since time.Duration
	Live  bool
}

// Members is one node's view of the cluster. It is safe for concurrent use.
type Members struct {
	cfg   Config
	self  string
	table Table
	call  Caller
	log   zerolog.Logger
	// localInfo returns the bucket count and term for this node's heartbeat.
	localInfo func() (buckets int, term uint64)
	monitor   *health.Monitor // nil unless SetHealth was called
	clocks    *clocks

	run            uint64      // see RunID
	draining       atomic.Bool // set on shutdown
	drainRequested atomic.Bool // set by an operator
	wakeup         chan struct{}
	claimed        atomic.Bool   // Claim has returned
	started        atomic.Bool   // Run has been called
	done           chan struct{} // closed when Run returns
	view           atomic.Pointer[view]

	mu      sync.Mutex
	address string
	beat    uint64                     // number of this process's latest heartbeat
	seen    map[string]*heartbeatState // by node ID

	tickBegan time.Time     // zero between ticks
	lastTick  time.Duration // how long the previous tick took
}

// heartbeatState is a node's latest heartbeat and the time at which it was first seen.
type heartbeatState struct {
	member  schema.Member
	changed time.Time
	// alive is set once the heartbeat has been seen to change.
	alive bool
}

// view is the set of nodes that accept commands.
type view struct {
	nodes []string
	byID  map[string]schema.Member
}

// New returns a Members that initially knows only this node. If call is nil, the node only reserves its ID and
// takes no part in forwarding.
func New(cfg Config, self string, table Table, call Caller, localInfo func() (int, uint64), log zerolog.Logger) (*Members, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("members config: %w", err)
	}
	m := &Members{
		cfg: cfg, self: self, table: table, call: call, localInfo: localInfo, log: log,
		run: rand.Uint64()>>1 | 1, wakeup: make(chan struct{}, 1), done: make(chan struct{}), seen: map[string]*heartbeatState{},
	}
	m.clocks = &clocks{cfg: cfg, self: self, ledger: db.NewClock(), log: log, peers: map[string]*peerClock{}}
	m.view.Store(&view{nodes: []string{self}})
	return m, nil
}

// Run sends heartbeats that advertise the given address, and watches the heartbeats of other nodes. It returns nil when
// ctx is done. It calls Claim if the caller has not, and returns an *InUseError if another process holds the ID, or
// cluster.ErrOtherLedger. Run may be called only once.
func (m *Members) Run(ctx context.Context, address string) error {
	m.started.Store(true)
	defer close(m.done)
	m.mu.Lock()
	m.address = address
	m.mu.Unlock()
	if !m.claimed.Load() {
		if err := m.Claim(ctx, address); err != nil {
			return err
		}
	}
	// Clear a drain request left over from an earlier run.
	if err := m.table.MarkDrain(ctx, m.self, false); err != nil && ctx.Err() == nil {
		m.log.Warn().Err(err).Msg("could not clear the drain request")
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		case <-m.wakeup:
		}
		err := m.tick(ctx)
		if inUse := (*InUseError)(nil); errors.As(err, &inUse) {
			if inUse.isEviction {
				return inUse
			}

			// A store that was restored may hold the heartbeat of a process that has since died.
			if err = m.Claim(ctx, address); err != nil {
				return inUse
			}
		}
		if errors.Is(err, cluster.ErrOtherLedger) {
			return cluster.ErrOtherLedger
		}
		if err != nil && ctx.Err() == nil {
			m.log.Warn().Err(err).Msg("heartbeat failed")
		}
		timer.Reset(m.cfg.Interval)
	}
}

// recordHeartbeats merges rows into m.seen. m.mu must be held.
func (m *Members) recordHeartbeats(rows []schema.Member) {
	present := map[string]bool{}
	for _, row := range rows {
		present[row.Node] = true
		s := m.seen[row.Node]
		switch {
		case s == nil: // a first heartbeat may be stale, so its node counts as live only after it changes
			m.seen[row.Node] = &heartbeatState{member: row, changed: time.Now()}
		case s.member.Run != row.Run || s.member.Beat != row.Beat:
			s.changed, s.alive = time.Now(), true
			s.member = row
		}
	}
	for n := range m.seen {
		if !present[n] {
			delete(m.seen, n)
		}
	}
}

// rebuildView recomputes the nodes that accept commands. m.mu must be held.
func (m *Members) rebuildView() {
	v := &view{byID: map[string]schema.Member{}}
	for n, s := range m.seen {
		// A node whose Sees list is empty is still claiming its ID, or takes no part in forwarding.
		if n != m.self && m.live(s) && !s.member.Draining && len(s.member.Sees) > 0 && m.call != nil {
			v.nodes = append(v.nodes, n)
			v.byID[n] = s.member
		}
	}
	if !m.Draining() || len(v.nodes) == 0 {
		v.nodes = append(v.nodes, m.self)
	}
	slices.Sort(v.nodes)
	if old := m.view.Swap(v); !slices.Equal(old.nodes, v.nodes) {
		m.log.Info().Strs("nodes", v.nodes).Msg("the set of live nodes changed")
		m.wake() // publish the change
	}
}

// live reports whether a heartbeat has changed recently. A store that is slow for everybody delays both the peer's write
// and this node's read, so each may take as long as this node's own tick. m.mu must be held.
func (m *Members) live(s *heartbeatState) bool {
	tick := m.lastTick
	if !m.tickBegan.IsZero() {
		tick = max(tick, time.Since(m.tickBegan))
	}
	return s.alive && time.Since(s.changed) < m.cfg.DeadAfter+2*min(tick, m.cfg.DeadAfter)
}

// wake triggers an immediate heartbeat.
func (m *Members) wake() {
	select {
	case m.wakeup <- struct{}{}:
	default:
	}
}

// Prefer returns the preferred node for a bucket, or "" for this node.
func (m *Members) Prefer(b ledger.BucketID) string {
	v := m.view.Load()
	if len(v.nodes) == 1 && v.nodes[0] == m.self {
		return ""
	}
	if n := shard.Prefer(b, v.nodes); n != m.self {
		return n
	}
	return ""
}

// PreferIndex implements shard.Peers. It deals a tenant's indexes to the nodes in turn, because hashing spreads so
// few unevenly.
func (m *Members) PreferIndex(b ledger.BucketID) string {
	nodes := m.view.Load().nodes
	first := ledger.Hash64(0, b.Budget.Tenant) >> 1
	if n := nodes[(first+uint64(b.Index))%uint64(len(nodes))]; n != m.self {
		return n
	}
	return ""
}

// RunID returns the random run number that distinguishes this process from others with the same node ID.
func (m *Members) RunID() uint64 { return m.run }

// Draining reports whether this node is handing its buckets over to other nodes.
func (m *Members) Draining() bool {
	return m.draining.Load() || m.drainRequested.Load() || m.withdrawn()
}

// Nodes returns all nodes that have a heartbeat, sorted by ID.
func (m *Members) Nodes() []NodeStatus {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := make([]NodeStatus, 0, len(m.seen))
	for _, s := range m.seen {
		out = append(out, NodeStatus{Member: s.member, Since: time.Since(s.changed), Live: m.live(s)})
	}
	slices.SortFunc(out, func(a, b NodeStatus) int {
		if a.Node < b.Node {
			return -1
		}
		return 1
	})
	return out
}

// Live returns the number of nodes that accept commands.
func (m *Members) Live() int { return len(m.view.Load().nodes) }

// Drain announces that this node is draining and waits until no live node forwards commands to it. It returns an
// error if ctx is done first. Run must be running.
func (m *Members) Drain(ctx context.Context) error {
	m.draining.Store(true)
	tick := time.NewTicker(max(m.cfg.Interval/4, time.Millisecond))
	defer tick.Stop()
	for {
		m.wake()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("hand over buckets: %w", ctx.Err())
		}
		if m.handedOver() {
			return nil
		}
	}
}

// handedOver reports whether this node's drain is published and no other live node still forwards
// to it.
func (m *Members) handedOver() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	own := m.seen[m.self]
	if own == nil || !own.member.Draining {
		return false // the drain has not reached the store yet
	}
	for n, s := range m.seen {
		if n != m.self && m.live(s) && slices.Contains(s.member.Sees, m.self) {
			return false
		}
	}
	return true
}

// Leave deletes this process's heartbeat. It first waits for Run to return, because an in-flight heartbeat would
// recreate the row.
func (m *Members) Leave(ctx context.Context) error {
	if m.started.Load() {
		select {
		case <-m.done:
		case <-ctx.Done():
			return fmt.Errorf("leave: %w", ctx.Err())
		}
	}
	return m.table.Leave(ctx, m.self, m.run)
}
