package schema

import (
	"encoding/binary"
	"slices"
)

// tag identifies an optional field within one row type. Each row type numbers its tags from 1, and never reuses one.
// Its encoder and decoder both list them last, in ascending order:
//
//	e.tagged(thingNote, t.Note != "", func() { e.str(t.Note) })
//
//	d.tagged(thingNote, func() { t.Note = d.str() })
//	return t, d.end()
//
// A field's contents never change once released; an addition takes a new tag.
type tag uint64

// tagged appends an optional field if it is present. write appends the field's contents to e.
func (e *enc) tagged(t tag, present bool, write func()) {
	if !present {
		return
	}
	e.uvarint(uint64(t))
	start := len(*e)
	write()
	var length [binary.MaxVarintLen64]byte
	n := binary.PutUvarint(length[:], uint64(len(*e)-start))
	*e = slices.Insert(*e, start, length[:n]...)
}

// tagged calls read if the next field has tag t. read must decode exactly the field's contents from d. An unknown,
// repeated or misplaced tag is never consumed, so [dec.end] reports it: skipping it would drop the field when the row
// is written back.
func (d *dec) tagged(t tag, read func()) {
	next, n := binary.Uvarint(d.b)
	if n <= 0 || tag(next) != t {
		return
	}
	d.b = d.b[n:]
	contents := d.take(d.uvarint())
	if d.err != nil {
		return
	}
	rest := d.b
	d.b = contents
	read()
	if err := d.end(); err != nil {
		d.fail(err)
		return
	}
	d.b = rest
}

// mark appends an optional boolean, as a field without contents.
func (e *enc) mark(t tag, set bool) { e.tagged(t, set, func() {}) }

// mark reads an optional boolean.
func (d *dec) mark(t tag) (set bool) {
	d.tagged(t, func() { set = true })
	return set
}
