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
//
// The kernel queues those connections, up to 4,096 on Linux, so a burst is served whole. In a flood that queue would hold
// only callers who have left, and accepting them all would take more time than a small node has. So the queue is then
// shortened. The kernel ignores the attempts that do not fit, and their callers repeat them a second later.
type backlog struct {
	net.Listener
	gate *Gate
	// resize sets the length of the kernel's queue.
	resize func(length int)

	// crowdedSince and crowdedUntil are the first and the latest time of the last series of crowds.
	crowdedSince, crowdedUntil time.Time
	restore                    *time.Timer
}

// Listen returns ln, with its connections held back while the gate is crowded. Only one goroutine may call Accept.
func (g *Gate) Listen(ln net.Listener) net.Listener {
	return &backlog{Listener: ln, gate: g, resize: func(length int) { setBacklog(ln, length) }}
}

// Accept implements net.Listener.
func (b *backlog) Accept() (net.Conn, error) {
	began := time.Now()
	if b.gate.awaitRoom() {
		b.noteCrowd(began)
	}
	return b.Listener.Accept()
}

// noteCrowd notes a crowd that has lasted until now.
func (b *backlog) noteCrowd(began time.Time) {
	if began.Sub(b.crowdedUntil) >= floodAfter {
		b.crowdedSince = began
	}
	b.crowdedUntil = time.Now()

	if b.crowdedUntil.Sub(b.crowdedSince) < floodAfter {
		return
	}

	isShort := b.restore != nil && b.restore.Stop()
	if !isShort {
		b.resize(floodBacklog)
	}
	b.restore = time.AfterFunc(floodAfter, func() { b.resize(normalBacklog) })
}
