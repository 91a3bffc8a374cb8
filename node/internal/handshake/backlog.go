package handshake

import (
	"math"
	"net"
	"time"
)

const (
	// floodAfter is how long a crowd must last to be a flood, and how long a flood must be absent to have ended.
	floodAfter = 2 * time.Second

	// normalBacklog asks for the longest queue that the system allows, as package net does.
	normalBacklog = math.MaxUint16
	floodBacklog  = crowd
)

// backlog is a listener that accepts no connection while its gate is crowded.
type backlog struct {
	net.Listener
	gate  *Gate
	queue kernelQueue

	// crowdedSince and crowdedUntil are the first and the latest time of the last series of crowds.
	crowdedSince, crowdedUntil time.Time
}

// kernelQueue holds the connections that a listener has not accepted, up to 4,096 on Linux, so a burst is served whole. In a
// flood it would hold only callers who have left, and accepting them all would take more time than a small node has. So it is
// then shortened. The kernel ignores the attempts that do not fit, and their callers repeat them a second later.
type kernelQueue struct {
	resize  func(length int)
	restore *time.Timer
}

func queueOf(ln net.Listener) kernelQueue {
	return kernelQueue{resize: func(length int) { setBacklog(ln, length) }}
}

// shorten keeps the queue short for floodAfter.
func (q *kernelQueue) shorten() {
	isShort := q.restore != nil && q.restore.Stop()
	if !isShort {
		q.resize(floodBacklog)
	}
	q.restore = time.AfterFunc(floodAfter, func() { q.resize(normalBacklog) })
}

// Listen returns ln, with its connections held back while the gate is crowded. Only one goroutine may call Accept.
func (g *Gate) Listen(ln net.Listener) net.Listener {
	return &backlog{Listener: ln, gate: g, queue: queueOf(ln)}
}

// Accept implements net.Listener.
func (b *backlog) Accept() (net.Conn, error) {
	began := time.Now()
	if b.gate.awaitRoom() {
		b.noteCrowd(began)
	}

	for {
		began = time.Now()
		conn, err := b.Listener.Accept()
		if err != nil || !b.isFlood() || !hasHungUp(conn) {
			return conn, err
		}

		// The kernel of a caller who has left still delivers its first message. In a flood, most connections are such,
		// so they count against the handshakes' share of the time.
		_ = conn.Close()
		if b.gate.callsWait() {
			b.noteCrowd(began)
			time.Sleep(restAfter(time.Since(began)))
		}
	}
}

// isFlood reports whether the last series of crowds is a flood that has not ended.
func (b *backlog) isFlood() bool {
	hasLasted := b.crowdedUntil.Sub(b.crowdedSince) >= floodAfter
	return hasLasted && time.Since(b.crowdedUntil) < floodAfter
}

// noteCrowd notes a crowd that has lasted until now.
func (b *backlog) noteCrowd(began time.Time) {
	if began.Sub(b.crowdedUntil) >= floodAfter {
		b.crowdedSince = began
	}
	b.crowdedUntil = time.Now()

	if b.isFlood() {
		b.queue.shorten()
	}
}
