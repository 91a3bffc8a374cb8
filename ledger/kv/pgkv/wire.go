package pgkv

import (
	"encoding/binary"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// This file encodes parameters in PostgreSQL's binary format. Using pgx's type system would need the description of
// each statement, which costs a round trip or a prepared statement.

const (
	byteaOID, bigintOID = 17, 20
	lowerInclusive      = 0x02 // a flag of a range
)

// The negative results of the routines in routines.sql.
const (
	resultConflict = -1
	resultTooOld   = -2
	resultAdopt    = -3
)

var binaryFormat = []int16{1}

// queue adds an unnamed statement to b.
func queue(b *pgconn.Batch, sql string, params ...[]byte) {
	b.ExecParams(sql, params, nil, binaryFormat, binaryFormat)
}

func bigint(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func parseBigint(b []byte) int64 { return int64(binary.BigEndian.Uint64(b)) }

func appendInts(b []byte, ints ...int) []byte {
	for _, n := range ints {
		b = binary.BigEndian.AppendUint32(b, uint32(n))
	}
	return b
}

func appendSized(b, value []byte) []byte { return append(appendInts(b, len(value)), value...) }

// array builds a one-dimensional array.
type array struct {
	n        int
	elements []byte
}

func (a *array) add(element []byte) {
	a.n++
	a.elements = appendSized(a.elements, element)
}

func (a *array) encode(oid int) []byte {
	const dimensions, hasNulls, firstIndex = 1, 0, 1
	return append(appendInts(nil, dimensions, hasNulls, oid, a.n, firstIndex), a.elements...)
}

// pairs builds two parallel arrays.
type pairs struct{ first, second array }

func (p *pairs) add(first, second []byte) {
	p.first.add(first)
	p.second.add(second)
}

func (p *pairs) encode(oid int) [][]byte { return [][]byte{p.first.encode(oid), p.second.encode(oid)} }

// spans builds a multirange of keys. The server sorts and merges the ranges.
type spans struct {
	n      int
	ranges []byte
}

func (s *spans) add(r kv.Range) {
	s.n++
	s.ranges = append(appendInts(s.ranges, 1+4+len(r.Begin)+4+len(r.End)), lowerInclusive)
	s.ranges = appendSized(appendSized(s.ranges, r.Begin), r.End)
}

func (s *spans) encode() []byte { return append(appendInts(nil, s.n), s.ranges...) }
