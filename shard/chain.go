package shard

import (
	"sync"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
)

// ticket is a command in flight, with its route.
type ticket struct {
	cmd      ledger.Command
	index    int             // position of the command in its call
	bucket   ledger.BucketID // the bucket whose queue the command uses
	routeErr error           // non-nil if routing failed
	reroutes int32           // number of times the store rerouted the command
	placed   bool            // the command is on a whole order, and arrived with its route
	leftOut  bool            // the store has left the command out of a lane
	// others lists further buckets that the command's transaction should have, and claimed those that its batch got.
	others, claimed []ledger.BucketID
}

// budgets returns the budgets that a batch has claimed for the ticket.
func (t *ticket) budgets() []ledger.BudgetID {
	ids := []ledger.BudgetID{t.bucket.Budget}
	for _, id := range t.claimed {
		ids = append(ids, id.Budget)
	}
	return ids
}

// chain holds one call's commands for one benefit, in call order. Queues hold chains instead of commands, so a
// command cannot overtake its predecessor.
//
// A chain has one owner at a time: a bucket queue, a peer queue, or the batch that dequeued it.
//
//	advance ──▶ queue ──▶ start ──▶ batch ──▶ reply to each command ──▶ advance …
//
// Two indexes, which only increase, determine the state of every command:
//
//	tickets[:done]         have a reply
//	tickets[done:started]  have started and may take effect
//	tickets[started:]      are waiting
//
// The owner updates the indexes with mu held and may read them without holding mu. The caller of DoAll may abandon the
// call at any time, after which waiting commands never start.
type chain struct {
	call    *call
	tickets []*ticket

	mu            sync.Mutex
	done, started int
	// retryErr is the last reply if it was a retryable rejection. The rest of the chain is then rejected too, so that
	// no later command takes effect before the rejected one is retried.
	retryErr *ledger.Rejection
	// admitted is the number of commands that have already passed a queue limit. They bypass the limit when they are
	// requeued after a full batch or a reroute.
	admitted int

	abandoned bool // the caller has returned; a late reply only releases its slot
	queued    bool // the chain is in a queue; used only for invariant checks
	apart     bool // the chain is queued for a batch of its own budget
}

// segment is the portion of a chain in one batch: started commands that belong to the same queue.
type segment struct {
	chain   *chain
	tickets []*ticket
}

// advanceAll advances n chains. It wakes a tenant's scheduler only after a run of that tenant's chains, so that they can
// share a batch.
func advanceAll(n int, chainAt func(int) *chain) {
	var toWake *scheduler
	for i := range n {
		s := chainAt(i).advance()
		if s != nil && s != toWake {
			toWake.wake()
			toWake = s
		}
	}
	toWake.wake()
}

// advance puts the chain in the queue of its next command, rejecting any commands that cannot run. It is called
// initially and after each batch. The caller gives up ownership of the chain, and must wake the result, which may be nil.
func (c *chain) advance() *scheduler {
	for c.hasNext() && !c.isAbandoned() {
		s, err := c.dispatch()
		if err == nil {
			return s
		}

		r := ledger.RetryableRejection(err)
		if r != nil && r.Code == ledger.Overloaded {
			c.call.e.count.overloaded.Add(1)
		}
		c.reply(ledger.Reply{Err: err})
	}
	return nil
}

// dispatch queues the chain for the preferred peer of its next command, or else for its bucket on this node. It returns
// an error if that command cannot run or its queue is full.
func (c *chain) dispatch() (*scheduler, error) {
	if c.retryErr != nil {
		return nil, c.retryErr.ForSuccessor()
	}
	if err := c.next().routeErr; err != nil {
		return nil, err
	}

	e := c.call.e
	peer := e.peerQueueOf(c)
	if peer != nil {
		return nil, peer.add(c)
	}
	return e.enqueue(c)
}

// hasNext reports whether a command has no reply yet.
func (c *chain) hasNext() bool { return c.done < len(c.tickets) }

// next returns the first command without a reply.
func (c *chain) next() *ticket { return c.tickets[c.done] }

// running returns the number of commands that have started and have no reply.
func (c *chain) running() int { return c.started - c.done }

// ready returns the next consecutive commands that belong to the same queue.
func (c *chain) ready() []*ticket {
	waiting := c.tickets[c.done:]
	for i := 1; i < len(waiting); i++ {
		sameQueue := waiting[i].routeErr == nil && waiting[i].bucket == waiting[0].bucket
		if !sameQueue {
			return waiting[:i]
		}
	}
	return waiting
}

// bypassesQueueLimit reports whether the next command may enter a full queue. It may if it has passed a queue limit before.
// So may a command of the leader, so that the load of clients cannot block it.
func (c *chain) bypassesQueueLimit() bool {
	wasAdmitted := c.admitted > c.done
	return wasAdmitted || c.next().cmd.Term != 0
}

// markQueued records that a queue has taken ownership of the chain.
func (c *chain) markQueued() {
	invariant.Check(!c.queued, "chain is enqueued twice")
	c.queued = true
	c.admitted = max(c.admitted, c.done+len(c.ready()))
}

func (c *chain) markDequeued() {
	invariant.Check(c.queued, "chain is dequeued but is not in a queue")
	c.queued = false
}

// start dequeues the chain and returns up to limit commands for a batch. It starts no new commands if the call was
// abandoned.
func (c *chain) start(limit int) segment {
	c.markDequeued()
	ready := c.ready()
	n := min(len(ready), limit)

	c.mu.Lock()
	defer c.mu.Unlock()

	// A command that has started before, such as one that the store has rerouted, still holds its slot and needs a reply.
	if c.abandoned {
		n = min(n, c.running())
	}

	c.started = max(c.started, c.done+n)
	return segment{c, ready[:n]}
}

// canRun reports whether the segment's first command is next in its chain and is not blocked by a retryable
// rejection.
func (seg segment) canRun() bool {
	c := seg.chain
	isNext := c.hasNext() && c.next() == seg.tickets[0]
	return isNext && c.retryErr == nil
}

// reply records the reply to the next command. It does nothing if the command was abandoned before it started.
func (c *chain) reply(r ledger.Reply) {
	invariant.Check(!c.queued, "command received a reply while its chain is queued")
	invariant.Check(c.hasNext(), "chain of %d commands received an extra reply", len(c.tickets))

	c.mu.Lock()
	abandoned := c.abandoned
	if abandoned && c.running() == 0 {
		c.mu.Unlock()
		return
	}

	if !abandoned { // never modify replies that were already returned
		c.call.replies[c.next().index] = r
	}
	c.done++
	c.started = max(c.started, c.done)
	c.retryErr = ledger.RetryableRejection(r.Err)
	c.mu.Unlock()

	if abandoned {
		c.call.e.releaseSlots(c.call.share, 1)
	} else {
		c.call.countReply()
	}
}

// abandon fails every command that has no reply yet and returns the number that may still take effect. No further
// commands start.
func (c *chain) abandon(cause error) (running int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.abandoned = true
	for i := c.done; i < len(c.tickets); i++ {
		r := &ledger.Rejection{Code: ledger.Unavailable, Message: "the call ended before the command started", Cause: cause}
		if i < c.started {
			r.Code = ledger.OutcomeUnknown
			r.Message = "the call ended while the command was being committed"
		}
		c.call.replies[c.tickets[i].index].Err = r
	}
	return c.running()
}

// isAbandoned reports whether the caller of DoAll returned before the next command started, in which case the rest of
// the chain never runs.
func (c *chain) isAbandoned() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.abandoned && c.running() == 0 && c.hasNext()
}
