package election

import (
	"time"

	"github.com/hashicorp/raft"
)

// maxWarnInterval is the longest interval between warnings about a missing leader.
const maxWarnInterval = 10 * time.Minute

const (
	noLeaderMessage = "no leader found by election; commands are still accepted, and a node takes over through the store, but each change " +
		"of leader then takes at least 15 seconds; check that more than half of cluster.peers are running and can reach each other"
	leaderFoundMessage = "a leader was elected"
)

// leaderlessTracker tracks a period without a leader and schedules warnings about it.
type leaderlessTracker struct {
	warnAfter time.Duration // delay before the first warning; 0 disables warnings

	since       time.Time     // start of the period; zero while there is a leader
	nextWarning time.Time     // time of the next warning
	backoff     time.Duration // current interval between warnings
	warned      bool          // a warning was logged during this period
}

// observe records the current leader ("" for none) and reports whether to warn now. The first warning is due after
// a.warnAfter without a leader, and the interval between warnings then doubles.
func (a *leaderlessTracker) observe(leader string, now time.Time) (warn bool) {
	switch {
	case leader != "":
		*a = leaderlessTracker{warnAfter: a.warnAfter}
		return false
	case a.since.IsZero():
		a.since, a.nextWarning, a.backoff = now, now.Add(a.warnAfter), a.warnAfter
	}
	if a.warnAfter <= 0 || now.Before(a.nextWarning) {
		return false
	}
	a.backoff = min(2*a.backoff, maxWarnInterval)
	a.nextWarning = now.Add(a.backoff)
	return true
}

// unreachablePeers returns the peers that do not respond, as "id=address". It blocks for up to one transport timeout.
func (r *Raft) unreachablePeers(t raft.Transport) []string {
	var others []Peer
	for _, p := range r.cfg.Peers {
		if p.ID != r.cfg.Node {
			others = append(others, p)
		}
	}
	reachable := make([]chan bool, len(others))
	for i, p := range others {
		reachable[i] = make(chan bool, 1)
		go func() { reachable[i] <- r.ping(t, p) }()
	}
	out := []string{}
	for i, p := range others {
		if !<-reachable[i] {
			out = append(out, p.ID+"="+p.Address)
		}
	}
	return out
}

// ping reports whether a peer's Raft responds. It sends AppendEntries for term 0, which is never current, so the peer
// rejects it without changing state.
func (r *Raft) ping(t raft.Transport, p Peer) bool {
	id, addr := raft.ServerID(r.cfg.Node), raft.ServerAddress(r.cfg.self().Address)
	req := raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: t.EncodePeer(id, addr),
	}}
	return t.AppendEntries(raft.ServerID(p.ID), raft.ServerAddress(p.Address), &req, &raft.AppendEntriesResponse{}) == nil
}
