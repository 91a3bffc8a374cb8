package node

import (
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/assign"
	"github.com/coffer-ledger/coffer/node/scan"
)

// The names of the followers of the outbox, in metrics and in the store.
const (
	archiveFollower   = "archive"
	indexFollower     = "index"
	integrityFollower = "integrity"
	reconcileFollower = "reconcile"
	relayFollower     = "relay"
)

// fdbKind is the Deps.StoreKind of FoundationDB.
const fdbKind = "fdb"

// wireFollowers lets the scanners whose work grows with traffic keep up with it.
func (n *Node) wireFollowers(p *components) {
	keys := &p.ledger.DB().Keys
	if n.cfg.Lists.Enabled {
		p.ledger.Outbox.KeepFor(keys.IndexCursor)
	}
	if n.cfg.Reconcile.Enabled {
		p.ledger.Outbox.KeepFor(keys.ReconcileCursor)
	}

	// FoundationDB stops batch work before it slows commands, so a backlog would grow for as long as a peak lasts.
	if n.deps.StoreKind == fdbKind {
		p.lists.SetPriority(kv.PriorityDefault)
		p.reconciler.SetPriority(kv.PriorityDefault)
	}

	if p.members == nil {
		return
	}

	// A rate limits the whole cluster, which only a single node can ensure.
	integrity, reconcile, archive := n.cfg.Integrity, n.cfg.Reconcile, n.cfg.Archive
	followers := []assign.Follower{
		{Name: indexFollower, Run: p.lists.Run, LeaderOnly: !n.cfg.Lists.Enabled},
		{Name: integrityFollower, Run: p.integrityScanner.Run, LeaderOnly: !integrity.Enabled || integrity.Rate != 0},
		{Name: reconcileFollower, Run: p.reconciler.Run, LeaderOnly: !reconcile.Enabled || reconcile.Rate != 0},
		{Name: archiveFollower, Run: p.archive.Run, LeaderOnly: archive.Files == "" || archive.Rate != 0},
	}
	p.followers = assign.New(assign.Config{
		Node: n.cfg.NodeID, Interval: n.cfg.Cluster.Heartbeat, Followers: followers,
		LeaderTerm: p.leaderTerm, Nodes: func() []string { return p.workingNodes(n.cfg.NodeID) },
	}, p.ledger, n.log.With().Str("part", "followers").Logger())
}

// isAssigned reports whether p.followers runs a scanner, rather than the leader.
func (p *components) isAssigned(s scan.Scanner) bool {
	return p.followers != nil && (s == p.lists || s == p.integrityScanner || s == p.reconciler || s == p.archive)
}

// leaderTerm returns the term in which this node leads, or 0.
func (p *components) leaderTerm() uint64 {
	if s := p.leader.Status(); s.Leading {
		return s.Term
	}
	return 0
}

// workingNodes returns the nodes that are live and not draining, or else this one.
func (p *components) workingNodes(self string) (nodes []string) {
	for _, s := range p.members.Nodes() {
		live := s.Live || s.Node == self
		if live && !s.Draining {
			nodes = append(nodes, s.Node)
		}
	}

	if len(nodes) == 0 {
		return []string{self}
	}
	return nodes
}

// partitionsOf returns the number of partitions that this node has of a follower.
func (p *components) partitionsOf(follower string) int {
	if p.followers == nil {
		return schema.Partitions
	}
	return p.followers.Partitions(follower)
}
