package charges

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// backfillBuckets is the number of buckets that one step of the backfill visits.
const backfillBuckets = 256

// Backfill queues the newest leaf of the next wallets, and reports whether more remain. It starts over whenever the
// totals are discarded, because an idle wallet fills no further leaf, and its charges would be archived without totals.
func Backfill(ctx context.Context, d *db.DB) (more bool, err error) {
	k := &d.Keys
	err = d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		var from []byte
		if from, more, err = awaitBackfill(tx.Get(backfillCursor(k))); err != nil || !more {
			return err
		}

		table := k.Table(schema.TableBucket)
		remaining := kv.Range{Begin: append(k.Table(schema.TableBucket), from...), End: table.All().End}
		rows, truncated, err := tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: db.BatchSize(ctx, backfillBuckets)}).Wait()
		if err != nil {
			return err
		}

		var leaves []span
		for _, row := range rows {
			if leaf, ok := newestLeaf(row.Key[len(table):], row.Value); ok {
				leaves = append(leaves, leaf)
			}
		}
		if err := enqueueWallets(tx, d, leaves); err != nil {
			return err
		}

		var next []byte
		if more = truncated; more {
			next = kv.After(rows[len(rows)-1].Key[len(table):])
		}
		tx.Set(backfillCursor(k), next)
		return nil
	})
	return more, err
}

// awaitBackfill returns the key in the table of buckets at which the backfill continues, unless it is complete.
func awaitBackfill(cursor kv.Value) (from []byte, pending bool, err error) {
	from, started, err := cursor.Wait()
	return from, !started || len(from) > 0, err
}

// newestLeaf returns the last leaf that a stored bucket has filled. A wallet has only the bucket 0.
func newestLeaf(key, value []byte) (leaf span, ok bool) {
	r := schema.KeyReader{B: key}
	b, err := schema.DecodeBucket(r.Bucket(), value)
	if r.End() != nil || err != nil { // the audit reports it
		return span{}, false
	}

	if b.ID.Index != 0 || b.Seq < LeafEntries {
		return span{}, false
	}
	return span{wallet: b.ID.Budget, index: b.Seq/LeafEntries - 1}, true
}

// enqueueWallets queues the leaves that belong to wallets, and not to campaigns.
func enqueueWallets(tx kv.Tx, d *db.DB, leaves []span) error {
	budgets := make([]kv.Value, len(leaves))
	for i, leaf := range leaves {
		budgets[i] = tx.Snapshot().Get(d.Keys.Budget(leaf.wallet))
	}

	for i, leaf := range leaves {
		raw, _, err := budgets[i].Wait()
		if err != nil {
			return err
		}
		if b, err := schema.DecodeBudget(leaf.wallet, raw); err == nil && b.Kind == ledger.KindWallet {
			enqueue(tx, &d.Keys, leaf, d.Now())
		}
	}
	return nil
}
