//go:build unix

package handshake

import (
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// connect returns both ends of a new connection.
func connect(t *testing.T) (accepted *net.TCPConn, caller net.Conn) {
	t.Helper()
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()

	if caller, err = net.Dial("tcp", ln.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if accepted, err = ln.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = accepted.Close()
		_ = caller.Close()
	})
	return accepted, caller
}

// oneTurn returns a gate for one processor.
func oneTurn(callsWait bool) *Gate {
	g := NewGate(func() bool { return callsWait })
	g.turns = make(chan struct{}, 1)
	return g
}

func TestCallerWhoLeftGetsNoTurn(t *testing.T) {
	g := oneTurn(false)

	left, caller := connect(t)
	_ = caller.Close()
	_, _ = io.ReadAll(left) // until the close has arrived

	evicted, _ := connect(t)
	_ = evicted.Close()

	for name, conn := range map[string]*net.TCPConn{"left": left, "was evicted": evicted} {
		if err := new(Turn).Begin(g, conn); !errors.Is(err, errCallerLeft) {
			t.Errorf("a caller who %s gets %v, want %v", name, err, errCallerLeft)
		}
	}

	waiting, _ := connect(t)
	if err := new(Turn).Begin(g, waiting); err != nil {
		t.Errorf("the next caller gets %v, want a turn", err)
	}
}

// shake runs a handshake of 10 ms.
func shake(t *testing.T, g *Gate, conn *net.TCPConn) {
	var turn Turn
	if err := turn.Begin(g, conn); err != nil {
		t.Error(err)
	}

	time.Sleep(10 * time.Millisecond)
	turn.End()
	turn.End() // each write of the connection calls it
}

func TestHandshakesYieldToCalls(t *testing.T) {
	conn, _ := connect(t)

	for callsWait, want := range map[bool]int64{false: 70, true: 10} {
		synctest.Test(t, func(t *testing.T) {
			g := oneTurn(callsWait)

			var callers sync.WaitGroup
			var done atomic.Int64
			for range 100 {
				callers.Go(func() {
					shake(t, g, conn)
					done.Add(1)
				})
			}

			time.Sleep(705 * time.Millisecond)
			if got := done.Load(); got != want {
				t.Errorf("calls wait: %t; %d handshakes have ended, want %d", callsWait, got, want)
			}
			callers.Wait()
		})
	}
}

// endless is a listener at which a connection is always waiting.
type endless struct{ net.Listener }

func (endless) Accept() (net.Conn, error) { return nil, nil }

func TestOnlyAFloodShortensTheBacklog(t *testing.T) {
	conn, _ := connect(t)

	for _, c := range []struct {
		name    string
		callers int
		want    []int
	}{
		{"a burst of 1.5 s", 150, nil},
		{"a flood of 10 s", 1000, []int{floodBacklog, normalBacklog}},
	} {
		synctest.Test(t, func(t *testing.T) {
			lengths := make(chan int, c.callers)
			g := oneTurn(false)
			ln := &backlog{Listener: endless{}, gate: g, queue: kernelQueue{resize: func(length int) { lengths <- length }}}

			var open, most atomic.Int64
			for range c.callers {
				_, _ = ln.Accept()
				most.Store(max(most.Load(), open.Add(1)))
				go func() {
					shake(t, g, conn)
					open.Add(-1)
				}()
				synctest.Wait()
			}

			time.Sleep(time.Minute)

			var got []int
			for len(lengths) > 0 {
				got = append(got, <-lengths)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: the backlog's lengths are %v, want %v", c.name, got, c.want)
			}

			// Beside the crowd, one handshake runs and one is ending.
			if most.Load() > crowd+2 {
				t.Errorf("%s: %d connections were open at once, want at most %d", c.name, most.Load(), crowd+2)
			}
		})
	}
}
