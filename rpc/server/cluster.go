package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Cluster reports on and controls the nodes that share the store.
type Cluster interface {
	// Cluster returns the status of all nodes, as this node sees them.
	Cluster(ctx context.Context) (ClusterStatus, error)
	// Drain asks a node to drain, or cancels the drain if undo is true. It returns NODE_NOT_FOUND for an unknown
	// node.
	Drain(ctx context.Context, node string, undo bool) (ClusterNode, error)
	// GoLive marks the store as live and reports whether it was in standby. Without acceptLoss, it rejects a store that
	// lacks commits of its backup.
	GoLive(ctx context.Context, acceptLoss bool) (wasStandby bool, err error)
}

// ClusterStatus is the cluster as one node sees it.
type ClusterStatus struct {
	NodeID string
	// Term and Leader are read from the store. Term is 0 if there has been no leader yet.
	Term   uint64
	Leader string
	Nodes  []ClusterNode
	// OldestOverdue is the expiry lag: how long the most overdue hold has been waiting to be expired.
	OldestOverdue time.Duration
	// Quiet reports that the store is a restored copy in standby, which makes no outbound calls.
	Quiet bool
	// RefusesSpending reports that the node also refuses new spending meanwhile.
	RefusesSpending bool
	// Format is the store's format version. FormatSteps describes what an operator must do before the format can be
	// upgraded.
	Format      uint64
	FormatSteps string
	// Voters are the ids in this node's cluster.peers.
	Voters []string
	// Warnings describe faults that the other fields do not show.
	Warnings []string
}

// ClusterNode is the status of one node, as seen by the reporting node.
type ClusterNode struct {
	NodeID, Address string
	Live, Draining  bool
	// Withdrawn reports that the node has given up its work, because its commits fail while its peers' succeed.
	Withdrawn bool
	// LeadsTerm is the term in which the node is the leader, or 0.
	LeadsTerm uint64
	Buckets   uint64        // number of buckets that the node worked on in about the last minute
	LastSeen  time.Duration // time since the node's last heartbeat
	// Format is the highest store format that the node supports, or 0 if unknown.
	Format uint64
}

// NodeMissing returns the rejection for an unknown node.
func NodeMissing(node string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.NodeNotFound, Field: "node_id", Value: fmt.Sprintf("%.40q", node), Message: "is not a node of this cluster"}
}

func (s *operatorService) GetCluster(ctx context.Context, _ *cofferv1.GetClusterRequest) (*cofferv1.GetClusterResponse, error) {
	st, err := s.node.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetClusterResponse{
		NodeId: st.NodeID, Term: st.Term, Leader: st.Leader, OldestOverdueSeconds: st.OldestOverdue.Seconds(), Quiet: st.Quiet,
		Format: uint32(st.Format), FormatSteps: st.FormatSteps, Voters: st.Voters, RefusesSpending: st.RefusesSpending,
		Warnings: slices.Concat(st.Warnings, s.gate.ExpiryWarnings()),
	}
	for i := range st.Nodes {
		res.Nodes = append(res.Nodes, nodeOf(&st.Nodes[i]))
	}
	return res, nil
}

func (s *operatorService) DrainNode(ctx context.Context, m *cofferv1.DrainNodeRequest) (*cofferv1.DrainNodeResponse, error) {
	n, err := s.node.Drain(ctx, m.GetNodeId(), m.GetUndo())
	if err != nil {
		return nil, err
	}
	return &cofferv1.DrainNodeResponse{Node: nodeOf(&n)}, nil
}

func (s *operatorService) GoLive(ctx context.Context, m *cofferv1.GoLiveRequest) (*cofferv1.GoLiveResponse, error) {
	wasStandby, err := s.node.GoLive(ctx, m.GetAcceptLoss())
	if err != nil {
		return nil, err
	}
	return &cofferv1.GoLiveResponse{WasQuiet: wasStandby}, nil
}

func nodeOf(n *ClusterNode) *cofferv1.ClusterNode {
	return &cofferv1.ClusterNode{
		NodeId: n.NodeID, Address: n.Address, Live: n.Live, Draining: n.Draining, LeadsTerm: n.LeadsTerm,
		Buckets: n.Buckets, LastSeenSeconds: n.LastSeen.Seconds(), Format: uint32(n.Format), Withdrawn: n.Withdrawn,
	}
}
