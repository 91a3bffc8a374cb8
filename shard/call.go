package shard

import (
	"context"
	"sync/atomic"

	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/invariant"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// call holds the shared state and the replies of one DoAll call.
type call struct {
	e         *Executor
	localOnly bool       // disables forwarding
	urgent    bool       // see priority.go
	span      trace.Span // nil if the call is not traced
	// share is the tenant's admission quota, or nil if the commands count against no tenant.
	share      *admission.Share
	replies    []ledger.Reply
	unanswered atomic.Int64  // number of commands without a reply
	ended      chan struct{} // closed after the last reply
}

// run queues the commands and waits until all have completed or ctx is done. The caller has already acquired their
// admission slots; run releases them.
func (c *call) run(ctx context.Context, cmds []ledger.Command) {
	slots := len(cmds)
	defer func() { c.e.releaseSlots(c.share, slots) }() // also runs after a panic
	tasks := c.tasks(ctx, cmds)
	if len(tasks) == 0 {
		return
	}

	c.urgent = c.e.ordinary.mayBePassedBy(cmds)
	if !c.urgent {
		orders := ordersOf(cmds)
		c.e.ordinary.add(orders, 1)
		defer c.e.ordinary.add(orders, -1)
	}

	c.unanswered.Store(int64(len(tasks)))
	c.e.router.routeCodes(ctx, tasks)
	chains := c.chains(tasks)
	c.e.router.route(ctx, chains)
	advanceAll(len(chains), func(i int) *chain { return &chains[i] })
	select {
	case <-c.ended:
	case <-ctx.Done():
		for i := range chains {
			slots -= chains[i].abandon(context.Cause(ctx)) // a running command keeps its slot until its reply
		}
		c.e.sweep(chains)
	}
}

// tasks returns a task for each valid command and rejects the invalid ones.
func (c *call) tasks(ctx context.Context, cmds []ledger.Command) []*task {
	term := db.TermOf(ctx)
	buf, valid := make([]task, len(cmds)), make([]*task, 0, len(cmds))
	for i := range cmds {
		t := &buf[i]
		t.cmd, t.index = cmds[i].Normalize(), i
		if cart := cmds[i].Cart; cart != nil {
			t.placed = cart.Via != "" || len(cart.Buckets) > 0
			t.cmd.CallErr = ctx.Err
		}
		if term != 0 {
			t.cmd.Term = term
		}
		if r := t.cmd.Validate(); r != nil {
			c.replies[i].Err = r
		} else if err := c.e.store.IdentifyCode(ctx, &t.cmd); err != nil {
			c.replies[i].Err = err
		} else {
			valid = append(valid, t)
		}
	}
	return valid
}

// chains groups tasks by benefit. Each budget-level command gets its own chain.
func (c *call) chains(tasks []*task) []chain {
	chains := make([]chain, 0, len(tasks))
	byKey := make(map[ledger.OrderKey]*chain, len(tasks))
	for i, t := range tasks {
		if existing := byKey[t.cmd.Key]; existing != nil && !t.cmd.Op.OnBudget() {
			existing.tasks = append(existing.tasks, t)
			continue
		}
		chains = append(chains, chain{call: c, tasks: tasks[i : i+1 : i+1]})
		if !t.cmd.Op.OnBudget() {
			byKey[t.cmd.Key] = &chains[len(chains)-1]
		}
	}
	return chains
}

// countReply records one reply and wakes the caller after the last.
func (c *call) countReply() {
	remaining := c.unanswered.Add(-1)
	invariant.Check(remaining >= 0, "call received %d more replies than it has commands", -remaining)
	if remaining == 0 {
		close(c.ended)
	}
}
