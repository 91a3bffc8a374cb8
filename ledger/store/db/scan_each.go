package db

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Limits on one transaction of ScanEach, which reads the first scanEachRows rows of scanEachRanges ranges. With values
// of up to 64 KiB, that is at most 16 MiB.
const (
	scanEachRanges = 32
	scanEachRows   = 8
)

// Scanner passes the rows of a range to visit, page by page, as [DB.Scan] does.
type Scanner func(visit func(rows []kv.KeyValue) error) error

// ScanEach calls fn for every range in order, with a Scanner for that range. Short ranges share a transaction.
func (s *DB) ScanEach(ctx context.Context, ranges []kv.Range, fn func(i int, scan Scanner) error) error {
	type firstPage struct {
		rows []kv.KeyValue
		more bool
	}
	i := 0
	for group := range slices.Chunk(ranges, scanEachRanges) {
		pages, err := ReadEach(ctx, s, group, scanEachRanges, func(r kv.Reader, rng kv.Range) (p firstPage, err error) {
			if bytes.Compare(rng.Begin, rng.End) < 0 {
				p.rows, p.more, err = r.Range(rng, kv.RangeOptions{Limit: scanEachRows}).Wait()
				_, p.rows = copyRows(nil, nil, p.rows)
			}
			return p, err
		})
		if err != nil {
			return err
		}
		for _, p := range pages {
			err := fn(i, func(visit func([]kv.KeyValue) error) error {
				if len(p.rows) == 0 {
					return nil
				}
				if err := visit(p.rows); err != nil || !p.more {
					return err
				}
				return s.Scan(ctx, kv.Range{Begin: kv.After(p.rows[len(p.rows)-1].Key), End: ranges[i].End}, visit)
			})
			if err != nil {
				return err
			}
			i++
		}
	}
	return nil
}
