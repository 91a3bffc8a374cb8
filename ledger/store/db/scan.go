package db

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Bounds of one page of a scan. A page is one transaction; pages are sized by
// what the last one weighed, so that each stays well below a second and a
// megabyte whatever the rows are like.
const (
	scanFirstRows = 64
	scanMaxRows   = 4096
	ScanBytes     = 256 << 10
)

// Scan reads a range page by page, each in a transaction of its own, and
// hands the pages to visit outside of them. So visit sees each row that was
// there all along exactly once, but not one state of the whole range: what a
// caller concludes from rows of different pages must hold while others write.
// The rows belong to scan; visit must not keep them.
func (s *DB) Scan(ctx context.Context, rng kv.Range, visit func(rows []kv.KeyValue) error) error {
	limit := scanFirstRows
	var arena []byte
	var page []kv.KeyValue
	for {
		var more bool
		err := s.Read(ctx, func(r kv.Reader) error {
			rows, m, err := r.Range(rng, kv.RangeOptions{Limit: limit}).Wait()
			if err != nil {
				return err
			}
			arena, page = copyRows(arena, page, rows)
			more = m
			return nil
		})
		if err != nil {
			return err
		}
		if len(page) > 0 {
			if err := visit(page); err != nil {
				return err
			}
		}
		if !more || len(page) == 0 {
			return nil
		}
		rng.Begin = kv.After(page[len(page)-1].Key)
		limit = min(max(limit*ScanBytes/max(len(arena), 1), 1), 2*limit, scanMaxRows)
	}
}

// copyRows copies rows out of a transaction into one reused buffer.
func copyRows(arena []byte, page, rows []kv.KeyValue) ([]byte, []kv.KeyValue) {
	total := 0
	for _, row := range rows {
		total += len(row.Key) + len(row.Value)
	}
	if cap(arena) < total {
		arena = make([]byte, 0, total+total/4)
	}
	arena, page = arena[:0], page[:0]
	for _, row := range rows {
		k := len(arena)
		arena = append(arena, row.Key...)
		v := len(arena)
		arena = append(arena, row.Value...)
		page = append(page, kv.KeyValue{Key: arena[k:v:v], Value: arena[v:len(arena):len(arena)]})
	}
	return arena, page
}

// Ranges issues the reads of one small range for each key, all in one table, such as the payments of some orders. It first
// looks whether there is any row from the lowest range to the highest, so a table that is not used costs one read.
// That look is waited for. Unless r is a snapshot, it conflicts with every write before the first row that it finds.
func Ranges[K any](r kv.Reader, keys []K, opt kv.RangeOptions, of func(K) kv.Range) []kv.Rows {
	n := len(keys)
	ranges, out := make([]kv.Range, n), make([]kv.Rows, n)
	var all kv.Range
	for i := range ranges {
		ranges[i] = of(keys[i])
		if i == 0 || bytes.Compare(ranges[i].Begin, all.Begin) < 0 {
			all.Begin = ranges[i].Begin
		}
		if bytes.Compare(ranges[i].End, all.End) > 0 {
			all.End = ranges[i].End
		}
	}
	if n > 1 {
		first := r.Range(all, kv.RangeOptions{Limit: 1})
		if rows, _, err := first.Wait(); err != nil || len(rows) == 0 {
			return slices.Repeat([]kv.Rows{first}, n) // its error, or its lack of rows, is the answer to each
		}
	}
	for i := range ranges {
		out[i] = r.Range(ranges[i], opt)
	}
	return out
}
