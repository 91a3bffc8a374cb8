package shard

import (
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
)

// A call is urgent if it only finishes what has begun. It passes the other calls when a batch is formed, and has its own
// queue to each peer. Urgency belongs to whole calls, so that the commands of a call keep their order.

// finishes reports whether c acts on what an order already has, as a commit, release or refund does, or continues the
// change of a cart.
func finishes(c *ledger.Command) bool {
	if c.Op == ledger.OpHoldOrder {
		return c.Order != nil && c.Order.Done != 0
	}

	actsOnExisting := !c.Op.Opens() && !c.Op.OnBudget()
	return actsOnExisting || c.Step != nil || c.Delivered
}

// ordinaryOrders counts the commands of the pending calls that are not urgent, by order.
type ordinaryOrders struct {
	mu       sync.Mutex
	commands map[orderID]int
}

// orderID is the hash of a tenant and an order, which is cheaper to count than their names. A collision only costs a call
// its urgency.
type orderID uint64

func orderOf(c *ledger.Command) orderID { return orderID(ledger.Hash64(0, c.Key.Tenant, c.Key.Order)) }

func ordersOf(cmds []ledger.Command) []orderID {
	ids := make([]orderID, len(cmds))
	for i := range cmds {
		ids[i] = orderOf(&cmds[i])
	}
	return ids
}

// add counts a command of each order, or removes one if sign is -1.
func (o *ordinaryOrders) add(orders []orderID, sign int) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, id := range orders {
		n := o.commands[id] + sign
		if n > 0 {
			o.commands[id] = n
		} else {
			delete(o.commands, id)
		}
	}
}

// mayBePassedBy reports whether a call is urgent. It is not if it could pass an earlier command of one of its orders.
func (o *ordinaryOrders) mayBePassedBy(cmds []ledger.Command) bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	for i := range cmds {
		c := &cmds[i]
		if !finishes(c) || o.commands[orderOf(c)] > 0 {
			return false
		}
	}
	return true
}

// promote moves the oldest urgent chains to the front, until they have room commands, and returns their number.
func (q *queue) promote(room int) int {
	var passed []*chain
	front := q.chains[:0]
	for _, c := range q.chains {
		if room <= 0 {
			break
		}

		if c.call.urgent {
			front = append(front, c)
			room -= len(c.ready())
		} else {
			passed = append(passed, c)
		}
	}

	copy(q.chains[len(front):], passed)
	return len(front)
}
