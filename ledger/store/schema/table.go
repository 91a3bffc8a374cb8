package schema

import (
	"bytes"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A Table declares how rows of type R are stored: their key, codec, indexes and counters. Writes, lists, the audit's
// index checks and the recount all follow from the declaration.
type Table[R any] struct {
	Layout[R]
	// Name is the noun for a row in messages, and Identify returns a row's tenant and ID from the fields of its key.
	Name     string
	Identify func(*R) (tenant, id string)
	Encode   func(*R) []byte
	// decode decodes a row. id holds the fields of its key.
	decode   func(s *Keys, id *R, row kv.KeyValue) (*R, error)
	Indexes  []*Index[R]
	Counters []*Index[R]
}

// An Index has an entry for each row of a table. As a counter, it counts the rows that have the same key.
type Index[R any] struct {
	Layout[R]
	// Name is the index's name in messages, and Effect, if set, says what a missing entry causes.
	Name, Effect string
	// When selects the rows that have an entry. If it is nil, all do.
	When func(*R) bool
	// Value returns an entry's value. If it is nil, the value is empty.
	Value func(*R) []byte
	// parseValue, if set, stores in a row the fields of its key that an entry has in its value.
	parseValue func(v []byte, r *R) error
	// MayLack and MayLinger tell the audit to accept a missing entry, and an entry that no row calls for.
	MayLack, MayLinger bool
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

// Entry returns the key of r's entry, or nil if r has none or is nil.
func (x *Index[R]) Entry(s *Keys, r *R) Key {
	if r == nil || x.When != nil && !x.When(r) {
		return nil
	}
	return x.Key(s, r)
}

// Target returns the row that an entry points to, with only the fields of its key set.
func (x *Index[R]) Target(s *Keys, entry kv.KeyValue) (*R, error) {
	id, err := x.Parse(s, entry.Key)
	if err == nil && x.parseValue != nil {
		err = x.parseValue(entry.Value, id)
	}
	return id, err
}

// Match returns the index among all that key belongs to, or nil.
func Match[R any](s *Keys, all []*Index[R], key []byte) *Index[R] {
	for _, x := range all {
		if _, err := x.Parse(s, key); err == nil {
			return x
		}
	}
	return nil
}

// Footprint holds the keys of a row, of its index entries and of its counters, and the entries' values.
type Footprint struct {
	row      Key
	entries  []kv.KeyValue
	counters []Key
}

// Footprint returns the footprint of r, which may be nil.
func (t *Table[R]) Footprint(s *Keys, r *R) Footprint {
	f := Footprint{entries: make([]kv.KeyValue, len(t.Indexes)), counters: make([]Key, len(t.Counters))}
	if r != nil {
		f.row = t.Key(s, r)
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

// Put replaces old with next and updates the indexes and counters. old is the row as read in tx, or nil for a new row.
// A nil next deletes the row.
func (t *Table[R]) Put(s *Keys, tx kv.Tx, old, next *R) {
	var value []byte
	if next != nil {
		value = t.Encode(next)
	}
	t.Replace(s, tx, t.Footprint(s, old), next, value)
}

// Replace is Put for a caller that changes a row in place or has already encoded next as value.
func (t *Table[R]) Replace(s *Keys, tx kv.Tx, old Footprint, next *R, value []byte) {
	now := t.Footprint(s, next)
	// move clears a key that has changed and reports whether it has.
	move := func(from, to []byte) bool {
		moved := !bytes.Equal(from, to)
		if moved && from != nil {
			tx.Clear(from)
		}
		return moved
	}
	if move(old.row, now.row); next != nil {
		tx.Set(now.row, value)
	}
	for i, e := range now.entries {
		was := old.entries[i]
		if changed := move(was.Key, e.Key) || !bytes.Equal(was.Value, e.Value); e.Key != nil && (changed || t.Indexes[i].MayLack) {
			tx.Set(e.Key, e.Value)
		}
	}
	for i, k := range now.counters {
		was := old.counters[i]
		if bytes.Equal(was, k) {
			continue
		}
		if was != nil {
			tx.Add(was, Plus(-1))
		}
		if k != nil {
			tx.Add(k, One)
		}
	}
}

// Decode decodes a row.
func (t *Table[R]) Decode(s *Keys, row kv.KeyValue) (*R, error) {
	id, err := t.Parse(s, row.Key)
	if err != nil {
		return nil, Corrupt(t.Name+" key", err)
	}
	return t.decodeAs(s, id, row)
}

func (t *Table[R]) decodeAs(s *Keys, id *R, row kv.KeyValue) (*R, error) {
	r, err := t.decode(s, id, row)
	if err != nil {
		return nil, t.corrupt(id, err)
	}
	return r, nil
}

func (t *Table[R]) corrupt(id *R, err error) error {
	_, name := t.Identify(id)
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

// Lookup reads the entry at key and then the row that it points to, which must exist. It returns nil if there is no
// entry.
func (t *Table[R]) Lookup(s *Keys, r kv.Reader, key []byte) (*R, error) {
	value, ok, err := r.Get(key).Wait()
	if err != nil || !ok {
		return nil, err
	}
	return t.Resolve(s, r, kv.KeyValue{Key: key, Value: value})
}

// ErrDangling is the cause of the error for an index entry whose row is missing.
var ErrDangling = errors.New("it is indexed but has no row")

// Resolve decodes a row, or reads the row that an entry of any index points to.
func (t *Table[R]) Resolve(s *Keys, r kv.Reader, row kv.KeyValue) (*R, error) {
	return t.resolve(s, r, row)()
}

// ResolveAll reads, in one round, the rows that index entries point to.
func (t *Table[R]) ResolveAll(s *Keys, r kv.Reader, entries []kv.KeyValue) ([]R, error) {
	waits, all := make([]func() (*R, error), len(entries)), make([]R, len(entries))
	for i, e := range entries {
		waits[i] = t.resolve(s, r, e)
	}
	for i, wait := range waits {
		found, err := wait()
		if err != nil {
			return nil, err
		}
		all[i] = *found
	}
	return all, nil
}

// resolve starts the read of Resolve and returns a function that waits for the result.
func (t *Table[R]) resolve(s *Keys, r kv.Reader, row kv.KeyValue) func() (*R, error) {
	x := Match(s, t.Indexes, row.Key)
	if x == nil {
		return func() (*R, error) { return t.Decode(s, row) }
	}
	id, err := x.Target(s, row)
	if err != nil {
		return func() (*R, error) { return nil, Corrupt(t.Name+" "+x.Name, err) }
	}
	key := t.Key(s, id)
	pending := r.Get(key)
	return func() (*R, error) {
		value, ok, err := pending.Wait()
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, t.corrupt(id, ErrDangling)
		}
		return t.decodeAs(s, id, kv.KeyValue{Key: key, Value: value})
	}
}

// entries returns the keys of r's entries in some indexes.
func entries[R any](s *Keys, r *R, indexes ...*Index[R]) (keys []Key) {
	for _, x := range indexes {
		if k := x.Entry(s, r); k != nil {
			keys = append(keys, k)
		}
	}
	return keys
}

// pointerTo and valueOf convert the result of a decoder.
func pointerTo[R any](r R, err error) (*R, error) { return &r, err }

func valueOf[R any](r *R, err error) (zero R, _ error) {
	if err != nil {
		return zero, err
	}
	return *r, nil
}
