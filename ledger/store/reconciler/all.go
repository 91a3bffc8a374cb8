package reconciler

import (
	"bytes"
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// All lists, in no particular order, a tenant's orders that have a reservation, including archived ones.
func (r *Reconciler) All(ctx context.Context, tenant string, page db.Page) (orders []Key, next string, err error) {
	list := "reconcile/" + tenant
	from, size, err := r.db.OpenPage(page, list, r.keys.Table(schema.TableReservation).All())
	if err != nil {
		return nil, "", err
	}
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		orders, next = nil, ""
		for slot := range uint64(schema.OrderSlots) {
			rng := r.keys.OrdersIn(tenant, slot)
			if bytes.Compare(from.Begin, rng.End) >= 0 {
				continue
			}
			if bytes.Compare(from.Begin, rng.Begin) > 0 {
				rng.Begin = from.Begin
			}
			rows, more, err := tx.Range(rng, kv.RangeOptions{Limit: size - len(orders)}).Wait()
			if err != nil {
				return err
			}
			for _, row := range rows {
				k, err := r.keys.ReservationOf(row.Key, nil)
				if err != nil {
					return schema.Corrupt("reservation's key", err)
				}
				if n := len(orders); n == 0 || orders[n-1].Order != k.Order {
					orders = append(orders, Key{tenant, k.Order})
				}
			}
			if more || len(orders) == size {
				next = r.db.PageToken(list, r.keys.OrderPrefix(tenant, orders[len(orders)-1].Order).All().End)
				return nil
			}
		}
		return nil
	})
	return orders, next, err
}
