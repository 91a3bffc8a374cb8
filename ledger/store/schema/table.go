package schema

import (
	"bytes"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A Table declares how rows of type R are stored: their key, codec, indexes and counters. The code that writes and
// lists rows, audits the indexes and recomputes the counters is generic, and works from this declaration.
type Table[R any] struct {
	Layout[R]
	// Name is the noun for a row in messages, and Identify returns a row's tenant and ID from the fields of its key.
	Name     string
	Identify func(*R) (tenant, id string)
	Encode   func(*R) []byte
	// decode decodes a row. keyFields has only the fields that were parsed from the row's key.
	decode func(s *Keys, keyFields *R, row kv.KeyValue) (*R, error)
	// hasText reports whether an erasure must look at a row, whoever it is about; see [TextTerm].
	hasText func(*R) bool
	// terms, if set, returns the row's other terms.
	terms    func(*R) []Term
	Indexes  []*Index[R]
	Counters []*Index[R]
}

// An Index has an entry for each row of a table. When used as a counter, it counts the rows that map to the same key.
type Index[R any] struct {
	Layout[R]
	// Name is the index's name in messages. Effect, if set, describes the consequence of a missing entry.
	Name, Effect string
	// When reports whether a row has an entry. If When is nil, every row has one.
	When func(*R) bool
	// Value returns an entry's value. If Value is nil, entries have empty values.
	Value func(*R) []byte
	// parseValue, if set, copies into r the primary key fields that an entry stores in its value.
	parseValue func(v []byte, r *R) error
	// AllowMissing makes the audit accept a missing entry. AllowStale makes it accept a stale entry.
	AllowMissing, AllowStale bool
}

// index adds an index to t.
func (t *Table[R]) index(x Index[R]) *Index[R] {
	t.Indexes = append(t.Indexes, &x)
	return &x
}

// counter adds a counter to t.
func (t *Table[R]) counter(x Index[R]) *Index[R] {
	t.Counters = append(t.Counters, &x)
	return &x
}

// Entry returns the key of r's entry, or nil if r is nil or has no entry.
func (x *Index[R]) Entry(s *Keys, r *R) Key {
	if r == nil || x.When != nil && !x.When(r) {
		return nil
	}
	return x.Key(s, r)
}

// Target returns the row that an entry points to, with only the fields of its key set.
func (x *Index[R]) Target(s *Keys, entry kv.KeyValue) (*R, error) {
	keyFields, err := x.Parse(s, entry.Key)
	if err == nil && x.parseValue != nil {
		err = x.parseValue(entry.Value, keyFields)
	}
	return keyFields, err
}

// Match returns the first of the given indexes whose layout matches key, or nil.
func Match[R any](s *Keys, indexes []*Index[R], key []byte) *Index[R] {
	for _, x := range indexes {
		if _, err := x.Parse(s, key); err == nil {
			return x
		}
	}
	return nil
}

// Footprint records what a row occupies in the store: its key, its index entries and its counter keys.
type Footprint struct {
	row      Key
	entries  []kv.KeyValue
	counters []Key
	terms    []Term
}

// Footprint returns the footprint of r, which may be nil.
func (t *Table[R]) Footprint(s *Keys, r *R) Footprint {
	f := Footprint{entries: make([]kv.KeyValue, len(t.Indexes)), counters: make([]Key, len(t.Counters))}
	if r != nil {
		f.row, f.terms = t.Key(s, r), t.TextTerms(r)
	}
	for i, x := range t.Indexes {
		if f.entries[i].Key = x.Entry(s, r); f.entries[i].Key != nil && x.Value != nil {
			f.entries[i].Value = x.Value(r)
		}
	}
	for i, x := range t.Counters {
		f.counters[i] = x.Entry(s, r)
	}
	return f
}

// Put writes a row and updates the indexes and counters. The argument old is the row as read in tx, or nil for a new
// row. The argument next is the row to write, or nil to delete the row.
func (t *Table[R]) Put(s *Keys, tx kv.Tx, old, next *R) {
	var value []byte
	if next != nil {
		value = t.Encode(next)
	}
	t.Replace(s, tx, t.Footprint(s, old), next, value)
}

// Replace is like Put, but takes the old row's footprint and the new row's encoded value. It is for callers that modify
// a row in place, or that have already encoded it.
func (t *Table[R]) Replace(s *Keys, tx kv.Tx, old Footprint, next *R, value []byte) {
	current := t.Footprint(s, next)
	moved := clearIfChanged(tx, old.row, current.row)
	if next != nil {
		tx.Set(current.row, value)
	}

	stays := func(term Term) bool {
		return !moved && slices.Contains(old.terms, term) && slices.Contains(current.terms, term)
	}
	s.Rehint(tx, old.row, slices.DeleteFunc(slices.Clone(old.terms), stays), nil)
	s.Rehint(tx, current.row, nil, slices.DeleteFunc(slices.Clone(current.terms), stays))

	t.reindex(tx, old, current)
}

// clearIfChanged deletes the old key if it differs from the new one, and reports whether it differs.
func clearIfChanged(tx kv.Tx, from, to []byte) bool {
	moved := !bytes.Equal(from, to)
	if moved && from != nil {
		tx.Clear(from)
	}
	return moved
}

// reindex updates the indexes and counters.
func (t *Table[R]) reindex(tx kv.Tx, old, current Footprint) {
	for i, e := range current.entries {
		prev := old.entries[i]
		if changed := clearIfChanged(tx, prev.Key, e.Key) || !bytes.Equal(prev.Value, e.Value); e.Key != nil && (changed || t.Indexes[i].AllowMissing) {
			tx.Set(e.Key, e.Value)
		}
	}
	for i, k := range current.counters {
		prev := old.counters[i]
		if bytes.Equal(prev, k) {
			continue
		}
		if prev != nil {
			tx.Add(prev, Plus(-1))
		}
		if k != nil {
			tx.Add(k, One)
		}
	}
}

// Decode decodes a row.
func (t *Table[R]) Decode(s *Keys, row kv.KeyValue) (*R, error) {
	keyFields, err := t.Parse(s, row.Key)
	if err != nil {
		return nil, Corrupt(t.Name+" key", err)
	}
	return t.decodeAs(s, keyFields, row)
}

func (t *Table[R]) decodeAs(s *Keys, keyFields *R, row kv.KeyValue) (*R, error) {
	r, err := t.decode(s, keyFields, row)
	if err != nil {
		return nil, t.corrupt(keyFields, err)
	}
	return r, nil
}

func (t *Table[R]) corrupt(keyFields *R, err error) error {
	_, name := t.Identify(keyFields)
	return Corrupt(t.Name+" "+name, err)
}

// DecodeAll waits for a read of rows and decodes them.
func (t *Table[R]) DecodeAll(s *Keys, pending kv.Rows) ([]R, error) {
	rows, _, err := pending.Wait()
	if err != nil {
		return nil, err
	}
	all := slices.Grow([]R(nil), len(rows))
	for _, row := range rows {
		r, err := t.Decode(s, row)
		if err != nil {
			return nil, err
		}
		all = append(all, *r)
	}
	return all, nil
}

// Get reads the row at key. It returns nil if there is none.
func (t *Table[R]) Get(s *Keys, r kv.Reader, key []byte) (*R, error) {
	value, ok, err := r.Get(key).Wait()
	if err != nil || !ok {
		return nil, err
	}
	return t.Decode(s, kv.KeyValue{Key: key, Value: value})
}

// Lookup reads the index entry at key and then the row that it points to, which must exist. It returns nil if there is
// no entry.
func (t *Table[R]) Lookup(s *Keys, r kv.Reader, key []byte) (*R, error) {
	value, ok, err := r.Get(key).Wait()
	if err != nil || !ok {
		return nil, err
	}
	return t.Resolve(s, r, kv.KeyValue{Key: key, Value: value})
}

// ErrDangling is wrapped by the error for an index entry whose row is missing.
var ErrDangling = errors.New("it is indexed but has no row")

// Resolve accepts either a row of the table or an entry of one of its indexes. It decodes a row directly; for an index
// entry, it reads the row that the entry points to.
func (t *Table[R]) Resolve(s *Keys, r kv.Reader, row kv.KeyValue) (*R, error) {
	return t.resolve(s, r, row)()
}

// ResolveAll reads, in one round trip, the rows that index entries point to.
func (t *Table[R]) ResolveAll(s *Keys, r kv.Reader, entries []kv.KeyValue) ([]R, error) {
	waits, rows := make([]func() (*R, error), len(entries)), make([]R, len(entries))
	for i, e := range entries {
		waits[i] = t.resolve(s, r, e)
	}
	for i, wait := range waits {
		found, err := wait()
		if err != nil {
			return nil, err
		}
		rows[i] = *found
	}
	return rows, nil
}

// resolve starts the read of Resolve and returns a function that waits for the result.
func (t *Table[R]) resolve(s *Keys, r kv.Reader, row kv.KeyValue) func() (*R, error) {
	x := Match(s, t.Indexes, row.Key)
	if x == nil {
		return func() (*R, error) { return t.Decode(s, row) }
	}
	keyFields, err := x.Target(s, row)
	if err != nil {
		return func() (*R, error) { return nil, Corrupt(t.Name+" "+x.Name, err) }
	}
	key := t.Key(s, keyFields)
	pending := r.Get(key)
	return func() (*R, error) {
		value, ok, err := pending.Wait()
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, t.corrupt(keyFields, ErrDangling)
		}
		return t.decodeAs(s, keyFields, kv.KeyValue{Key: key, Value: value})
	}
}

// pointerTo and valueOf convert a decoder's result between a value and a pointer.
func pointerTo[R any](r R, err error) (*R, error) { return &r, err }

func valueOf[R any](r *R, err error) (zero R, _ error) {
	if err != nil {
		return zero, err
	}
	return *r, nil
}
