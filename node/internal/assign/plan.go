// Package assign divides the followers of the outbox among the nodes of a cluster.
//
//	leader:      live nodes ──▶ plan ──▶ one row in the store
//	every node:  that row ──▶ each follower, on this node's partitions
//
// Every transaction of a follower checks the row and the leader's term, so a node that has lost a partition cannot write.
// Followers keep their progress in the store, so the next node continues where the last one has committed.
//
// The division ignores a node's speed and its distance from the store, and one node indexes all of a bucket. On each
// node, a follower serves all of its partitions in shared transactions. A damaged partition does not stop the others.
// Events stay in the outbox until every enabled follower has read them, even beyond relay.retention.
package assign

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// metaPlan names the row that holds a plan, as JSON.
const metaPlan = "followers"

// A plan says which node follows which partition. It is valid only in its leader's term.
type plan struct {
	Term  uint64   `json:"term"`
	Nodes []string `json:"nodes"`
	// Owners holds, by follower, an index into Nodes for each partition. The leader runs a follower that is absent.
	Owners map[string][schema.Partitions]int `json:"owners"`
}

// divide makes a plan for the given nodes. relays names the node that delivers each partition's events, if any.
//
// One hot budget can put half of all entries into one partition. So the followers of a partition go to successive nodes,
// starting after its relay, which keeps its own leases so that it needs no leader.
func divide(term uint64, nodes []string, relays *[schema.Partitions]string, followers []Follower) plan {
	p := plan{Term: term, Nodes: nodes, Owners: map[string][schema.Partitions]int{}}
	for i, f := range followers {
		if f.LeaderOnly {
			continue
		}

		var owners [schema.Partitions]int
		for partition, relay := range relays {
			first := slices.Index(nodes, relay)
			if first < 0 {
				first = partition
			}
			owners[partition] = (first + 1 + i) % len(nodes)
		}
		p.Owners[f.Name] = owners
	}
	return p
}

// partitions returns a node's partitions of a follower, and whether the plan divides that follower.
func (p *plan) partitions(follower, node string) (own []uint64, divided bool) {
	owners, divided := p.Owners[follower]
	if !divided {
		return nil, false
	}

	self := slices.Index(p.Nodes, node)
	for partition, owner := range owners {
		if owner == self {
			own = append(own, uint64(partition))
		}
	}
	return own, true
}
