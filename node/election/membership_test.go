package election

import (
	"fmt"
	"testing"
	"time"
)

// resize stops the nodes beyond the first n, and restarts the others one at a time with each other as peers. All keep
// their Raft data, as the pods of a StatefulSet do.
func (s *sim) resize(n int, peers []Peer) {
	for i := len(s.members) - 1; i >= 0; i-- {
		m := s.members[i]
		m.stop()
		if err := <-m.done; err != nil {
			s.Fatal(err)
		}

		if i >= n {
			m.done <- nil
			continue
		}
		m.raft.cfg.Peers = peers[:n]
		m.raft.open = func() (Parts, error) {
			s.heal() // a transport forgets its peers when Raft stops
			return Parts{Transport: m.trans, Logs: m.data, Stable: m.data}, nil
		}
		s.start(m)
		time.Sleep(5 * time.Second)
	}
}

func TestResizedClusterHasOneLeader(t *testing.T) {
	for _, sizes := range [][]int{{3, 1, 3, 1}, {5, 3, 1, 5}, {7, 3, 7}} {
		t.Run(fmt.Sprint(sizes), func(t *testing.T) {
			cluster(t, time.Second, make([]time.Duration, sizes[0]), func(s *sim) {
				peers := s.leader(nil).raft.cfg.Peers
				for _, n := range sizes[1:] {
					s.resize(n, peers)
					time.Sleep(20 * time.Second)
					leader := s.leader(nil)
					term := leader.raft.Status().Term

					time.Sleep(10 * time.Second)
					stored, err := leader.store.Cluster.Leader(s.Context())
					if err != nil || stored.Node != leader.id || stored.Term != term {
						s.Fatalf("with %d nodes, %s led in term %d, and the store has %+v, %v", n, leader.id, term, stored, err)
					}
					for _, m := range s.members[:n] {
						if got := m.raft.Status().Leader; got != leader.id {
							s.Errorf("with %d nodes, %s follows %q, want %s", n, m.id, got, leader.id)
						}
					}
				}
			})
		})
	}
}
