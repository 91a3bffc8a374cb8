package reconciler

import (
	"bytes"
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// slotGrowth controls how far [Reconciler.All] reads ahead: each round trip reads slotGrowth times as many slots as the
// previous one. A slot is a hash partition of the reservation table.
const slotGrowth = 16

// All lists, in no particular order, a tenant's orders that have a reservation, including archived ones.
func (r *Reconciler) All(ctx context.Context, tenant string, page db.Page) (orders []Key, next string, err error) {
	listName := "reconcile/" + tenant
	from, size, err := r.db.OpenPage(page, listName, r.keys.Table(schema.TableReservation).All())
	if err != nil {
		return nil, "", err
	}
	var slots []kv.Range
	for slot := range uint64(schema.OrderSlots) {
		slots = appendFrom(slots, r.keys.OrdersIn(tenant, slot), from.Begin)
	}
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		orders, next = nil, ""
		var pending []kv.Rows
		for i, readAhead := 0, 1; i < len(slots); i++ {
			remaining := size - len(orders)
			if i == len(pending) {
				// Read ahead gradually: a large tenant fills the page from one slot, while a small one needs every slot.
				for _, rng := range slots[i:min(i+readAhead, len(slots))] {
					pending = append(pending, tx.Range(rng, kv.RangeOptions{Limit: remaining}))
				}
				readAhead *= slotGrowth
			}
			rows, _, err := pending[i].Wait()
			if err != nil {
				return err
			}
			rows = rows[:min(len(rows), remaining)]
			for _, row := range rows {
				k, err := r.keys.ReservationOf(row.Key, nil)
				if err != nil {
					return schema.Corrupt("reservation key", err)
				}
				if n := len(orders); n == 0 || orders[n-1].Order != k.Order {
					orders = append(orders, Key{tenant, k.Order})
				}
			}
			if len(rows) == remaining {
				next = r.db.PageToken(listName, r.keys.OrderPrefix(tenant, orders[len(orders)-1].Order).All().End)
				return nil
			}
		}
		return nil
	})
	return orders, next, err
}

// appendFrom appends rng to ranges, leaving out the keys that sort before start. It appends nothing if no keys remain.
func appendFrom(ranges []kv.Range, rng kv.Range, start []byte) []kv.Range {
	if bytes.Compare(start, rng.End) >= 0 {
		return ranges
	}
	if bytes.Compare(start, rng.Begin) > 0 {
		rng.Begin = start
	}
	return append(ranges, rng)
}
