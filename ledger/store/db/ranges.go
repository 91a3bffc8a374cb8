package db

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// ClearOccupied clears each range from its first row on, and writes nothing for a range without rows. It takes one round
// of reads, which cause no conflicts.
//
// Use it for ranges that begin at the same key time after time. The embedded engine keeps each cleared range until a
// compaction, and its reads take quadratic time if those ranges overlap.
func ClearOccupied(tx kv.Tx, ranges []kv.Range) error {
	firstRows := make([]kv.Rows, len(ranges))
	for i, rng := range ranges {
		firstRows[i] = tx.Snapshot().Range(rng, kv.RangeOptions{Limit: 1})
	}

	var occupied []kv.Range
	for i, rng := range ranges {
		rows, _, err := firstRows[i].Wait()
		if err != nil {
			return err
		}
		if len(rows) > 0 {
			occupied = append(occupied, kv.Range{Begin: rows[0].Key, End: rng.End})
		}
	}

	for _, rng := range occupied {
		tx.ClearRange(rng)
	}
	return nil
}

// minSpanned is the number of ranges from which one read in place of many is worth the risk of a second round trip.
const minSpanned = 32

// ReadNearby issues the reads of ranges that are in key order and often adjacent, such as the buckets of many campaigns,
// between which any number of wallets may lie. It returns a function that waits for their rows in key order, possibly
// with some of the rows between them. expected is about the number of rows in the ranges.
//
// Many ranges start with one read across them all, which ends a little beyond the expected rows. The ranges that it has
// not reached take a second round trip.
func ReadNearby(r kv.Reader, ranges []kv.Range, expected int) func() ([]kv.KeyValue, error) {
	if len(ranges) < minSpanned {
		return readApart(r, ranges)
	}

	span := kv.Range{Begin: ranges[0].Begin, End: ranges[len(ranges)-1].End}
	spanned := r.Range(span, kv.RangeOptions{Limit: expected + expected/4})

	return func() ([]kv.KeyValue, error) {
		rows, more, err := spanned.Wait()
		if err != nil || !more {
			return rows, err
		}

		next := kv.After(rows[len(rows)-1].Key)
		var unread []kv.Range
		for _, rng := range ranges {
			if bytes.Compare(rng.Begin, next) < 0 {
				rng.Begin = next
			}
			if bytes.Compare(rng.Begin, rng.End) < 0 {
				unread = append(unread, rng)
			}
		}

		rest, err := readApart(r, unread)()
		return slices.Concat(rows, rest), err
	}
}

// readApart issues a read for each range, and returns a function that waits for all their rows.
func readApart(r kv.Reader, ranges []kv.Range) func() ([]kv.KeyValue, error) {
	pending := make([]kv.Rows, len(ranges))
	for i, rng := range ranges {
		pending[i] = r.Range(rng, kv.RangeOptions{})
	}

	return func() (all []kv.KeyValue, _ error) {
		for _, p := range pending {
			rows, _, err := p.Wait()
			if err != nil {
				return nil, err
			}
			all = append(all, rows...)
		}
		return all, nil
	}
}
