package election

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// errStranded ends a session whose recorded membership can elect nobody.
var errStranded = errors.New("cluster.peers has no majority of the earlier peers")

// stranded reports whether there is no leader, and the configured peers are too few of the recorded members to elect
// one. Only a leader can change the membership, so that state would last.
func (r *Raft) stranded(node *raft.Raft) bool {
	if _, leader := node.LeaderWithID(); leader != "" {
		return false
	}
	recorded := node.GetConfiguration()
	if recorded.Error() != nil {
		return false
	}

	members := recorded.Configuration().Servers
	remaining := 0
	for _, m := range members {
		if slices.Contains(r.cfg.Peers, Peer{ID: string(m.ID), Address: string(m.Address)}) {
			remaining++
		}
	}
	return remaining <= len(members)/2
}

func (c Config) membership() raft.Configuration {
	var all raft.Configuration
	for _, p := range c.Peers {
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address)})
	}
	return all
}

// resetMembership replaces the log of a stopped Raft with that of a new cluster of the configured peers. The log holds
// nothing else of value. If the removed peers are alive and elect a leader too, the store's fence admits only one.
func (r *Raft) resetMembership(logs raft.LogStore) error {
	last, err := logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	if err := logs.DeleteRange(1, last); err != nil {
		return fmt.Errorf("clear raft log: %w", err)
	}

	// After a crash at this point, the node has no members, and is stranded again.
	first := raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(r.cfg.membership())}
	if err := logs.StoreLog(&first); err != nil {
		return fmt.Errorf("record raft peers: %w", err)
	}
	return nil
}

// syncPeers updates Raft's membership to match the configuration, one change at a time. Failed changes are left to
// the next leader.
func (r *Raft) syncPeers(node *raft.Raft) {
	f := node.GetConfiguration()
	if f.Error() != nil {
		return
	}
	current := map[raft.ServerID]raft.ServerAddress{}
	for _, s := range f.Configuration().Servers {
		current[s.ID] = s.Address
	}
	want := map[raft.ServerID]bool{}
	for _, p := range r.cfg.Peers {
		id, addr := raft.ServerID(p.ID), raft.ServerAddress(p.Address)
		want[id] = true
		if current[id] != addr {
			err := node.AddVoter(id, addr, 0, changeTimeout).Error()
			r.log.Info().Err(err).Str("peer", p.ID).Msg("adding peer")
		}
	}
	for id := range current {
		if !want[id] {
			err := node.RemoveServer(id, 0, changeTimeout).Error()
			r.log.Info().Err(err).Str("peer", string(id)).Msg("removing peer")
		}
	}
}
