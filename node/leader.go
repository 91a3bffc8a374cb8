package node

import (
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node/election"
)

func (n *Node) elector(st *store.Store) (election.Elector, error) {
	log := n.log.With().Str("part", "election").Logger()
	if !n.cfg.Cluster.On() {
		return election.NewAlone(n.cfg.NodeID, st.Cluster, log), nil
	}
	cfg, err := n.cfg.electionConfig()
	if err != nil {
		return nil, err
	}
	if n.cfg.Cluster.CAFile != "" {
		if cfg.TLS, err = n.cfg.mutualTLS(n.log); err != nil {
			return nil, err
		}
	}
	return election.NewRaft(cfg, n.deps.Raft, st.Cluster, log)
}
