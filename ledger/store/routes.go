package store

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// This file reads what routing needs. Its results are hints for Apply, which validates them.

// readRoutes calls read at a recent version. If something is then missing, which another node may just have written, it
// calls read again at the current version.
func (s *Store) readRoutes(ctx context.Context, read func(kv.Reader) error, missing func() bool) error {
	stale, err := s.db.ReadStale(ctx, read)
	if stale && missing() {
		return s.db.Read(ctx, read)
	}
	return err
}

// RecentDefinitions returns the definitions of budgets, which may be a few seconds old. Those that do not exist or are
// corrupt are nil.
func (s *Store) RecentDefinitions(ctx context.Context, ids []ledger.BudgetID) ([]*ledger.Budget, error) {
	budgets := make([]*ledger.Budget, len(ids))
	read := func(r kv.Reader) error {
		reads := make([]kv.Value, len(ids))
		for i, id := range ids {
			reads[i] = r.Get(s.keys.Budget(id))
		}
		for i, id := range ids {
			raw, ok, err := reads[i].Wait()
			if err != nil {
				return err
			}
			if !ok {
				continue
			}
			if budget, err := schema.DecodeBudget(id, raw); err == nil {
				budgets[i] = budget
			}
		}
		return nil
	}
	return budgets, s.readRoutes(ctx, read, func() bool { return slices.Contains(budgets, nil) })
}

// Routes returns the bucket of each command's reservation, or the zero ID if it has none. For a command on a whole order
// it returns one of the order's buckets, and replaces the command's Order with a copy that lists them all.
func (s *Store) Routes(ctx context.Context, cmds []*ledger.Command) ([]ledger.BucketID, error) {
	routes := s.rememberedRoutes(cmds)
	if !slices.Contains(routes, ledger.BucketID{}) {
		return routes, nil
	}

	// Most carts have never had a benefit, so a hold without one expects no bucket.
	missing := func() bool {
		for i, c := range cmds {
			isEmptyCart := c.Op == ledger.OpHoldOrder && !c.Order.Resume
			if routes[i] == (ledger.BucketID{}) && !isEmptyCart {
				return true
			}
		}
		return false
	}

	read := func(r kv.Reader) (err error) {
		benefits, orders := make([]kv.Value, len(cmds)), make([]kv.Rows, len(cmds))
		for i, c := range cmds {
			switch {
			case routes[i] != ledger.BucketID{}:
			case c.Op.OnOrder():
				orders[i] = r.Range(s.keys.OrderPrefix(c.Key.Tenant, c.Key.Order).All(), kv.RangeOptions{Limit: order.MaxReservations})
			default:
				benefits[i] = r.Get(s.keys.Reservation(c.Key))
			}
		}
		for i := 0; i < len(cmds) && err == nil; i++ {
			if orders[i] != nil {
				routes[i], err = s.routeOrder(cmds[i], orders[i])
			} else if benefits[i] != nil {
				routes[i], err = routeBenefit(cmds[i], benefits[i])
			}
		}
		return err
	}
	return routes, s.readRoutes(ctx, read, missing)
}

// rememberedRoutes is like Routes for the carts that this node has seen, and reads nothing.
func (s *Store) rememberedRoutes(cmds []*ledger.Command) []ledger.BucketID {
	routes, now := make([]ledger.BucketID, len(cmds)), s.db.Now()
	for i, c := range cmds {
		if !c.Op.OnOrder() || c.Order == nil {
			continue
		}
		if buckets := s.hints.carts.of(c.Key, now).buckets; len(buckets) > 0 {
			routes[i] = setBuckets(c, slices.Clone(buckets))
		}
	}
	return routes
}

// HeldBuckets returns the buckets in which this node's batches have left holds of an order, as far as it remembers.
// Callers must not modify the result.
func (s *Store) HeldBuckets(order ledger.OrderKey) []ledger.BucketID {
	return s.hints.carts.of(order, s.db.Now()).buckets
}

// setBuckets replaces a command's cart with a copy that lists buckets, and returns the first.
func setBuckets(c *ledger.Command, buckets []ledger.BucketID) ledger.BucketID {
	cart := *c.Order
	cart.Buckets = buckets
	c.Order = &cart
	return buckets[0]
}

// routeBenefit waits for the reservation of c, and returns the bucket of the attempt that c names.
func routeBenefit(c *ledger.Command, read kv.Value) (bucket ledger.BucketID, err error) {
	raw, ok, err := read.Wait()
	if !ok {
		return bucket, err
	}
	res := ledger.Reservation{Key: c.Key}
	if err := schema.ReadReservationValue(raw, nil, &res); err != nil {
		return bucket, schema.Corrupt("reservation "+c.Key.String(), err)
	}
	if a := res.Attempt(c.Attempt); a != nil && a.State.HasLeg() {
		bucket = a.Leg.Bucket
	}
	return bucket, nil
}

// routeOrder waits for the reservations of the order of c, sets OrderCommand.Buckets and returns the first. Open holds come
// first. A benefit that was removed from the cart counts only if there is no other.
func (s *Store) routeOrder(c *ledger.Command, read kv.Rows) (bucket ledger.BucketID, err error) {
	stored, _, err := read.Wait()
	if err != nil {
		return bucket, err
	}
	var held, ended []ledger.BucketID
	for _, row := range stored {
		res, err := s.keys.DecodeReservationRow(row)
		if err != nil {
			return bucket, err
		}
		for i := range res.Attempts {
			switch a := &res.Attempts[i]; {
			case a.State == ledger.StateReserved:
				held = append(held, a.Leg.Bucket)
			case a.Removed():
				bucket = a.Leg.Bucket
			case a.State.HasLeg() && !slices.Contains(ended, a.Leg.Bucket):
				ended = append(ended, a.Leg.Bucket)
			}
		}
	}
	if all := slices.Concat(held, ended); len(all) > 0 && c.Order != nil {
		bucket = setBuckets(c, all)
	}
	return bucket, nil
}
