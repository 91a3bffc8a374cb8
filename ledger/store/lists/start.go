package lists

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// StartIfEmpty builds the index of a store that has no budgets. It stops as soon as one appears.
//
// A new cluster accepts commands before it has elected a leader and started its followers. A first import would
// otherwise be indexed by a backfill, which runs on one node and costs several times as much.
func (x *Lists) StartIfEmpty(ctx context.Context) error {
	for {
		var buckets []kv.KeyValue
		err := x.db.Read(ctx, func(r kv.Reader) (err error) {
			buckets, _, err = r.Range(x.keys.Table(schema.TableBucket).All(), kv.RangeOptions{Limit: 1}).Wait()
			return err
		})
		if err != nil || len(buckets) > 0 {
			return err
		}

		_, more, err := x.Follow(ctx)
		if err != nil || !more {
			return err
		}
	}
}
