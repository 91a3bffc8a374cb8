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
// entry. registered is the order of the registered payment with that ID, or empty.
func (x *Lists) findOrders(ctx context.Context, tenant, id, registered string, limit int, f *Finding) error {
	orders, err := x.ordersWith(ctx, tenant, id, limit)
	if err != nil {
		return err
	}
	if registered != "" {
		orders = slices.Insert(orders, 0, registered)
	}

	if err := x.findSales(ctx, tenant, id, orders, f); err != nil {
		return err
	}
	for _, order := range orders {
		f.addOrder(order)
	}
	return nil
}

// ordersWith returns the orders that an ID leads to by their own keys.
func (x *Lists) ordersWith(ctx context.Context, tenant, id string, limit int) (orders []string, _ error) {
	// Until a statement lists a payment, its key begins with its channel.
	channels, err := x.db.Tenants(ctx, schema.Commits.Prefix(x.keys, tenant))
	if err != nil {
		return nil, err
	}

	prefixes := []schema.Key{x.keys.RefundedOrders(tenant, id), schema.OrdersByCorrelation.Prefix(x.keys, tenant, id)}
	for _, channel := range channels {
		prefixes = append(prefixes, schema.Commits.Prefix(x.keys, tenant, channel, id))
	}

	err = x.db.Read(ctx, func(r kv.Reader) error {
		orders = nil
		_, exists, err := r.Get(x.keys.Order(tenant, id)).Wait()
		if err != nil {
			return err
		}
		if exists {
			orders = append(orders, id)
		}

		return db.Interleave(r, len(prefixes), func(r kv.Reader, i int) error {
			rows, _, err := r.Range(prefixes[i].All(), kv.RangeOptions{Limit: limit}).Wait()
			for _, row := range rows {
				rest := schema.KeyReader{B: row.Key[len(prefixes[i]):]}
				orders = append(orders, rest.Str())
			}
			return err
		})
	})
	return orders, err
}

// findSales adds the benefits that a payment has bought from campaigns in some orders. One key leads from the payment to
// its order, so the index has no row for each of them.
func (x *Lists) findSales(ctx context.Context, tenant, payment string, orders []string, f *Finding) error {
	benefits := make([][]ledger.Reservation, len(orders))
	err := db.Overlap(ctx, len(orders), db.MaxParallel, func(i int) (err error) {
		benefits[i], err = x.views.Order(ctx, tenant, orders[i], "")
		return err
	})
	if err != nil {
		return err
	}

	isSale := func(rc ledger.Receipt) bool { return rc.Sale != nil && rc.ID == payment }
	hasSale := func(a ledger.Attempt) bool { return slices.ContainsFunc(a.Receipts, isSale) }
	for _, res := range slices.Concat(benefits...) {
		if slices.ContainsFunc(res.Attempts, hasSale) {
			f.add(&res)
		}
	}
	return nil
}

// addOrder adds an order, unless its ID is empty or it was found already.
func (f *Finding) addOrder(id string) {
	byBenefit := slices.ContainsFunc(f.Reservations, func(r *ledger.Reservation) bool { return r.Key.Order == id })
	if id != "" && !byBenefit && !slices.Contains(f.Orders, id) {
		f.Orders = append(f.Orders, id)
	}
}
