package bench

import (
	"fmt"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
)

// cartDue is what the benefits of a HoldOrder leave to pay, in minor units.
const cartDue = 10_000

// cart sends one HoldOrder per order, with one line, and one benefit from each of its budgets. With one budget, it equals
// the hot workload with HoldOrder in place of Reserve.
type cart struct{ baseWorkload }

// newCart returns the constructor of a cart workload with the given number of benefits.
func newCart(benefits int) func(Config, int) (workload, error) {
	return func(cfg Config, round int) (workload, error) {
		c := &cart{newBaseWorkload(cfg, round, 1, ledger.Policy{})}
		for i := 1; i < benefits; i++ {
			spec := c.specs[0]
			spec.id = c.names.budget(fmt.Sprint("cart", i))
			c.specs = append(c.specs, spec)
		}
		return c, nil
	}
}

func (c *cart) task(i uint64) task {
	r := c.rand(i)
	hold := ledger.Command{
		Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: c.names.order(i)}, TTL: holdTTL,
		Order: &ledger.OrderCommand{Revision: 1, Benefits: make([]ledger.CartBenefit, len(c.specs))},
	}

	price := int64(cartDue)
	for n := range c.specs {
		hold.Order.Benefits[n] = ledger.CartBenefit{Key: benefit + strconv.Itoa(n), Budget: c.specs[n].id, Amount: amount(r), Currency: currency}
		price += hold.Order.Benefits[n].Amount
	}
	setLines(hold.Order, ledger.PricedLine{ID: "jacket", Quantity: 1, Price: price})

	return task{{op: "hold", commands: []ledger.Command{hold}}}
}

// setLines gives a HoldOrder its lines and their total.
func setLines(cart *ledger.OrderCommand, lines ...ledger.PricedLine) {
	var total int64
	for _, l := range lines {
		total += l.Price
	}
	cart.Lines, cart.Total, cart.Currency = lines, &total, currency
}
