package shard

import (
	"context"
	"fmt"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// ForwardLimit is the maximum number of commands forwarded to a peer in one request.
const ForwardLimit = 1000

// measureEvery is the number of forwarded requests between two measurements of the round trip to the store.
const measureEvery = 16

// Peers provides access to the other nodes that share the store. Implementations must be safe for concurrent use.
type Peers interface {
	// Prefer returns the node that should run a bucket's commands, or "" for the local node.
	Prefer(b ledger.BucketID) string
	// PreferIndex is like Prefer for a budget whose buckets follow the order alone. All of a tenant's buckets with b's index
	// should have one node, so that a cart over several budgets takes fewer transactions.
	PreferIndex(b ledger.BucketID) string
	// Forward runs commands on node, without further forwarding, and returns one reply per command, in order. It must
	// enforce a timeout. After an error, the outcome of the commands is unknown.
	Forward(ctx context.Context, node string, cmds []ledger.Command) ([]ledger.Reply, error)
}

// peerQueue holds the chains waiting to be forwarded to one peer. One request is in flight at a time; chains that
// arrive meanwhile are sent in the next request, round-robin by tenant. Each tenant may queue up to Config.QueueLimit
// chains.
type peerQueue struct {
	e    *Executor
	node string
	// urgent and contended are the peer's queues for urgent calls and for contended wallets, in which they are nil. A
	// request lasts as long as its slowest command, so these would otherwise wait for the rest, or delay it.
	urgent, contended *peerQueue
	*peerHealth

	mu      sync.Mutex
	chains  admission.FairQueue[*chain]
	running bool // a goroutine is executing run

	returningCallers returnTracker // decides whether a request waits for more commands

	requests int // number of requests sent; used only by the goroutine in run
}

// peerQueueOf returns the peer queue for c, or nil if c should run locally or the peer is in backoff.
func (e *Executor) peerQueueOf(c *chain) *peerQueue {
	if !e.mayForward(c) {
		return nil
	}

	bucket := c.next().bucket
	node := e.router.nodeOf(bucket)
	if node == "" {
		return nil
	}

	p := e.peerQueue(node)
	switch {
	case p.inBackoff():
		return nil
	case e.isContendedWallet(bucket.Budget):
		return p.contended
	case c.call.urgent:
		return p.urgent
	}
	return p
}

// mayForward reports whether the next command of c may run on another node.
func (e *Executor) mayForward(c *chain) bool {
	// A command travels at most once, and only before it has started.
	if e.router.peers == nil || c.call.fromPeer || c.running() > 0 {
		return false
	}

	t := c.next()
	tooRareToForward := unrouted(t.bucket) || t.cmd.Op.OnBudget()
	return !tooRareToForward
}

func (e *Executor) isContendedWallet(id ledger.BudgetID) bool {
	if !e.store.Contended(id) {
		return false
	}

	def := e.router.cached(id) // campaigns are always cached
	return def == nil || def.Kind == ledger.KindWallet
}

// peerQueue returns the ordinary queue of a node, which it creates on first use.
func (e *Executor) peerQueue(node string) *peerQueue {
	e.mu.Lock()
	defer e.mu.Unlock()

	p := e.peerQueues[node]
	if p != nil {
		return p
	}

	health := new(peerHealth)
	p = &peerQueue{e: e, node: node, peerHealth: health}
	p.urgent = &peerQueue{e: e, node: node, peerHealth: health}
	p.contended = &peerQueue{e: e, node: node, peerHealth: health}
	e.peerQueues[node] = p
	return p
}

// add queues a chain, or returns an error if its tenant's queue is full.
func (p *peerQueue) add(c *chain) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	limit := p.e.cfg.QueueLimit
	if c.bypassesQueueLimit() {
		limit = unlimited
	}

	tenant := c.next().cmd.Key.Tenant // Key is set, because commands on budgets are not forwarded
	n, added := p.chains.Add(tenant, c, limit)
	if !added {
		return &ledger.Rejection{
			Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(n), Limit: fmt.Sprint(limit),
			Message:    fmt.Sprintf("commands of tenant %q are waiting for the node that owns their buckets", tenant),
			RetryAfter: requeueAfter,
		}
	}
	c.markQueued()
	p.returningCallers.arrive(len(c.ready()))

	if !p.running {
		p.running = true
		go p.run()
	}
	return nil
}

// run sends requests until the queue is empty.
func (p *peerQueue) run() {
	for {
		segments, more := p.next()
		if !more {
			return
		}
		if len(segments) > 0 {
			p.send(segments)
		}
	}
}

// next dequeues up to ForwardLimit commands, skipping abandoned ones. If the queue was empty, it returns false, and the
// calling goroutine must exit.
func (p *peerQueue) next() (segments []segment, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	queued := p.chains.Len()
	if queued > 0 && queued < ForwardLimit {
		p.returningCallers.wait(&p.mu)
	}

	room := ForwardLimit
	for room > 0 {
		c, ok := p.chains.Take()
		if !ok {
			break
		}
		more = true

		seg := c.start(room)
		if len(seg.tickets) > 0 {
			segments = append(segments, seg)
			room -= len(seg.tickets)
		}
	}

	p.running = more
	return segments, more
}

// send forwards segments in one request, replies to their commands and advances their chains.
//
// Commands that the peer did not accept, or whose outcome is unknown, get no reply, and so run locally. This is safe: a
// command that already took effect on the peer finds its receipt and is not applied twice. A hold without a revision has no
// receipt, so the peer drops it once it sees that the request has ended. After such a failure, the later commands for the
// same benefit and all commands still queued for the peer also run locally.
func (p *peerQueue) send(segments []segment) {
	healthy := p.exchange(segments)

	// The backoff starts before the chains advance, or they would be queued here again.
	var stranded []*chain
	if healthy {
		p.resetBackoff()
	} else {
		stranded = p.startBackoff()
	}

	advanceAll(len(segments), func(i int) *chain { return segments[i].chain })

	for _, c := range stranded {
		p.e.count.ranLocally.Add(uint64(len(c.ready())))
		s, _ := p.e.enqueue(c) // cannot fail: commands that were already admitted bypass the queue limit
		s.wake()
	}
}

// exchange sends the request, and delivers the replies that are conclusive. It reports whether the peer is healthy.
func (p *peerQueue) exchange(segments []segment) (healthy bool) {
	e := p.e

	var cmds []ledger.Command
	for _, seg := range segments {
		for _, t := range seg.tickets {
			cmds = append(cmds, t.cmd)
		}
	}

	e.count.forwards.Add(1)
	replies, err := p.forward(segments, cmds)
	if err != nil || len(replies) != len(cmds) {
		e.count.forwardFailed.Add(1)
		e.count.ranLocally.Add(uint64(len(cmds)))
		return false
	}
	e.count.forwarded.Add(uint64(len(cmds)))

	healthy = true
	for _, seg := range segments {
		n := len(seg.tickets)
		if !e.deliverFromPeer(seg, replies[:n]) {
			healthy = false
		}
		replies = replies[n:]
	}
	return healthy
}

// forward sends commands to the peer and records that their replies are about to be delivered.
func (p *peerQueue) forward(segments []segment, cmds []ledger.Command) ([]ledger.Reply, error) {
	// A node that only forwards runs no batches, which normally measure the round trip to the store and learn of reshards.
	// So some requests do both on the side.
	p.requests++
	if p.requests%measureEvery == 0 {
		var measuring sync.WaitGroup
		ctx, cancel := context.WithCancel(context.Background())
		measuring.Go(func() { p.e.store.MeasureRoundTrip(ctx) })
		measuring.Go(func() { p.e.router.refresh(ctx, segments) })
		defer measuring.Wait()
		defer cancel()
	}

	replies, err := p.e.router.peers.Forward(context.Background(), p.node, cmds)

	p.mu.Lock()
	defer p.mu.Unlock()

	p.returningCallers.expect(len(replies), p.e.store.RoundTrip())
	return replies, err
}

// deliverFromPeer passes a peer's replies to one chain, up to the first inconclusive one. It reports whether the peer is
// healthy.
func (e *Executor) deliverFromPeer(seg segment, replies []ledger.Reply) (healthy bool) {
	for i, reply := range replies {
		t := seg.tickets[i]

		unavailable := peerUnavailable(reply.Err)
		if unavailable || notDueOnPeer(&t.cmd, reply.Err) {
			e.count.ranLocally.Add(uint64(len(replies) - i))
			return !unavailable
		}

		// The warning is meant for this node, not for the caller.
		if reply.Contended {
			e.heedWarning(t.bucket.Budget)
			reply.Contended = false
		}
		seg.chain.reply(reply)
	}
	return true
}

// peerUnavailable reports whether err shows that the peer is draining or that its store did not respond.
func peerUnavailable(err error) bool {
	r, ok := err.(*ledger.Rejection) //nolint:errorlint // rejections in replies are never wrapped
	return ok && (r.Code == ledger.Draining || r.Code == ledger.Unavailable || r.Code == ledger.OutcomeUnknown)
}

// notDueOnPeer reports whether the peer rejected an expiry because the hold is not yet due by the peer's clock. The
// expiry scanner uses this node's clock and would keep resending the command, so the command must run locally.
func notDueOnPeer(c *ledger.Command, err error) bool {
	r, ok := err.(*ledger.Rejection) //nolint:errorlint // rejections in replies are never wrapped
	return ok && c.Op == ledger.OpExpire && r.Code == ledger.NotDue
}

// startBackoff suspends forwarding to the peer and returns the chains that were in this queue.
func (p *peerQueue) startBackoff() (stranded []*chain) {
	p.suspend()

	p.mu.Lock()
	defer p.mu.Unlock()

	for {
		c, ok := p.chains.Take()
		if !ok {
			return stranded
		}

		c.markDequeued()
		if !c.isAbandoned() {
			stranded = append(stranded, c)
		}
	}
}
