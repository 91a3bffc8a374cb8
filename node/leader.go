package node

import (
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node/election"
)

// elector returns an elector that does not lead while unfit reports true.
func (n *Node) elector(st *store.Store, unfit func() bool) (election.Elector, error) {
	log := n.log.With().Str("part", "election").Logger()
	if !n.cfg.Cluster.On() {
		alone := election.NewAlone(n.cfg.NodeID, st.Cluster, log)
		alone.YieldWhen(unfit)
		return alone, nil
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

	raft, err := election.NewRaft(cfg, n.deps.Raft, st.Cluster, log)
	if err != nil {
		return nil, err
	}
	raft.YieldWhen(unfit)
	return raft, nil
}
