package pgkv

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestKeepaliveParameters(t *testing.T) {
	t.Parallel()
	standard := net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: time.Second, Count: 3}
	for query, want := range map[string]net.KeepAliveConfig{
		"":                  standard,
		"keepalives_idle=0": standard,
		"keepalives=0":      {},
		"keepalives=1&keepalives_idle=30&keepalives_interval=10&keepalives_count=5": {
			Enable: true, Idle: 30 * time.Second, Interval: 10 * time.Second, Count: 5,
		},
	} {
		_, dialer, err := parseURL("postgres://u@127.0.0.1/db?" + query)
		if err != nil {
			t.Fatal(err)
		}
		if got := dialer.KeepAliveConfig; got != want {
			t.Errorf("%q: got %+v, want %+v", query, got, want)
		}
	}
}

func TestFailingAttemptsBackOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &connector{failure: errors.New("refused")}
		attempts := 0
		for range 1000 {
			if c.admit() == nil {
				attempts++
			}
			time.Sleep(10 * time.Millisecond)
		}
		// Five short pauses, and then one or two attempts a second.
		if attempts < 14 || attempts > 24 {
			t.Errorf("1,000 callers made %d attempts, want 14 to 24", attempts)
		}
	})
}

func TestSocketsCountUntilTheHostClosesThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newHost(4)
		defer h.answered()
		var accepted []net.Conn
		open := func() (net.Conn, error) {
			near, far := net.Pipe()
			accepted = append(accepted, far)
			return near, nil
		}
		wantPlaces := func(when string, want int) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			before := len(accepted)
			for range 10 {
				if conn, err := h.dial(ctx, open); err == nil {
					conn.Close()
					conn.SetDeadline(time.Now())
				}
			}
			if got := len(accepted) - before; got != want {
				t.Errorf("%s: %d new sockets, want %d", when, got, want)
			}
		}

		wantPlaces("at first", 4)
		accepted[2].Close()
		wantPlaces("after the host has closed one", 1)
		time.Sleep(giveUpEvery)
		wantPlaces("after a long silence", 1)
		h.answered()
		wantPlaces("after an answer", 4)
	})
}
