package shard

import (
	"sync"
	"time"
)

// Forwarding to a failed peer is suspended with exponential backoff, so that callers rarely have to wait for an
// unreachable peer to time out.
const (
	initialBackoff = time.Second
	maxBackoff     = 32 * time.Second
	maxDoublings   = 5
)

const _ = uint(initialBackoff<<maxDoublings - maxBackoff) // compile-time check: the backoff must reach maxBackoff

// peerHealth is shared by the queues of a peer.
type peerHealth struct {
	healthMu     sync.Mutex
	backoffUntil time.Time // forwarding is suspended until this time
	failures     int       // consecutive failures
}

func (p *peerHealth) inBackoff() bool {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()

	return time.Now().Before(p.backoffUntil)
}

// suspend starts the next backoff, unless another queue of the peer has just done so.
func (p *peerHealth) suspend() {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()

	if time.Now().Before(p.backoffUntil) {
		return
	}

	doublings := min(p.failures, maxDoublings)
	backoff := min(initialBackoff<<doublings, maxBackoff)
	p.backoffUntil = time.Now().Add(backoff)
	p.failures++
}

// resetBackoff clears the count of consecutive failures.
func (p *peerHealth) resetBackoff() {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()

	p.failures = 0
}
