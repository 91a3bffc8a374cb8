package db

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var began = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// machine is a fake with a settable wall clock and a monotonic clock.
type machine struct{ wall, mono time.Duration }

func (m *machine) read() (time.Time, time.Duration) { return began.Add(m.wall), m.mono }

func (m *machine) pass(d time.Duration) { m.wall, m.mono = m.wall+d, m.mono+d }

func TestClockFollowsNoJump(t *testing.T) {
	for _, jump := range []time.Duration{2 * time.Hour, -2 * time.Hour, 2 * time.Second} {
		m := &machine{}
		c := NewClockOf(m.read)
		c.Now()
		m.pass(time.Second)
		m.wall += jump
		for i := range 6 { // 5 s with the wrong time
			if got := c.Now().Sub(began); got != time.Duration(i+1)*time.Second {
				t.Fatalf("jump of %s: the time is %s after %d s", jump, got, i+1)
			}
			m.pass(time.Second)
		}
		s := c.Status()
		if s.Off != jump || s.Jumps != 1 || s.Followed != 0 || s.Err() == nil || !strings.Contains(s.Err().Error(), jump.Abs().String()) {
			t.Errorf("jump of %s: %+v, %v", jump, s, s.Err())
		}
		m.wall -= jump
		if got := c.Now().Sub(began); got != 7*time.Second {
			t.Errorf("after a jump of %s the time is %s", jump, got)
		}
		if s := c.Status(); s.Off != 0 || s.Err() != nil {
			t.Errorf("after a jump of %s: %+v", jump, s)
		}
	}
}

func TestClockFollowsWhatStays(t *testing.T) {
	m := &machine{}
	c := NewClockOf(m.read)
	c.Now()
	m.wall -= time.Hour // the clock is corrected after starting with the wrong time
	for range ClockSettleTime / time.Second {
		if got := c.Now().Sub(began); got != m.mono {
			t.Fatalf("after %s the time is %s", m.mono, got)
		}
		m.pass(time.Second)
	}
	if got := c.Now().Sub(began); got != m.wall {
		t.Errorf("after %s the time is %s, the machine's %s", m.mono, got, m.wall)
	}
	if s := c.Status(); s != (ClockStatus{Jumps: 1, Followed: 1}) {
		t.Errorf("%+v", s)
	}
}

// A wall clock that keeps jumping is never followed.
func TestClockWaitsForOneThatIsSteady(t *testing.T) {
	m := &machine{}
	c := NewClockOf(m.read)
	c.Now()
	for i := range 10 {
		m.wall += time.Hour
		for range 30 {
			if got := c.Now().Sub(began); got != m.mono {
				t.Fatalf("jump %d: after %s the time is %s", i+1, m.mono, got)
			}
			m.pass(time.Second)
		}
	}
}

// Resuming from suspend is not a jump. Otherwise a hold created on resume would expire a minute later.
func TestClockOfAMachineThatSlept(t *testing.T) {
	m := &machine{}
	slept := 3 * time.Hour // since boot
	c := NewClockWithSuspend(m.read, func() time.Duration { return slept })
	c.Now()
	for range 2 {
		m.wall += 8 * time.Hour
		slept += 8*time.Hour + time.Millisecond // the clocks are not read at exactly the same moment
		if got := c.Now().Sub(began); got != m.wall || c.Status() != (ClockStatus{}) {
			t.Fatalf("awake again the time is %s, the machine's %s; %+v", got, m.wall, c.Status())
		}
		m.pass(time.Second)
	}
	m.wall += 2 * time.Hour // a jump without a matching suspend
	if got := m.wall - c.Now().Sub(began); got != 2*time.Hour {
		t.Errorf("after a jump the time is %s behind the machine's", got)
	}
}

// Small adjustments are followed immediately.
func TestClockFollowsSmallSteps(t *testing.T) {
	m := &machine{}
	c := NewClockOf(m.read)
	for range 100 {
		m.pass(time.Second)
		m.wall += 50 * time.Millisecond
		if got := c.Now().Sub(began); got != m.wall {
			t.Fatalf("the time is %s, the machine's %s", got, m.wall)
		}
	}
}

func TestClockOfThisMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewClock()
		c.Now()
		time.Sleep(time.Hour)
		if got := c.Now(); !got.Equal(time.Now()) || c.Status() != (ClockStatus{}) {
			t.Errorf("%s at %s, %+v", got, time.Now(), c.Status())
		}
	})
}
