package health

import (
	"errors"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

var errWithdrawn = errors.New("the node has withdrawn, because its commits fail or take far longer than those of its peers")

// Config describes a node's cluster.
type Config struct {
	// Node is the ID of this node.
	Node string
	// Heartbeat is the time between two heartbeats of a node.
	Heartbeat time.Duration
	// Sharded means that rows are spread over several servers. Heartbeats may then work while other rows are out of reach,
	// so reads that time out count too.
	Sharded bool
	// Clock, if set, returns the time that the node publishes for its peers to compare with theirs.
	Clock func() time.Time
}

// Monitor holds one node's measurements and verdicts. It is safe for concurrent use.
type Monitor struct {
	cfg   Config
	log   zerolog.Logger
	meter meter

	mu        sync.Mutex
	peers     map[string]peer // the other live nodes, by ID; replaced, never changed
	heartbeat time.Duration   // see sample.heartbeat
	samples   []sample        // the oldest first
	absence   absence         // because of the store
	receivers map[uint64]*Receiver

	archive         archiveReport // its Answers are replaced, never changed
	archiveWaitEnds time.Time     // when archive.Waits expires
}

// New returns the Monitor of a healthy node without peers.
func New(cfg Config, log zerolog.Logger) *Monitor {
	now := time.Now()
	return &Monitor{cfg: cfg, log: log, meter: meter{cfg: cfg, answered: now, committed: now}, receivers: map[uint64]*Receiver{}}
}

// Observer returns the observer for the node's transactions.
func (m *Monitor) Observer() kv.Observer { return &m.meter }

// Compare judges the node by the heartbeats of the other live nodes, which have just been read. took is the time since
// the node began to write its own.
func (m *Monitor) Compare(live []schema.Member, took time.Duration) {
	m.meter.recordAnswer()
	committed := m.meter.lastCommit()

	m.mu.Lock()
	defer m.mu.Unlock()

	peers := make(map[string]peer, len(live))
	for _, member := range live {
		p := peer{Member: member, report: reportOf(member), read: time.Now()}
		if before := m.peers[p.Node]; before.read.After(committed) {
			p.lead = before.lead + int(min(p.beatsSince(before), 1))
		}
		peers[p.Node] = p
	}

	m.peers, m.heartbeat = peers, took/tripsPerWait
	m.judgeStore()
}

// Withdrawn reports whether the node leaves all work to its peers.
func (m *Monitor) Withdrawn() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.absence.active
}

// Err returns the reason why callers should use another node, or nil.
func (m *Monitor) Err() error {
	if m.Withdrawn() {
		return errWithdrawn
	}
	return m.meter.silenceErr()
}

// StoreIsSilent reports whether the store has stopped answering this node altogether.
func (m *Monitor) StoreIsSilent() bool { return m.meter.silenceErr() != nil }

// LeavesEvents reports whether the node leaves the delivery of events to its peers.
func (m *Monitor) LeavesEvents() bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	if !m.absence.active && !m.cutOff() {
		return false
	}
	for _, p := range m.peers {
		if !p.report.Withdrawn && !p.report.CutOff {
			return true
		}
	}
	return false
}

// cutOff reports whether peers reach a receiver that this node does not.
func (m *Monitor) cutOff() bool {
	for _, r := range m.receivers {
		if r.absence.active {
			return true
		}
	}
	return false
}

// Latency returns the latency that the node reports to its peers.
func (m *Monitor) Latency() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.latency()
}
