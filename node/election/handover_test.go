package election

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// The leader and one follower reach their peers but not the store. The third node must take over.
func TestLeaderWithoutTheStoreHandsOver(t *testing.T) {
	cluster(t, time.Second, inTime, func(s *sim) {
		first := s.leader(nil)
		healthy := s.other(first)
		s.fund(first)
		s.hold(healthy, 0, 10, 10*time.Second)
		for _, m := range s.members {
			m.gate.mu.Lock()
			m.gate.dead = m != healthy
			m.gate.mu.Unlock()
		}
		for start := time.Now(); !healthy.raft.Status().Leading; time.Sleep(time.Second) {
			if time.Since(start) > 10*time.Minute {
				s.Fatal("the only node with the store does not lead")
			}
		}
		s.expired(healthy, 10)
	})
}

// elect makes a member call an election and win it, as when a busy machine has delayed Raft's heartbeats.
func (s *sim) elect(m *member) {
	s.Helper()
	req := raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	if err := s.other(m).trans.TimeoutNow(raft.ServerID(m.id), m.trans.LocalAddr(), &req, &raft.TimeoutNowResponse{}); err != nil {
		s.Fatal(err)
	}
	time.Sleep(200 * time.Millisecond)
}

func TestWorkingLeaderStays(t *testing.T) {
	for name, fault := range map[string]func(*member){
		"everything fails": func(m *member) { m.gate.set(func(g *gate) { g.dead = true }) },
		"writes fail":      func(m *member) { m.gate.set(func(g *gate) { g.readOnly = true }) },
		"commits hang":     func(m *member) { m.gate.hold() },
		"unfit":            func(m *member) { m.unfit.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			cluster(t, time.Second, inTime, func(s *sim) {
				working := s.leader(nil)
				broken := s.other(working)
				s.fund(working)
				s.hold(working, 0, 10, 10*time.Second)
				fault(broken)

				for range 7 {
					s.elect(broken)
					time.Sleep(2 * time.Second)
				}

				s.led(working)
				if got := len(s.expiries(working)); got != 10 {
					s.Errorf("%d holds expired, want 10", got)
				}
			})
		})
	}
}

// The working leader is elected again, but loses to a broken node before it has claimed its next term.
func TestWorkingLeaderOutlastsABriefMandate(t *testing.T) {
	cluster(t, time.Second, inTime, func(s *sim) {
		working := s.leader(nil)
		broken := s.other(working)
		broken.gate.set(func(g *gate) { g.dead = true })
		s.elect(broken)

		working.gate.set(func(g *gate) { g.dead = true })
		s.elect(working)
		s.elect(broken)
		working.gate.set(func(g *gate) { g.dead = false })

		time.Sleep(2 * maxBackoff)
		s.led(working, working)
	})
}

func TestLeaderWithoutStoreOrPeersStops(t *testing.T) {
	cluster(t, time.Second, inTime, func(s *sim) {
		first := s.leader(nil)
		s.kill(first)

		time.Sleep(handOverAfter + heartbeatInterval)
		if first.raft.Status().Leading {
			s.Error("the node still says that it leads")
		}
	})
}
