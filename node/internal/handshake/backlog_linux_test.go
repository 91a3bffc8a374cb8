package handshake

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// reusable is a connection that stays open when it is closed.
type reusable struct{ *net.TCPConn }

func (reusable) Close() error { return nil }

// costly is a listener at which a connection is always waiting, and takes 10 ms to accept.
type costly struct {
	net.Listener
	next     atomic.Pointer[net.TCPConn]
	accepted atomic.Int64
}

func (c *costly) Accept() (net.Conn, error) {
	time.Sleep(10 * time.Millisecond)
	c.accepted.Add(1)
	return reusable{c.next.Load()}, nil
}

func TestCallersWhoLeftYieldToCalls(t *testing.T) {
	left, caller := connect(t)
	_ = caller.Close()
	_, _ = io.ReadAll(left) // until the close has arrived
	present, _ := connect(t)

	for _, c := range []struct {
		name               string
		isFlood, callsWait bool
		accepts            int64
		returns            *net.TCPConn
	}{
		{"no flood", false, true, 1, left},
		{"a flood without waiting calls", true, false, 70, present},
		{"a flood with waiting calls", true, true, 10, present},
	} {
		synctest.Test(t, func(t *testing.T) {
			kernel := &costly{}
			kernel.next.Store(left)

			ln := &backlog{Listener: kernel, gate: oneTurn(c.callsWait), queue: kernelQueue{resize: func(int) {}}}
			if c.isFlood {
				ln.crowdedSince, ln.crowdedUntil = time.Now().Add(-floodAfter), time.Now()
			}

			returned := make(chan net.Conn, 1)
			go func() {
				conn, _ := ln.Accept()
				returned <- conn
			}()

			time.Sleep(705 * time.Millisecond)
			if got := kernel.accepted.Load(); got != c.accepts {
				t.Errorf("%s: %d connections were accepted, want %d", c.name, got, c.accepts)
			}

			kernel.next.Store(present)
			if got := <-returned; got != (reusable{c.returns}) {
				t.Errorf("%s: Accept has returned the other connection", c.name)
			}
		})
	}
}
