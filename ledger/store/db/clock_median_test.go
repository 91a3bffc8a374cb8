package db

import (
	"testing"
	"time"
)

// peersAt returns clocks that are ahead of the true time by the given durations.
func peersAt(leads ...time.Duration) (peers []PeerClock) {
	for _, lead := range leads {
		peers = append(peers, PeerClock{Epoch: began.Add(lead), Margin: time.Second})
	}
	return peers
}

func noSuspend() time.Duration { return 0 }

func TestClockFollowsTheMedian(t *testing.T) {
	const fast, slow = 5 * time.Minute, -5 * time.Minute

	for _, c := range []struct {
		name  string
		own   time.Duration
		peers []PeerClock
		want  time.Duration
	}{
		{"alone", fast, nil, fast},
		{"fast of two", fast, peersAt(0), 0},
		{"beside a fast one", 0, peersAt(fast), 0},
		{"beside a slow one", 0, peersAt(slow), slow},
		{"fast of three", fast, peersAt(0, 0), 0},
		{"slow of three", slow, peersAt(0, 0), 0},
		{"between two", 0, peersAt(fast, slow), 0},
		{"two fast of four", fast, peersAt(0, fast, 0), 0},
		{"ahead within the margin", 6 * time.Second, peersAt(0, 0), 6 * time.Second},
		{"ahead beyond it", 7 * time.Second, peersAt(0, 0), 0},
		{"behind within the tolerance", -5 * time.Second, peersAt(0, 0), -5 * time.Second},
		{"behind beyond it", -6 * time.Second, peersAt(0, 0), 0},
	} {
		m := &machine{wall: c.own}
		clock := NewClockWithSuspend(m.read, noSuspend)
		clock.SetPeers(c.peers)
		m.pass(time.Hour)

		if got := clock.Now().Sub(began) - time.Hour; got != c.want {
			t.Errorf("%s: the ledger time is wrong by %s, want %s", c.name, got, c.want)
		}
		if got := clock.Own().Sub(began) - time.Hour; got != c.own {
			t.Errorf("%s: the published time is wrong by %s, want %s", c.name, got, c.own)
		}
		if got := clock.Status().Skew; got != c.own-c.want {
			t.Errorf("%s: the skew is %s, want %s", c.name, got, c.own-c.want)
		}
	}
}

// No heartbeat arrives between the moment at which a jump is accepted and the next reading.
func TestPeersOutvoteAJumpAtOnce(t *testing.T) {
	m := &machine{}
	c := NewClockWithSuspend(m.read, noSuspend)
	c.SetPeers(peersAt(0, 0))

	m.wall += time.Hour
	for range 2 * ClockSettleTime / time.Second {
		if got := c.Now().Sub(began); got != m.mono {
			t.Fatalf("after %s the time is %s", m.mono, got)
		}
		m.pass(time.Second)
	}
	if got, want := c.Status(), (ClockStatus{Jumps: 1, Followed: 1, Skew: time.Hour}); got != want {
		t.Errorf("the status is %+v, want %+v", got, want)
	}
}

func TestPeersClocksRunDuringASuspend(t *testing.T) {
	m := &machine{wall: time.Hour}
	var slept time.Duration
	c := NewClockWithSuspend(m.read, func() time.Duration { return slept })
	c.SetPeers(peersAt(0, 0))

	m.wall += 8 * time.Hour
	slept += 8 * time.Hour
	if got := c.Now().Sub(began); got != 8*time.Hour {
		t.Errorf("the time is %s, want 8h", got)
	}
}
