package shard

import (
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/invariant"
)

// task is a command in flight.
type task struct {
	cmd      ledger.Command
	index    int             // position of the command in its call
	bucket   ledger.BucketID // the bucket whose queue the command uses
	routeErr error           // non-nil if routing failed
	hops     int32           // number of times the store rerouted the command
	placed   bool            // the command is on a whole order, and arrived with its route
	leftOut  bool            // the store has left the command out of a lane
	// others lists further buckets that the command's transaction should have, and claimed those that its batch got.
	others, claimed []ledger.BucketID
}

// budgets returns the budgets that a batch has claimed for the task.
func (t *task) budgets() []ledger.BudgetID {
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
//	tasks[:done]         have a reply
//	tasks[done:started]  have started and may take effect
//	tasks[started:]      are waiting
//
// The owner updates the indexes with mu held and may read them without holding mu. The caller of DoAll may abandon the
// call at any time, after which waiting commands never start.
type chain struct {
	call  *call
	tasks []*task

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
	chain *chain
	tasks []*task
}

// advanceAll advances n chains, and only then wakes their lanes, so that they can share a batch.
func advanceAll(n int, chainAt func(int) *chain) {
	var last *batcher
	for i := range n {
		if b := chainAt(i).advance(); b != nil && b != last {
			last.wake()
			last = b
		}
	}
	last.wake()
}

// advance puts the chain in the queue of its next command, rejecting any commands that cannot run. It is called
// initially and after each batch. The caller gives up ownership of the chain, and must wake the result.
func (c *chain) advance() (queuedIn *batcher) {
	for c.done < len(c.tasks) && !c.isAbandoned() {
		err := c.nextErr()
		if err == nil {
			queuedIn, err = c.call.e.dispatch(c)
		}
		if err == nil {
			return queuedIn
		}
		if r := ledger.RetryableRejection(err); r != nil && r.Code == ledger.Overloaded {
			c.call.e.count.overloaded.Add(1)
		}
		c.reply(ledger.Reply{Err: err})
	}
	return nil
}

// next returns the first command without a reply.
func (c *chain) next() *task { return c.tasks[c.done] }

// isAbandoned reports whether the caller of DoAll returned before the next command started, in which case the rest of
// the chain never runs.
func (c *chain) isAbandoned() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.abandoned && c.done == c.started && c.done < len(c.tasks)
}

// nextErr returns the error that prevents the next command from running, or nil.
func (c *chain) nextErr() error {
	if c.retryErr != nil {
		return c.retryErr.ForSuccessor()
	}
	return c.tasks[c.done].routeErr
}

// ready returns the next consecutive commands that belong to the same queue.
func (c *chain) ready() []*task {
	n := c.done + 1
	for n < len(c.tasks) && c.tasks[n].routeErr == nil && c.tasks[n].bucket == c.tasks[c.done].bucket {
		n++
	}
	return c.tasks[c.done:n]
}

// wasAdmitted reports whether the next command has already passed a queue limit.
func (c *chain) wasAdmitted() bool { return c.admitted > c.done }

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
	tasks := c.ready()
	tasks = tasks[:min(len(tasks), limit)]
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.abandoned {
		tasks = tasks[:min(len(tasks), c.started-c.done)]
	}
	c.started = max(c.started, c.done+len(tasks))
	return segment{c, tasks}
}

// canRun reports whether the segment's first command is next in its chain and is not blocked by a retryable
// rejection.
func (p segment) canRun() bool {
	c := p.chain
	return c.done < len(c.tasks) && c.tasks[c.done] == p.tasks[0] && c.retryErr == nil
}

// reply records the reply to the next command. It does nothing if the command was abandoned before it started.
func (c *chain) reply(r ledger.Reply) {
	invariant.Check(!c.queued, "command received a reply while its chain is queued")
	invariant.Check(c.done < len(c.tasks), "chain of %d commands received an extra reply", len(c.tasks))
	c.mu.Lock()
	if c.abandoned && c.done == c.started {
		c.mu.Unlock()
		return
	}
	abandoned := c.abandoned
	if !abandoned { // never modify replies that were already returned
		c.call.replies[c.tasks[c.done].index] = r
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
	for i := c.done; i < len(c.tasks); i++ {
		r := &ledger.Rejection{Code: ledger.Unavailable, Message: "the call ended before the command started", Cause: cause}
		if i < c.started {
			r.Code, r.Message = ledger.OutcomeUnknown, "the call ended while the command was being committed"
		}
		c.call.replies[c.tasks[i].index].Err = r
	}
	return c.started - c.done
}
