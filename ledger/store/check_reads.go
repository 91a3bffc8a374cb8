package store

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// sharedReads is a snapshot that reads each key and range from its source only once.
type sharedReads struct {
	source kv.Reader
	values map[string]kv.Value
	ranges map[rangeRead]kv.Rows
	// covers holds the ranges that answer all reads within them.
	covers []partOfRows
}

type rangeRead struct {
	begin, end string
	opt        kv.RangeOptions
}

func newSharedReads(source kv.Reader) *sharedReads {
	return &sharedReads{source: source, values: map[string]kv.Value{}, ranges: map[rangeRead]kv.Rows{}}
}

// assumeAbsent saves the read of a key that is never stored, or cannot change the result.
func (s *sharedReads) assumeAbsent(key []byte) { s.values[string(key)] = kv.Absent{} }

// cover reads a short range, so that later reads within it cost nothing.
func (s *sharedReads) cover(r kv.Range) {
	if s.covered(r) == nil {
		s.covers = append(s.covers, partOfRows{s.Range(r, kv.RangeOptions{}), r})
	}
}

// covered returns the rows of r if a cover includes them, or else nil.
func (s *sharedReads) covered(r kv.Range) kv.Rows {
	for _, c := range s.covers {
		if bytes.Compare(c.part.Begin, r.Begin) <= 0 && bytes.Compare(r.End, c.part.End) <= 0 {
			return partOfRows{c.all, kv.Range{Begin: bytes.Clone(r.Begin), End: bytes.Clone(r.End)}}
		}
	}
	return nil
}

func (s *sharedReads) Get(key []byte) kv.Value {
	v := s.values[string(key)]
	if v != nil {
		return v
	}

	if rows := s.covered(kv.KeyRange(key)); rows != nil {
		v = onlyRow{rows}
	} else {
		v = s.source.Get(key)
	}
	s.values[string(key)] = v
	return v
}

func (s *sharedReads) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	id := rangeRead{string(r.Begin), string(r.End), opt}
	rows := s.ranges[id]
	if rows != nil {
		return rows
	}

	if opt == (kv.RangeOptions{}) {
		rows = s.covered(r)
	}
	if rows == nil {
		rows = s.source.Range(r, opt)
	}
	s.ranges[id] = rows
	return rows
}

// partOfRows is a range read that a wider one answers.
type partOfRows struct {
	all  kv.Rows
	part kv.Range
}

func (p partOfRows) Wait() ([]kv.KeyValue, bool, error) {
	rows, _, err := p.all.Wait()
	byKey := func(row kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) }

	begin, _ := slices.BinarySearchFunc(rows, p.part.Begin, byKey)
	end, _ := slices.BinarySearchFunc(rows, p.part.End, byKey)
	return rows[begin:end], false, err
}

// onlyRow is a point read that a range read answers.
type onlyRow struct{ rows kv.Rows }

func (o onlyRow) Wait() ([]byte, bool, error) {
	rows, _, err := o.rows.Wait()
	if len(rows) == 0 {
		return nil, false, err
	}
	return rows[0].Value, true, err
}

// sharingTx is a transaction whose snapshot and point reads are shared. They do not see its writes.
type sharingTx struct {
	kv.Tx
	reads *sharedReads
}

func (t sharingTx) Snapshot() kv.Reader { return t.reads }

func (t sharingTx) Get(key []byte) kv.Value {
	t.AddReadConflict(kv.KeyRange(key))
	return t.reads.Get(key)
}
