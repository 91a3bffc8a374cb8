package shard

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// ForwardLimit is the maximum number of commands forwarded to a peer in one request.
const ForwardLimit = 1000

// Forwarding to a failed peer is suspended with exponential backoff, so that callers rarely have to wait for an
// unreachable peer to time out.
const (
	initialBackoff = time.Second
	maxBackoff     = 32 * time.Second
	maxDoublings   = 5
)

const _ = uint(initialBackoff<<maxDoublings - maxBackoff) // compile-time check: the backoff must reach maxBackoff

// Peers provides access to the other nodes that share the store. Implementations must be safe for concurrent use.
type Peers interface {
	// Prefer returns the node that should run a bucket's commands, or "" for the local node.
	Prefer(b ledger.BucketID) string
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

// peerHealth is shared by the queues of a peer.
type peerHealth struct {
	healthMu     sync.Mutex
	backoffUntil time.Time // forwarding is suspended until this time
	failures     int       // consecutive failures
}

// dispatch queues a chain either for the preferred peer of its next command or for the local bucket. It returns an
// error if the queue is full.
func (e *Executor) dispatch(c *chain) (*batcher, error) {
	if p := e.peerQueueOf(c); p != nil {
		return nil, p.add(c)
	}
	return e.enqueue(c)
}

// peerQueueOf returns the peer queue for c, or nil if c should run locally or the peer is in backoff. Commands that
// have already started are not forwarded. Budget-level commands and commands without a bucket are too rare to be
// worth forwarding.
func (e *Executor) peerQueueOf(c *chain) *peerQueue {
	t := c.tasks[c.done]
	if e.router.peers == nil || c.call.localOnly || c.started > c.done || t.bucket.Budget.IsZero() || t.cmd.Op.OnBudget() {
		return nil
	}
	if t.cmd.Grant != nil && e.store.DB().KnownFormat() < schema.Format6 { // an older peer does not know redemptions
		return nil
	}

	node := e.router.nodeOf(t.bucket)
	if node == "" {
		return nil
	}

	p := e.peerQueue(node)
	switch {
	case p.inBackoff():
		return nil
	case e.isContendedWallet(t.bucket.Budget):
		return p.contended
	case c.call.urgent:
		return p.urgent
	}
	return p
}

func (e *Executor) isContendedWallet(id ledger.BudgetID) bool {
	if !e.store.Contended(id) {
		return false
	}

	def := e.router.cached(id) // campaigns are always cached
	return def == nil || def.Kind == ledger.KindWallet
}

func (e *Executor) peerQueue(node string) *peerQueue {
	e.mu.Lock()
	defer e.mu.Unlock()
	p := e.peerQueues[node]
	if p == nil {
		p = &peerQueue{e: e, node: node, peerHealth: new(peerHealth)}
		p.urgent = &peerQueue{e: e, node: node, peerHealth: p.peerHealth}
		p.contended = &peerQueue{e: e, node: node, peerHealth: p.peerHealth}
		e.peerQueues[node] = p
	}
	return p
}

func (p *peerHealth) inBackoff() bool {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()
	return time.Now().Before(p.backoffUntil)
}

// add queues a chain, or returns an error if its tenant's queue is full. Leader commands and previously admitted
// commands bypass the limit.
func (p *peerQueue) add(c *chain) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	cmd := &c.tasks[c.done].cmd
	tenant, limit := cmd.Key.Tenant, p.e.cfg.QueueLimit // Key is set, because budget-level commands are not forwarded
	if cmd.Term != 0 || c.wasAdmitted() {
		limit = math.MaxInt
	}
	if n, ok := p.chains.Add(tenant, c, limit); !ok {
		return &ledger.Rejection{
			Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(n), Limit: fmt.Sprint(limit),
			Message: fmt.Sprintf("commands of tenant %q are waiting for the node that owns their buckets", tenant), RetryAfter: 50 * time.Millisecond,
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

// run forwards batches until the queue is empty.
func (p *peerQueue) run() {
	for {
		batch, more := p.next()
		if !more {
			return
		}
		if len(batch) > 0 {
			p.send(batch)
		}
	}
}

// next dequeues up to ForwardLimit commands, skipping abandoned ones. If the queue was empty, it returns false, and the
// calling goroutine must exit.
func (p *peerQueue) next() (batch []segment, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := p.chains.Len(); n > 0 && n < ForwardLimit {
		p.returningCallers.wait(&p.mu)
	}
	for room := ForwardLimit; room > 0; more = true {
		c, ok := p.chains.Take()
		if !ok {
			break
		}
		if part := c.start(room); len(part.tasks) > 0 {
			batch = append(batch, part)
			room -= len(part.tasks)
		}
	}
	p.running = more
	return batch, more
}

// send forwards one batch, replies to its commands and advances their chains. Commands that the peer did not accept,
// or whose outcome is unknown, run locally. This is safe: a command that already took effect on the peer finds its
// receipt and is not applied twice. A hold without a revision has no receipt, so the peer drops it once it sees that the
// request has ended. After such a failure, the later commands for the same benefit and all commands still queued for the
// peer also run locally.
func (p *peerQueue) send(batch []segment) {
	e := p.e
	var cmds []ledger.Command
	for _, part := range batch {
		for _, t := range part.tasks {
			cmds = append(cmds, t.cmd)
		}
	}
	e.count.forwards.Add(1)
	replies, err := p.forward(batch, cmds)
	if err == nil && len(replies) != len(cmds) {
		err = fmt.Errorf("%d commands got %d replies", len(cmds), len(replies))
	}
	healthy := err == nil
	if healthy {
		e.count.forwarded.Add(uint64(len(cmds)))
		for _, part := range batch {
			healthy = part.applyPeerReplies(replies[:len(part.tasks)]) && healthy
			replies = replies[len(part.tasks):]
		}
	} else {
		e.count.forwardFailed.Add(1)
		e.count.ranLocally.Add(uint64(len(cmds)))
	}
	var waiting []*chain
	if healthy {
		p.resetBackoff()
	} else {
		waiting = p.startBackoff() // before advancing the chains, or they would be queued here again
	}
	advanceAll(len(batch), func(i int) *chain { return batch[i].chain })
	for _, c := range waiting {
		e.count.ranLocally.Add(uint64(len(c.ready())))
		b, _ := e.enqueue(c) // cannot fail: commands that were already admitted bypass the queue limit
		b.wake()
	}
}

// applyPeerReplies delivers a peer's replies, stopping at the first inconclusive one. It reports whether the peer is
// healthy.
func (p segment) applyPeerReplies(replies []ledger.Reply) (healthy bool) {
	for i, r := range replies {
		if healthy = !peerUnavailable(r.Err); !healthy || notDueOnPeer(&p.tasks[i].cmd, r.Err) {
			p.chain.call.e.count.ranLocally.Add(uint64(len(replies) - i))
			return healthy
		}

		if r.Contended {
			p.chain.call.e.heedWarning(p.tasks[i].bucket.Budget)
			r.Contended = false
		}
		p.chain.reply(r)
	}
	return true
}

// resetBackoff clears the count of consecutive failures.
func (p *peerHealth) resetBackoff() {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()
	p.failures = 0
}

// suspend starts the next backoff, unless another queue of the peer has just done so.
func (p *peerHealth) suspend() {
	p.healthMu.Lock()
	defer p.healthMu.Unlock()
	if time.Now().Before(p.backoffUntil) {
		return
	}

	p.backoffUntil = time.Now().Add(min(initialBackoff<<min(p.failures, maxDoublings), maxBackoff))
	p.failures++
}

// startBackoff suspends forwarding to the peer and returns the chains that were in this queue.
func (p *peerQueue) startBackoff() (waiting []*chain) {
	p.suspend()

	p.mu.Lock()
	defer p.mu.Unlock()
	for c, ok := p.chains.Take(); ok; c, ok = p.chains.Take() {
		if c.markDequeued(); !c.isAbandoned() {
			waiting = append(waiting, c)
		}
	}
	return waiting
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

// Local is a view of an Executor that runs all commands on the local node. It serves commands forwarded by a peer,
// which must not be forwarded again.
type Local struct{ e *Executor }

// Local returns the view of e that never forwards commands.
func (e *Executor) Local() Local { return Local{e} }

// DoAll is like Executor.DoAll but runs all commands locally.
func (h Local) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	return h.e.doAll(ctx, cmds, true)
}
