package client

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxCarts is the maximum number of checks, of carts, or of holds of orders that share a request. The server takes more holds for
// a bulk load, which may wait until its timeout.
const maxCarts = 64

// A lane is a class of commands that share requests. A response waits for its slowest command, and a busy server delays
// new holds, so these do not travel with commits, releases and refunds.
type lane uint8

const (
	laneOthers lane = iota
	laneCarts
	laneSettling
	lanes
)

func laneOf(m *cofferv1.Command) lane {
	switch m.GetCommand().(type) {
	case *cofferv1.Command_HoldOrder:
		return laneCarts
	case *cofferv1.Command_Reserve, *cofferv1.Command_Hold, *cofferv1.Command_Charge:
		return laneOthers
	}
	return laneSettling
}

// batcherFor returns the batcher of a call's lane, or that in which an earlier call for one of its orders is queued.
func (c *Client) batcherFor(p *encodedCommands) *batcher {
	own := c.lanes[p.lane]
	if own == nil {
		return c.batcher
	}

	for _, b := range c.lanes {
		if b != own && b.hasOrderOf(p) {
			return b
		}
	}
	return own
}

func (c *Client) sendInLane(ctx context.Context, p *encodedCommands) (*cofferv1.CommandResult, error) {
	return c.batcherFor(p).sendOne(ctx, p)
}

// hasOrderOf reports whether a call for one of the orders of p is queued.
func (b *combiner[R]) hasOrderOf(p *encodedCommands) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(p.benefits, func(k ledger.OrderKey) bool { return b.orders[k.Order] > 0 })
}

// countQueued adds a call to the counts of the queue, or removes it if sign is -1. The caller must hold mu.
func (b *combiner[R]) countQueued(c *sharedCall[R], sign int) {
	if b.orders == nil {
		b.orders = map[string]int{}
	}

	b.waiting += sign * c.commands
	for _, k := range c.benefits {
		b.orders[k.Order] += sign
		if b.orders[k.Order] == 0 {
			delete(b.orders, k.Order)
		}
	}
}
