// Package handshake keeps TLS handshakes from taking a node's processor in a flood.
//
// A handshake costs as much as two to five calls. When a node pauses, its callers run out of connections and open more.
// If it answered all of those at once, they would all finish after their callers had left, and it would never recover.
// So handshakes take turns, and three rules apply to those that wait:
//
//   - A caller who has left by its turn gets no handshake.
//   - While calls on open connections wait too, handshakes get only a share of the time.
//   - While many wait, new connections stay in the kernel, where they cost nothing; see backlog.
//
// A turn begins once the caller's first message has arrived, and ends before the answer is sent. So a caller who is silent
// or slow delays nobody.
//
// Connections without TLS take no turns. They only stay in the kernel while a flood has overrun the node; see [ListenCharged].
package handshake

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// crowd is the number of waiting handshakes at which no more connections are accepted.
	crowd = 32
	// restFactor is how many times its length a turn is followed by a rest, while calls wait. That leaves them 85 % of the time.
	restFactor = 6
	// maxRest keeps one turn that was interrupted from stopping all others for long.
	maxRest = time.Second
)

var errCallerLeft = errors.New("the caller left before its handshake")

// Gate gives turns to the handshakes of one listener. It is safe for concurrent use.
type Gate struct {
	callsWait func() bool
	// turns has an element for each handshake that runs or rests.
	turns chan struct{}

	mu      sync.Mutex
	waiting int
	// thinned is signalled when waiting falls.
	thinned sync.Cond
}

// NewGate returns a gate with a turn for each processor. callsWait reports whether calls on open connections are waiting
// for the node.
func NewGate(callsWait func() bool) *Gate {
	g := &Gate{callsWait: callsWait, turns: make(chan struct{}, runtime.GOMAXPROCS(0))}
	g.thinned.L = &g.mu
	return g
}

// Turn is a connection's turn at a gate. The zero value is no turn.
type Turn struct{ running atomic.Pointer[turn] }

type turn struct {
	gate  *Gate
	began time.Time
}

// Begin waits for the turn of conn, whose first message has been read. It fails if the caller has left by then.
func (t *Turn) Begin(g *Gate, conn syscall.Conn) error {
	g.addWaiting(1)
	g.turns <- struct{}{}
	g.addWaiting(-1)

	if hasLeft(conn) {
		<-g.turns
		return errCallerLeft
	}

	t.running.Store(&turn{gate: g, began: time.Now()})
	return nil
}

// End passes the turn on. It does nothing unless a turn has begun.
func (t *Turn) End() {
	if t.running.Load() == nil {
		return
	}
	if ended := t.running.Swap(nil); ended != nil {
		ended.gate.passOn(time.Since(ended.began))
	}
}

func (g *Gate) passOn(took time.Duration) {
	if !g.callsWait() {
		<-g.turns
		return
	}
	time.AfterFunc(restAfter(took), func() { <-g.turns })
}

// restAfter returns the rest that follows work on a new connection while calls wait.
func restAfter(took time.Duration) time.Duration { return min(restFactor*took, maxRest) }

func (g *Gate) addWaiting(n int) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.waiting += n
	if n < 0 {
		g.thinned.Signal()
	}
}

// awaitRoom returns once fewer handshakes than a crowd wait. It reports whether there was a crowd.
func (g *Gate) awaitRoom() (wasCrowded bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for g.waiting >= crowd {
		wasCrowded = true
		g.thinned.Wait()
	}
	return wasCrowded
}
