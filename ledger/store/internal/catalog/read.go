package catalog

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Through returns a function that wraps a Reader, so that a range of the table of budgets has only the rows that an index
// lists. Keys, and so cursors and page tokens, are the same with and without it. It is nil while the index is incomplete.
func Through(ctx context.Context, d *db.DB, index schema.Key) (func(kv.Reader) kv.Reader, error) {
	complete, err := Complete(ctx, d)
	if err != nil || !complete {
		return nil, err
	}

	table := d.Keys.Table(schema.TableBudget)
	return func(r kv.Reader) kv.Reader { return indexReader{Reader: r, table: table, index: index} }, nil
}

// Find returns the first of a tenant's budgets that matches, or nil. The index must list every budget that can match.
func Find(ctx context.Context, d *db.DB, index schema.Key, tenant string, matches func(*ledger.Budget) bool) (*ledger.Budget, error) {
	through, err := Through(ctx, d, index)
	if err != nil {
		return nil, err
	}
	list := db.List[*ledger.Budget]{
		Range: d.Keys.Table(schema.TableBudget).Str(tenant).All(), Through: through,
		Read: func(_ kv.Reader, row kv.KeyValue) (*ledger.Budget, bool, error) {
			k := d.Keys.Read(row.Key, schema.TableBudget)
			b, err := schema.DecodeBudget(k.Budget(), row.Value)
			return b, err == nil && matches(b), schema.CorruptIf("budget", err)
		},
	}

	for page := (db.Page{Size: 1}); ; {
		found, next, err := list.Page(ctx, d, page)
		if len(found) > 0 {
			return found[0], nil
		}
		if err != nil || next == "" {
			return nil, err
		}
		page.Token = next
	}
}

type indexReader struct {
	kv.Reader
	table, index schema.Key
}

func (r indexReader) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	entries := kv.Range{Begin: rebase(rng.Begin, r.table, r.index), End: rebase(rng.End, r.table, r.index)}
	return indexedRows{r, r.Reader.Range(entries, opt)}
}

type indexedRows struct {
	r       indexReader
	entries kv.Rows
}

// Wait returns a row for each entry. Budgets are never deleted, so a missing row is damage, and has an empty value.
func (x indexedRows) Wait() ([]kv.KeyValue, bool, error) {
	entries, more, err := x.entries.Wait()
	if err != nil {
		return nil, false, err
	}

	rows, values := make([]kv.KeyValue, len(entries)), make([]kv.Value, len(entries))
	for i, entry := range entries {
		rows[i].Key = rebase(entry.Key, x.r.index, x.r.table)
		values[i] = x.r.Get(rows[i].Key)
	}
	for i := range rows {
		if rows[i].Value, _, err = values[i].Wait(); err != nil {
			return nil, false, err
		}
	}
	return rows, more, nil
}

// rebase replaces the prefix of a key.
func rebase(key, from, to []byte) []byte { return slices.Concat(to, key[len(from):]) }
