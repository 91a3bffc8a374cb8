package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// tableOrderKeys holds the keys that lead to whole orders (format 8). No block can rebuild them, so they are not part of
// TableIndex. The transaction that stores an order writes them, also if its row is inline.
//
//	n, 0, tenant, slot, time, order    a paid order, by its first payment
//	n, 1, slot, time, tenant, order    an unpaid cart without a benefit, by its last change
//	n, 2, tenant, refund, order        a refund, payout or reversal
//	n, 3, tenant, correlation, order   the commit of an order without a benefit (format 9)
const tableOrderKeys = "n"

// MetaPaidOrders is like [MetaCommits] for the keys of the orders that were paid before format 8. The raise from an
// earlier format starts it, so a store that began with format 8 has none.
const MetaPaidOrders = "paid orders"

var alwaysSpread = spreadBy(orderID, func(*order.Row) bool { return true })

// OrdersPaid and OrdersIdle index the orders by those times. The audit does not follow their entries, whose rows may be
// inline, and readers skip an entry without its order.
var (
	OrdersPaid = Orders.index(Index[order.Row]{
		Name: "list of paid orders", AllowStale: true,
		Layout: layout[order.Row](tableOrderKeys, 0, orderTenant, alwaysSpread, func(o *order.Row) *time.Time { return &o.Paid }, orderID),
		When:   func(o *order.Row) bool { return !o.Paid.IsZero() },
	})
	OrdersIdle = Orders.index(Index[order.Row]{
		Name: "list of carts", Effect: "it will not be deleted", AllowStale: true,
		Layout: layout[order.Row](tableOrderKeys, 1, alwaysSpread, func(o *order.Row) *time.Time { return &o.Idle }, orderTenant, orderID),
		When:   func(o *order.Row) bool { return !o.Idle.IsZero() },
	})
)

// OrdersByCorrelation indexes the orders by [order.Row.Correlation].
var OrdersByCorrelation = Orders.index(Index[order.Row]{
	Name: "correlation index", AllowStale: true,
	Layout: layout[order.Row](tableOrderKeys, 3, orderTenant, func(o *order.Row) *string { return &o.Correlation }, orderID),
	When:   func(o *order.Row) bool { return o.Correlation != "" },
})

// RefundedOrders returns the prefix of the keys that end with the orders that have a refund ID. Like [Commits], they
// outlast the archiving of their orders.
func (s *Keys) RefundedOrders(tenant, refund string) Key {
	return s.Table(tableOrderKeys).Uint(2).Str(tenant).Str(refund)
}

// AsReservation returns the attributes in an order's row as the only attempt of a reservation without a benefit key. It
// is never stored, and lets hints, searches and erasures treat all attributes alike.
func AsReservation(o *order.Row) *ledger.Reservation {
	return &ledger.Reservation{
		Key:      ledger.OrderKey{Tenant: o.Tenant, Order: o.ID},
		Attempts: []ledger.Attempt{{Created: o.Named, Attributes: o.Attributes}},
	}
}

func (e *enc) orderRecord(o *order.Row) {
	e.tagged(orderAttributes, len(o.Attributes) > 0, func() {
		e.time(o.Named)
		e.attributes(o.Attributes)
	})
	e.tagged(orderPaid, !o.Paid.IsZero(), func() { e.time(o.Paid) })
	e.tagged(orderIdle, !o.Idle.IsZero(), func() { e.time(o.Idle) })
	e.mark(orderOwnPartition, o.OwnPartition)
}

func (d *dec) orderRecord(o *order.Row) {
	d.tagged(orderAttributes, func() { o.Named, o.Attributes = d.time(), d.attributes() })
	d.tagged(orderPaid, func() { o.Paid = d.time() })
	d.tagged(orderIdle, func() { o.Idle = d.time() })
	o.OwnPartition = d.mark(orderOwnPartition)
}
