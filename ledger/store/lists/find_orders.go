package lists

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// findOrders adds the order with an ID, and up to limit orders with such a payment, refund or commit. None needs a ledger
// entry.
func (x *Lists) findOrders(ctx context.Context, tenant, id string, limit int, f *Finding) error {
	// Until a statement lists a payment, its key begins with its channel.
	channels, err := x.db.Tenants(ctx, schema.Commits.Prefix(x.keys, tenant))
	if err != nil {
		return err
	}

	prefixes := []schema.Key{x.keys.RefundedOrders(tenant, id), schema.OrdersByCorrelation.Prefix(x.keys, tenant, id)}
	for _, channel := range channels {
		prefixes = append(prefixes, schema.Commits.Prefix(x.keys, tenant, channel, id))
	}

	return x.db.Read(ctx, func(r kv.Reader) error {
		_, exists, err := r.Get(x.keys.Order(tenant, id)).Wait()
		if err != nil {
			return err
		}
		if exists {
			f.addOrder(id)
		}

		return db.Interleave(r, len(prefixes), func(r kv.Reader, i int) error {
			rows, _, err := r.Range(prefixes[i].All(), kv.RangeOptions{Limit: limit}).Wait()
			for _, row := range rows {
				rest := schema.KeyReader{B: row.Key[len(prefixes[i]):]}
				f.addOrder(rest.Str())
			}
			return err
		})
	})
}

// addOrder adds an order, unless its ID is empty or it was found already.
func (f *Finding) addOrder(id string) {
	byBenefit := slices.ContainsFunc(f.Reservations, func(r *ledger.Reservation) bool { return r.Key.Order == id })
	if id != "" && !byBenefit && !slices.Contains(f.Orders, id) {
		f.Orders = append(f.Orders, id)
	}
}
