package election

import (
	"slices"
	"testing"
	"time"
)

// Nodes without a leader periodically log the unreachable peers, and log when a leader is elected again.
func TestNoLeader(t *testing.T) {
	cluster(t, time.Second, inTime, func(s *sim) {
		s.leader(nil)
		n1, n2, n3 := s.members[0], s.members[1], s.members[2]
		time.Sleep(2 * time.Minute)
		s.cut(n1)
		s.cut(n3)
		cut := time.Now()
		time.Sleep(5 * time.Minute)
		for m, silent := range map[*member][]string{n1: {"n2=n2:1", "n3=n3:1"}, n2: {"n1=n1:1", "n3=n3:1"}} {
			got := m.book.with(noLeaderMessage, time.Time{})
			if len(got) != 3 {
				t.Fatalf("%s warned %d times in 5m, want 3: %+v", m.id, len(got), got)
			}
			for i, after := range []time.Duration{warnAfter, 3 * warnAfter, 7 * warnAfter} {
				l := got[i]
				if d := l.at.Sub(cut); l.Level != "warn" || d < after || d > after+5*time.Second {
					t.Errorf("%s: warning %d is of level %s, after %s, want warn after %s", m.id, i, l.Level, d, after)
				}
				if !slices.Equal(l.SilentPeers, silent) {
					t.Errorf("%s: peers %v do not answer, want %v", m.id, l.SilentPeers, silent)
				}
				if d := l.Since.Sub(cut); d < -time.Second || d > 5*time.Second {
					t.Errorf("%s: no leader since %s after the cut", m.id, d)
				}
			}
		}
		s.heal()
		healed := time.Now()
		time.Sleep(2 * time.Minute)
		led := s.leader(nil)
		for _, m := range s.members {
			l := m.book.one(s.T, leaderFoundMessage, time.Time{})
			if l.Level != "info" || l.Leader != led.id || l.at.Before(healed) || time.Duration(l.LeaderlessMS)*time.Millisecond < 4*time.Minute {
				t.Errorf("%s: %+v, want leader %s after 5m", m.id, l, led.id)
			}
			if got := m.book.with(noLeaderMessage, healed); len(got) > 0 {
				t.Errorf("%s warns although %s leads: %+v", m.id, led.id, got)
			}
		}
	})
}

// Warnings back off, and the backoff resets after a leader is seen.
func TestAbsence(t *testing.T) {
	a := leaderlessTracker{warnAfter: time.Minute}
	begin := time.Now()
	for i, want := range []struct {
		after        time.Duration
		leader       string
		warnNoLeader bool
	}{
		{0, "", false},
		{59 * time.Second, "", false},
		{time.Minute, "", true},
		{2 * time.Minute, "", false},
		{3 * time.Minute, "", true},
		{4 * time.Minute, "n1", false},
		{5 * time.Minute, "", false}, // the backoff starts over
		{6 * time.Minute, "", true},
		{20 * time.Minute, "", true}, // late
		{29 * time.Minute, "", true},
		{30 * time.Minute, "", false},
		{39 * time.Minute, "", true},
		{48 * time.Minute, "", false},
		{49 * time.Minute, "", true}, // capped at maxWarnInterval
	} {
		if got := a.observe(want.leader, begin.Add(want.after)); got != want.warnNoLeader {
			t.Errorf("step %d: warn %v after %s, want %v", i, got, want.after, want.warnNoLeader)
		}
	}
	never := leaderlessTracker{}
	if never.observe("", begin) || never.observe("", begin.Add(time.Hour)) {
		t.Error("it warns although it shall not")
	}
}
