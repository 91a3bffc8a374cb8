package db

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Limits on a scan page. Each page is one transaction. Its row count is derived from the size of the previous page, so
// that the transaction stays well below one second and one megabyte.
const (
	scanFirstRows = 64
	scanMaxRows   = 4096
	ScanBytes     = 256 << 10 // the size that a page aims for
)

// Scan reads a range with one transaction per page and calls visit outside the transactions. Each row that exists
// throughout the scan is visited exactly once, but the pages do not form a consistent snapshot. visit must not retain
// the rows.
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

// Ranges issues one small range read per key, such as a read of the payments of each of several orders. All ranges
// must be in one table. Ranges first reads one row from the span that covers all ranges, and waits for the result. If
// the span is empty, as in an unused table, no further reads are needed. Unless r is a snapshot, that first read
// conflicts with any write between the start of the span and the row it finds.
func Ranges[K any](r kv.Reader, keys []K, opt kv.RangeOptions, rangeOf func(K) kv.Range) []kv.Rows {
	n := len(keys)
	ranges, out := make([]kv.Range, n), make([]kv.Rows, n)
	var span kv.Range
	for i := range ranges {
		ranges[i] = rangeOf(keys[i])
		if i == 0 || bytes.Compare(ranges[i].Begin, span.Begin) < 0 {
			span.Begin = ranges[i].Begin
		}
		if bytes.Compare(ranges[i].End, span.End) > 0 {
			span.End = ranges[i].End
		}
	}
	if n > 1 {
		spanRead := r.Range(span, kv.RangeOptions{Limit: 1})
		if rows, _, err := spanRead.Wait(); err != nil || len(rows) == 0 {
			return slices.Repeat([]kv.Rows{spanRead}, n) // the error or empty result applies to every range
		}
	}
	for i := range ranges {
		out[i] = r.Range(ranges[i], opt)
	}
	return out
}

// Limits on SkipScan: the row counts of its first and largest reads, and the number of reads per transaction.
const (
	skipFirstRows = 8
	skipMaxRows   = 1024
	skipRounds    = 8
)

// SkipScan calls visit with the first key of each group of adjacent keys in the given ranges; a group might be the
// rows of one tenant. visit returns the key at which the group ends, or nil to stop the scan. One read can cover
// several small groups, and a large group costs one read whatever its size. The scan may take several transactions,
// but visits each group once.
func (s *DB) SkipScan(ctx context.Context, visit func(key []byte) (end []byte, err error), ranges ...kv.Range) error {
	ranges, limit := slices.Clone(ranges), skipFirstRows
	step := func(r kv.Reader) error {
		rng, groups := &ranges[0], 0
		rows, more, err := r.Range(*rng, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			if bytes.Compare(row.Key, rng.Begin) < 0 {
				continue
			}
			end, err := visit(row.Key)
			if err != nil || end == nil {
				ranges = nil
				return err
			}
			rng.Begin, groups = end, groups+1
		}
		if limit = min(4*limit, skipMaxRows); groups == 1 {
			limit = 4 * skipFirstRows // all rows were in one group, so a larger read would be wasted
		}
		if !more || bytes.Compare(rng.Begin, rng.End) >= 0 {
			ranges = ranges[1:]
		}
		return nil
	}
	for len(ranges) > 0 {
		err := s.Read(ctx, func(r kv.Reader) (err error) {
			for i := 0; i < skipRounds && len(ranges) > 0 && err == nil; i++ {
				err = step(r)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
