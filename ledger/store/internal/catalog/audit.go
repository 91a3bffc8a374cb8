package catalog

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Audit calls report for each budget that lacks an entry although the indexes are complete. A surplus entry does no harm,
// because readers check the budget's row.
func Audit(ctx context.Context, d *db.DB, report func(format string, args ...any)) error {
	for remaining := d.Keys.Table(schema.TableBudget).All(); remaining.Begin != nil; {
		var missing []ledger.BudgetID
		var next []byte
		err := d.Read(ctx, func(r kv.Reader) (err error) {
			missing, next, err = auditPage(d, r, remaining)
			return err
		})
		if err != nil {
			return err
		}

		for _, id := range missing {
			report("budget %s of tenant %s is missing from an index of budgets", id, id.Tenant)
		}
		remaining.Begin = next
	}
	return nil
}

func auditPage(d *db.DB, r kv.Reader, budgets kv.Range) (missing []ledger.BudgetID, next []byte, err error) {
	page := r.Range(budgets, kv.RangeOptions{Limit: backfillRows})
	if complete, err := AwaitComplete(d, r.Get(d.Keys.CatalogBackfill())); !complete {
		return nil, nil, err
	}
	rows, more, err := page.Wait()
	if err != nil {
		return nil, nil, err
	}
	if more {
		next = kv.After(rows[len(rows)-1].Key)
	}

	var owners []ledger.BudgetID
	var entries []kv.Value
	for _, row := range rows {
		b := budgetIn(&d.Keys, row)
		for _, entry := range d.Keys.CatalogEntries(b) {
			owners, entries = append(owners, b.ID), append(entries, r.Get(entry))
		}
	}

	for i, entry := range entries {
		_, ok, err := entry.Wait()
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			missing = append(missing, owners[i])
		}
	}
	return missing, next, nil
}
