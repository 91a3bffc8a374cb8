// Package orders drives the commands on whole orders that need more than one transaction, and keeps them
// in sequence with the other commands of their order.
//
// The store replies to such a command with the steps of its current phase (see package ledger/order). [Executor] runs
// the steps and resends the command until it gets a final reply:
//
//	HoldOrder ──▶ steps ──▶ HoldOrder ──▶ steps ──▶ HoldOrder ──▶ reply
//
// The package keeps no state. If a node stops midway, the next command on the order or on one of its benefits completes
// the change. If no such command arrives, the work scanner completes the change through [Executor.Due].
package orders

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// maxRounds is the maximum number of times that a command is sent. A change needs up to five rounds. The extra
	// rounds allow for concurrent changes by other callers.
	maxRounds = 64
	// maxSteps is the maximum number of steps per call to the wrapped executor.
	maxSteps = 1000
)

// Next is the executor that an Executor wraps. *shard.Executor implements it.
type Next interface {
	DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply
}

// Index lists the orders whose change is overdue. *store.Store implements it.
type Index interface {
	DueOrders(ctx context.Context, tenant string, n int) ([]string, error)
}

// Executor wraps another executor and drives commands on whole orders to completion. It is safe for concurrent use.
type Executor struct {
	next  Next
	index Index
}

// New returns an Executor that passes its commands to next and finds overdue changes in index.
func New(next Next, index Index) *Executor { return &Executor{next: next, index: index} }

// complete runs cmds concurrently and returns one final reply per command, in order.
func (e *Executor) complete(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := e.next.DoAll(ctx, cmds)

	var open []*call
	for i := range replies {
		if state := stateOf(&replies[i]); state != answered {
			open = append(open, &call{original: &cmds[i], reply: &replies[i], sent: cmds[i], state: state})
		}
	}

	for round := 1; round < maxRounds && len(open) > 0; round++ {
		e.runSteps(ctx, open)
		open = slices.DeleteFunc(open, (*call).isAnswered)

		e.resend(ctx, open)
		open = slices.DeleteFunc(open, (*call).isAnswered)
	}

	for _, c := range open {
		c.fail(ledger.OrderIsPending(c.original.Key.Order))
	}
	return replies
}

// runSteps runs the pending steps of all calls together, and prepares each call's next command.
func (e *Executor) runSteps(ctx context.Context, open []*call) {
	var steps []ledger.Command
	for _, c := range open {
		steps = append(steps, c.steps()...)
	}

	results := make([]ledger.Reply, 0, len(steps))
	for part := range slices.Chunk(steps, maxSteps) {
		results = append(results, e.next.DoAll(ctx, part)...)
	}

	for _, c := range open {
		n := len(c.steps())
		c.prepare(results[:n])
		results = results[n:]
	}
}

// resend sends the next command of each call.
func (e *Executor) resend(ctx context.Context, open []*call) {
	if len(open) == 0 {
		return
	}

	cmds := make([]ledger.Command, len(open))
	for i, c := range open {
		cmds[i] = c.sent
	}

	for i, reply := range e.next.DoAll(ctx, cmds) {
		open[i].receive(reply)
	}
}

// Due completes up to n overdue changes of a tenant's orders and returns their number. It is a scan.Handler.
func (e *Executor) Due(ctx context.Context, tenant string, n int) (done int, err error) {
	ids, err := e.index.DueOrders(ctx, tenant, n)
	if err != nil || len(ids) == 0 {
		return 0, err
	}

	cmds := make([]ledger.Command, len(ids))
	for i, id := range ids {
		cmds[i] = ledger.ResumeOrder(tenant, id)
	}

	for i, r := range e.DoAll(ctx, cmds) {
		if r.Err == nil {
			done++
		} else if err == nil {
			err = fmt.Errorf("complete the change of order %s: %w", ledger.Excerpt(ids[i]), r.Err)
		}
	}
	return done, err
}
