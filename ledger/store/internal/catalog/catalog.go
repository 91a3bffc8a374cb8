// Package catalog builds and reads the indexes of budgets, with which lists and scanners find a few campaigns among
// millions of wallets.
//
// A transaction that defines a budget also writes its entries. [Backfill] adds those of the budgets from before store
// format 5, and rebuilds dropped ones. Until it has finished, readers walk the budgets themselves.
package catalog

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// backfillRows is the number of budgets per transaction of the backfill.
const backfillRows = 1000

// Complete reports whether every budget has its entries. It reads nothing once this process has seen that they have.
func Complete(ctx context.Context, d *db.DB) (bool, error) {
	if d.Cataloged.Load() {
		return true, nil
	}

	err := d.Read(ctx, func(r kv.Reader) error {
		_, err := AwaitComplete(d, r.Get(d.Keys.CatalogBackfill()))
		return err
	})
	return d.Cataloged.Load(), err
}

// AwaitComplete is like Complete, given a read of the backfill's cursor.
func AwaitComplete(d *db.DB, cursor kv.Value) (bool, error) {
	next, started, err := cursor.Wait()
	if err != nil {
		return false, err
	}

	complete := started && len(next) == 0
	d.Cataloged.Store(complete)
	return complete, nil
}

// Backfill writes the entries of the next budgets, and reports whether more remain.
func Backfill(ctx context.Context, d *db.DB) (more bool, err error) {
	keys := &d.Keys
	err = d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		more = false
		next, started, err := tx.Get(keys.CatalogBackfill()).Wait()
		if err != nil || started && len(next) == 0 {
			return err
		}

		remaining := keys.Table(schema.TableBudget).All()
		if started {
			remaining.Begin = keys.Absolute(next)
		}
		var rows []kv.KeyValue
		rows, more, err = tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: db.BatchSize(ctx, backfillRows)}).Wait()
		if err != nil {
			return err
		}

		for _, row := range rows {
			b := budgetIn(keys, row)
			keys.QueueForArchive(tx, nil, b)
			for _, entry := range keys.CatalogEntries(b) {
				tx.AddReadConflict(kv.KeyRange(row.Key))
				tx.Set(entry, nil)
			}
		}
		next = nil
		if more {
			next = keys.Relative(kv.After(rows[len(rows)-1].Key))
		}
		tx.Set(keys.CatalogBackfill(), next)
		return nil
	})
	return more, err
}

// budgetIn decodes a budget's row. An unreadable one counts as a campaign, so that lists and scanners see the damage.
func budgetIn(keys *schema.Keys, row kv.KeyValue) *ledger.Budget {
	k := keys.Read(row.Key, schema.TableBudget)
	id := k.Budget()
	b, err := schema.DecodeBudget(id, row.Value)
	if err != nil {
		return &ledger.Budget{ID: id, Kind: ledger.KindPromotion}
	}
	return b
}
