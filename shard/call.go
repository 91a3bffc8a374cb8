package shard

import (
	"context"
	"sync/atomic"

	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// call holds the shared state and the replies of one DoAll call.
type call struct {
	e        *Executor
	fromPeer bool       // another node has forwarded the commands, so they run here
	urgent   bool       // see priority.go
	span     trace.Span // nil if the call is not traced
	// share is the tenant's admission quota, or nil if the commands count against no tenant.
	share *admission.Share

	replies    []ledger.Reply
	unanswered atomic.Int64  // number of commands without a reply
	ended      chan struct{} // closed after the last reply
}

// run queues the commands and waits until all have completed or ctx is done. The caller has already acquired their
// admission slots; run releases them.
func (c *call) run(ctx context.Context, cmds []ledger.Command) {
	e := c.e
	slots := len(cmds)
	defer func() { e.releaseSlots(c.share, slots) }() // also runs after a panic

	tickets := c.tickets(ctx, cmds)
	if len(tickets) == 0 {
		return
	}
	c.unanswered.Store(int64(len(tickets)))

	// While an ordinary call is pending, no urgent call on one of its orders may pass it.
	c.urgent = e.ordinary.mayBePassedBy(cmds)
	if !c.urgent {
		orders := ordersOf(cmds)
		e.ordinary.add(orders, 1)
		defer e.ordinary.add(orders, -1)
	}

	e.router.routeCodes(ctx, tickets)
	chains := c.chains(tickets)
	e.router.route(ctx, chains)

	// From here on, other goroutines own the chains: scheduler.run on this node, or peerQueue.run for another.
	advanceAll(len(chains), func(i int) *chain { return &chains[i] })

	select {
	case <-c.ended:
	case <-ctx.Done():
		for i := range chains {
			running := chains[i].abandon(context.Cause(ctx))
			slots -= running // a running command keeps its slot until its reply
		}
		e.sweep(chains)
	}
}

// tickets returns a ticket for each valid command and rejects the invalid ones.
func (c *call) tickets(ctx context.Context, cmds []ledger.Command) []*ticket {
	term := db.TermOf(ctx)
	all := make([]ticket, len(cmds))
	valid := make([]*ticket, 0, len(cmds))

	for i := range cmds {
		t := &all[i]
		t.cmd = cmds[i].Normalize()
		t.index = i
		if term != 0 {
			t.cmd.Term = term
		}

		cart := cmds[i].Order
		if cart != nil {
			t.placed = cart.Via != "" || len(cart.Buckets) > 0
			t.cmd.CallErr = ctx.Err // lets the store drop a hold whose caller has given up
		}

		if err := c.check(ctx, &t.cmd); err != nil {
			c.replies[i].Err = err
			continue
		}
		valid = append(valid, t)
	}
	return valid
}

// check validates a normalized command and identifies its codes, as the store requires.
func (c *call) check(ctx context.Context, cmd *ledger.Command) error {
	if r := cmd.Validate(); r != nil {
		return r
	}
	return c.e.store.IdentifyCode(ctx, cmd)
}

// chains groups tickets by benefit, and those on whole orders by order. Each command on a budget gets its own chain.
func (c *call) chains(tickets []*ticket) []chain {
	chains := make([]chain, 0, len(tickets)) // never grows, so byKey may point into it
	byKey := make(map[ledger.OrderKey]*chain, len(tickets))

	for i, t := range tickets {
		hasKey := !t.cmd.Op.OnBudget()
		existing := byKey[t.cmd.Key]
		if hasKey && existing != nil {
			existing.tickets = append(existing.tickets, t)
			continue
		}

		// Most chains have one ticket, so they borrow its place in tickets. The capacity of 1 makes append copy it.
		chains = append(chains, chain{call: c, tickets: tickets[i : i+1 : i+1]})
		if hasKey {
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
