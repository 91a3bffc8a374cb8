package history

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ReadToChange is like [ReadOrder], and has [Order.Store] add what has changed to the order's log.
func ReadToChange(d *db.DB, r kv.Reader, tenant, id string) *Order {
	o := ReadOrder(&d.Keys, r, tenant, id)
	o.keepsLog = true
	return o
}

// whole returns the order with its benefits, or nil if it has no log. The audit reports a benefit that cannot be read.
func (o *Order) whole(now time.Time) *order.Order {
	if _, isPaid := o.History.Payments.LastPurchase(); !isPaid || !o.keepsLog || o.Overfull {
		return nil
	}

	benefits, err := o.Benefits()
	if err != nil {
		return nil
	}
	return &order.Order{Row: o.Row(), History: o.History, Benefits: benefits, Now: now}
}

func (o *Order) observe() {
	if whole := o.whole(time.Time{}); whole != nil {
		o.found = whole.Observe()
	}
}

func (o *Order) log(tx kv.Tx, now time.Time, acts []order.Act) {
	whole := o.whole(now)
	if whole == nil {
		return
	}

	if entry := whole.Log(o.found, nil, acts...); entry != nil {
		schema.OrderLog.Put(o.rows.keys, tx, nil, entry)
		o.found = whole.Observe()
	}
}

// ReadLogAfter starts reading the first entry of an order's log whose time is after t.
func ReadLogAfter(keys *schema.Keys, r kv.Reader, tenant, id string, t time.Time) kv.Rows {
	later := kv.Range{Begin: schema.OrderLog.Prefix(keys, tenant, id, t).All().End, End: schema.OrderLog.Prefix(keys, tenant, id).All().End}
	return r.Range(later, kv.RangeOptions{Limit: 1})
}
