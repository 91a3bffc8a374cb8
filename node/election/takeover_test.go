package election

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// join starts a node without a vote, whose clock is an hour ahead.
func (s *sim) join() *member {
	m := s.member(fmt.Sprint("n", len(s.members)+1), len(s.members[0].raft.cfg.Peers), time.Hour)
	s.members = append(s.members, m)
	s.start(m)
	return m
}

// led checks who has led so far, and that each term was above the one before.
func (s *sim) led(members ...*member) {
	s.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()

	var got, want []string
	for i, span := range s.leaderSpans {
		got = append(got, span.node)
		if i > 0 && span.term <= s.leaderSpans[i-1].term {
			s.Errorf("term %d follows term %d", span.term, s.leaderSpans[i-1].term)
		}
	}
	for _, m := range members {
		want = append(want, m.id)
	}
	if !slices.Equal(got, want) {
		s.Fatalf("the leaders were %v, want %v", got, want)
	}
}

func TestSurvivorTakesOver(t *testing.T) {
	for _, wasLeader := range []bool{false, true} {
		cluster(t, time.Second, inTime, func(s *sim) {
			first := s.leader(nil)
			survivor := first
			if !wasLeader {
				survivor = s.other(first)
			}
			s.fund(first)
			s.hold(first, 0, 20, 5*time.Second)

			for _, m := range s.members {
				if m != survivor {
					s.kill(m)
				}
			}
			time.Sleep(takeoverAfter - time.Second)
			s.led(first)

			// A leader that survives is not even interrupted.
			leaders := slices.Compact([]*member{first, survivor})
			time.Sleep(10 * time.Second)
			s.led(leaders...)
			if got := len(s.expiries(survivor)); got != 20 {
				s.Errorf("%d holds expired, want 20", got)
			}

			// Raft's next leader claims above the survivor, once.
			for _, m := range s.members {
				m.gate.set(func(g *gate) { g.dead = false })
			}
			s.heal()
			time.Sleep(time.Minute)
			s.led(append(leaders, s.leader(nil))...)
		})
	}
}

// Raft keeps electing the only voter, whose link to the store comes and goes.
func TestSilentLeaderDoesNotTakeTheLeadBack(t *testing.T) {
	cluster(t, time.Second, inTime[:1], func(s *sim) {
		voter := s.leader(nil)
		other := s.join()
		time.Sleep(time.Minute)
		s.led(voter)
		other.book.one(s.T, nonVoterMessage, time.Time{})

		for range 6 {
			voter.gate.set(func(g *gate) { g.dead = !g.dead })
			time.Sleep(25 * time.Second)
		}
		s.led(voter, other)

		other.stop()
		time.Sleep(25 * time.Second)
		s.led(voter, other, voter)
	})
}

func TestOutageOfTheStoreIsNoSilence(t *testing.T) {
	for name, toggle := range map[string]func(*gate){
		"everything fails": func(g *gate) { g.dead = !g.dead },
		"writes fail":      func(g *gate) { g.readOnly = !g.readOnly },
	} {
		t.Run(name, func(t *testing.T) {
			cluster(t, time.Second, inTime[:1], func(s *sim) {
				voter := s.leader(nil)
				other := s.join()

				for outage := 10 * time.Second; outage < 35*time.Second; outage += 2 * time.Second {
					voter.gate.set(toggle)
					other.gate.set(toggle)
					time.Sleep(outage)

					other.gate.set(toggle)
					time.Sleep(heartbeatInterval) // the leader is the last to reconnect
					voter.gate.set(toggle)
					time.Sleep(2 * heartbeatInterval)
				}
				s.led(voter)
			})
		})
	}
}

func TestUnfitNodeDoesNotLead(t *testing.T) {
	cluster(t, time.Second, inTime, func(s *sim) {
		first := s.leader(nil)
		fit := s.other(first)
		for _, m := range s.members {
			m.unfit.Store(m != fit)
		}
		time.Sleep(2 * time.Minute)

		// The fit node has two terms if it took over before Raft chose it.
		leaders := []*member{first, fit, fit}[:1+fit.raft.Status().Gained]
		if s.leader(nil) != fit {
			s.Fatal("an unfit node leads")
		}
		s.led(leaders...)

		s.kill(fit)
		time.Sleep(time.Minute)
		s.led(leaders...)

		other := s.join()
		time.Sleep(time.Minute)
		s.led(append(leaders, other)...)
	})
}

func TestTakeOverChecksTheHeartbeat(t *testing.T) {
	next := make(chan embedded.FaultKind, 1)
	faults := &embedded.Faults{OnCommit: func() (f embedded.Fault) {
		select {
		case f.Kind = <-next:
		default:
		}
		return f
	}}

	faultyCluster(t, time.Second, nil, faults, func(s *sim) {
		ctx, c := context.Background(), s.member("n1", 1, 0).store.Cluster
		if err := c.Beat(ctx); err != nil {
			s.Fatal(err)
		}
		if err := c.TakeOver(ctx, schema.Leader{}, "n1"); !Fenced(err) {
			s.Errorf("after a heartbeat: %v, want FENCED", err)
		}

		silent := schema.Leader{Beats: 1}
		next <- embedded.FaultUnknownLanded
		if err := c.TakeOver(ctx, silent, "n1"); err != nil {
			s.Errorf("with an unknown outcome: %v", err)
		}

		for _, node := range []string{"n1", "n2"} {
			if err := c.TakeOver(ctx, silent, node); !Fenced(err) {
				s.Errorf("%s takes the same term again: %v, want FENCED", node, err)
			}
		}
	})
}

// One commit that times out, and lands late or never, must not cost another 15 seconds.
func TestTakeoverSurvivesATimeout(t *testing.T) {
	const commits = 4 // three trial writes and the takeover
	for failing := range int64(commits) {
		for _, lateBy := range []time.Duration{time.Millisecond, 30 * time.Second} {
			var countdown atomic.Int64
			faults := &embedded.Faults{OnCommit: func() embedded.Fault {
				if countdown.Add(-1) == 0 {
					release := make(chan struct{})
					time.AfterFunc(lateBy, func() { close(release) })
					return embedded.Fault{Kind: embedded.FaultTimeoutLate, Release: release}
				}
				return embedded.Fault{}
			}}

			faultyCluster(t, time.Second, nil, faults, func(s *sim) {
				m := s.member("n2", 1, 0)
				s.members = append(s.members, m)
				countdown.Store(failing + 1)
				s.start(m)

				time.Sleep(takeoverAfter + heartbeatInterval)
				s.led(m)
			})
		}
	}
}
