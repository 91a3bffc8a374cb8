package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readOrders checks the orders that have their own key, and that each with a pending change is in the due index.
func (a *audit) readOrders(ctx context.Context) error {
	if err := a.readHistories(ctx); err != nil {
		return err
	}
	if err := a.readLogs(ctx); err != nil {
		return err
	}
	return tableAudit[order.Row]{
		Table: schema.Orders, phase: "orders", check: checkOrders,
		state:   func(o *order.Row) fmt.Stringer { return orderState{o} },
		related: a.checkOrderRow,
	}.run(ctx, a)
}

// Findings about an order, by its ID and tenant.
const (
	unreadableHistory = "the history of order %s of tenant %s cannot be read: %v"
	wrongHistory      = "in order %s of tenant %s, %v"
	storedTwice       = "order %s of tenant %s is stored twice, once in reservation %s"
)

// checkOrderRow checks an order's row that has its own key.
func (a *audit) checkOrderRow(r kv.Reader, o *order.Row, f *findings) error {
	if history.IsInline(o) {
		if h, err := schema.ReadInlineHistory(o); err != nil {
			f.add(checkReadable, unreadableHistory, o.ID, o.Tenant, schema.Unwrapped(err))
		} else if err := h.CheckUndoneCollections(); err != nil {
			f.add(checkOrders, wrongHistory, o.ID, o.Tenant, err)
		}
	}

	rows, _, err := history.ReadReservations(a.s.keys, r, o.Tenant, o.ID).Wait()
	if err != nil {
		return err
	}
	for _, row := range rows {
		res, err := a.s.keys.DecodeReservationRow(row) // readReservations reports an error
		if err == nil && res.InlineOrder != "" {
			f.add(checkOrders, storedTwice, o.ID, o.Tenant, res.Key)
		}
	}
	return nil
}

// checkFences checks that reservations are fenced (locked) only by the pending change of their order. A change may have
// ended since they were scanned, so it reads each again, together with its order.
func (a *audit) checkFences(ctx context.Context, fenced []ledger.OrderKey) error {
	for page := range slices.Chunk(fenced, rowsPerTx) {
		err := a.inspect(ctx, func(r kv.Reader, f *findings) error {
			return db.Interleave(r, len(page), func(r kv.Reader, i int) error { return a.checkFence(r, page[i], f) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *audit) checkFence(r kv.Reader, k ledger.OrderKey, f *findings) error {
	reservation := r.Get(a.s.keys.Reservation(k))
	o, err := schema.Orders.Get(a.s.keys, r, a.s.keys.Order(k.Tenant, k.Order))
	if schema.IsCorrupt(err) {
		return nil // readOrders reports it
	}
	if err != nil {
		return err
	}

	raw, exists, err := reservation.Wait()
	if err != nil || !exists {
		return err
	}
	res, err := schema.DecodeReservation(k, raw)
	if err != nil {
		return schema.Corrupt("reservation "+k.String(), err)
	}

	pending := o != nil && o.Pending != nil && o.Fence == res.Fence
	if res.Fence != 0 && !pending {
		f.add(checkOrders, "reservation %s of tenant %s waits for change %d of its order, which is not pending", k, k.Tenant, res.Fence)
	}
	return nil
}

// checkInlineOrder checks the order's row that a reservation carries, if any.
func (a *audit) checkInlineOrder(res *ledger.Reservation) {
	if res.InlineOrder == "" {
		return
	}
	a.count(1, checkOrders)

	// The reservations of an order are scanned one after the other.
	k := res.Key
	if k.Tenant == a.lastCarrier.Tenant && k.Order == a.lastCarrier.Order {
		a.report(checkOrders, storedTwice, k.Order, k.Tenant, k)
	}
	a.lastCarrier = k

	o, err := schema.DecodeInlineOrder(res)
	var h *revision.History
	if err == nil {
		h, err = schema.ReadInlineHistory(o)
	}

	switch {
	case err != nil:
		a.report(checkReadable, unreadableHistory, k.Order, k.Tenant, schema.Unwrapped(err))
	case !schema.FitsInline(o):
		a.report(checkOrders, "order %s of tenant %s is stored in reservation %s, where no scanner finds it", k.Order, k.Tenant, k)
	default:
		if err := h.CheckUndoneCollections(); err != nil {
			a.report(checkOrders, wrongHistory, k.Order, k.Tenant, err)
		}
	}
}

// readHistories checks that the revisions and payment bindings of orders can be read.
func (a *audit) readHistories(ctx context.Context) error {
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableHistory).All(), func(rows []kv.KeyValue) error {
		a.count(uint64(len(rows)), checkReadable)
		for i := range rows {
			if h, err := a.s.keys.DecodeHistory(rows[i : i+1]); err != nil {
				a.report(checkReadable, "order history key %x cannot be read: %v", rows[i].Key, schema.Unwrapped(err))
			} else if err := h.CheckUndoneCollections(); err != nil {
				a.report(checkOrders, "in order history key %x, %v", rows[i].Key, err)
			}
		}
		return nil
	})
}

// orderState describes an order in messages.
type orderState struct{ *order.Row }

func (o orderState) String() string {
	if o.Pending != nil {
		return "PENDING"
	}
	return "SETTLED"
}
