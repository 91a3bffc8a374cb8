package reconciler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// changedRanges returns the key ranges of the change markers written before the given time. A change marker records
// that an order's payments or facts changed. Ranges are divided among nodes as partitions are.
func (r *Reconciler) changedRanges(ctx context.Context, before time.Time) (ranges []kv.Range) {
	for slot, rng := range r.keys.ChangedOrders(before) {
		if db.Owns(ctx, uint64(slot)%schema.Partitions) {
			ranges = append(ranges, rng)
		}
	}
	return ranges
}

// Changed returns a batch of orders whose payments or facts changed before the given time, oldest first. It reads the
// oldest markers of every range in one round trip.
func (r *Reconciler) Changed(ctx context.Context, before time.Time) (p Part, err error) {
	ranges := r.changedRanges(ctx, before)
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		p = Part{}
		pending := make([]kv.Rows, len(ranges))
		for i, rng := range ranges {
			pending[i] = tx.Range(rng, kv.RangeOptions{Limit: db.BatchSize(ctx, pageOrders/schema.ChangedSlots)})
		}
		var consumed []kv.Range
		firstChange := map[Key]time.Time{}
		for i := range pending {
			rows, more, err := pending[i].Wait()
			if err != nil {
				return err
			}
			for _, row := range rows {
				at, tenant, order, err := r.keys.ReadChangedOrder(row.Key)
				if err != nil {
					return schema.Corrupt("changed order", err)
				}
				k := Key{tenant, order}
				if first, seen := firstChange[k]; !seen || at.Before(first) {
					firstChange[k] = at
				}
			}
			if len(rows) > 0 {
				// The range must not overlap those of earlier parts, which would take the embedded engine quadratic time.
				consumed = append(consumed, kv.Range{Begin: slices.Clone(rows[0].Key), End: kv.After(rows[len(rows)-1].Key)})
				p.More = p.More || more
			}
		}
		p.Orders = slices.SortedFunc(maps.Keys(firstChange), func(a, b Key) int {
			return cmp.Or(firstChange[a].Compare(firstChange[b]), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Order, b.Order))
		})
		if len(consumed) > 0 {
			p.done = clearRanges(consumed)
		}
		return nil
	})
	return p, err
}

// Skip discards the change markers before the given time. It is used while reconciliation is disabled.
func (r *Reconciler) Skip(ctx context.Context, before time.Time) error {
	ranges := r.changedRanges(ctx, before)
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return db.ClearOccupied(tx, ranges) })
}

func clearRanges(ranges []kv.Range) func(kv.Tx) error {
	return func(tx kv.Tx) error {
		for _, rng := range ranges {
			tx.ClearRange(rng)
		}
		return nil
	}
}
