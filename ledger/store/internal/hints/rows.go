package hints

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// pageRows is the number of index rows that one transaction reads.
	pageRows = 4096
	// rowsPerTx is the number of hinted rows that one transaction reads.
	rowsPerTx = 256
)

// ErrUnusable means that the index is missing, is being built or is far behind, or has too many matches.
var ErrUnusable = errors.New("the order index cannot answer")

// Set holds relative keys of rows.
type Set map[string]bool

// Sorted returns the keys in order.
func (s Set) Sorted() []string { return slices.Sorted(maps.Keys(s)) }

// Read is like [db.DB.Read], but fails with ErrUnusable unless all rows have their hints.
func Read(ctx context.Context, d *db.DB, read func(kv.Reader) error) error {
	var complete bool
	err := d.Read(ctx, func(r kv.Reader) (err error) {
		cursor := r.Get(d.Keys.HintBackfill())
		if err := read(r); err != nil {
			return err
		}
		next, started, err := cursor.Wait()
		complete = started && len(next) == 0
		return err
	})
	if err == nil && !complete {
		return ErrUnusable
	}
	return err
}

// FileByDay has orders filed by day from now on, which costs a row each and serves only sweeps. The first call restarts the
// backfill, for the orders that exist.
func FileByDay(ctx context.Context, d *db.DB) error {
	return d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		_, filed, err := tx.Get(d.Keys.HintsByDay()).Wait()
		if err != nil || filed {
			return err
		}

		tx.Set(d.Keys.HintsByDay(), nil)
		tx.Clear(d.Keys.HintBackfill())
		return nil
	})
}

// merge reads the first suffixes in a range under several prefixes, in one transaction, so that it cannot miss a row
// that moves between them. It returns those before end, which is where the next page begins.
func merge(ctx context.Context, d *db.DB, prefixes []schema.Key, suffixes kv.Range, limit int) (found Set, end []byte, err error) {
	limit = max(1, min(limit, pageRows/max(1, len(prefixes))))
	err = Read(ctx, d, func(r kv.Reader) error {
		found, end = Set{}, suffixes.End
		return db.Interleave(r, len(prefixes), func(r kv.Reader, i int) error {
			prefix := []byte(prefixes[i])
			rng := kv.Range{Begin: slices.Concat(prefix, suffixes.Begin), End: slices.Concat(prefix, suffixes.End)}
			rows, more, err := r.Range(rng, kv.RangeOptions{Limit: limit}).Wait()

			var last []byte
			for _, row := range rows {
				last = row.Key[len(prefix):]
				found[string(last)] = true
			}
			if more && bytes.Compare(last, end) < 0 {
				end = kv.After(bytes.Clone(last))
			}
			return err
		})
	})
	maps.DeleteFunc(found, func(suffix string, _ bool) bool { return suffix >= string(end) })
	return found, end, err
}

// collect returns all suffixes in a range under several prefixes, or at least limit of them with more set.
func collect(ctx context.Context, d *db.DB, prefixes []schema.Key, suffixes kv.Range, limit int) (all Set, more bool, err error) {
	all = Set{}
	for bytes.Compare(suffixes.Begin, suffixes.End) < 0 {
		if len(all) >= limit {
			return all, true, nil
		}

		page, end, err := merge(ctx, d, prefixes, suffixes, limit)
		if err != nil {
			return nil, false, err
		}
		maps.Copy(all, page)
		suffixes.Begin = end
	}
	return all, false, nil
}

func prefixesOf(terms []schema.Term, prefix func(schema.Term) schema.Key) []schema.Key {
	prefixes := make([]schema.Key, len(terms))
	for i, t := range terms {
		prefixes[i] = prefix(t)
	}
	return prefixes
}

// Scan is like [Fetch] for the rows in a range of relative keys that are filed under one of the terms or are in known.
func Scan(ctx context.Context, d *db.DB, terms []schema.Term, known Set, rng kv.Range, visit func([]kv.KeyValue) error) error {
	for bytes.Compare(rng.Begin, rng.End) < 0 {
		page, end, err := merge(ctx, d, prefixesOf(terms, d.Keys.Hints), rng, pageRows)
		if err != nil {
			return err
		}
		for key := range known {
			if string(rng.Begin) <= key && key < string(end) {
				page[key] = true
			}
		}

		if err := Fetch(ctx, d, page, visit); err != nil {
			return err
		}
		rng.Begin = end
	}
	return nil
}

// Fetch passes rows to visit, in pages and in key order. A row that does not exist has a nil value.
func Fetch(ctx context.Context, d *db.DB, keys Set, visit func([]kv.KeyValue) error) error {
	for page := range slices.Chunk(keys.Sorted(), db.BatchSize(ctx, rowsPerTx)) {
		rows, err := db.ReadEach(ctx, d, page, rowsPerTx, func(r kv.Reader, relative string) (kv.KeyValue, error) {
			row := kv.KeyValue{Key: d.Keys.Absolute([]byte(relative))}
			value, ok, err := r.Get(row.Key).Wait()
			if ok {
				row.Value = append([]byte{}, value...)
			}
			return row, err
		})
		if err != nil {
			return err
		}
		if err := visit(rows); err != nil {
			return err
		}
	}
	return nil
}

// Existing removes the rows that Fetch did not find.
func Existing(rows []kv.KeyValue) []kv.KeyValue {
	return slices.DeleteFunc(rows, func(row kv.KeyValue) bool { return row.Value == nil })
}
