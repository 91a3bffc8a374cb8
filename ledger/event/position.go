package event

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// StampSize is the length of a position's stamp: ten bytes of the commit's versionstamp and two that order the outbox
// records written by one transaction.
const StampSize = 12

// ErrPosition is wrapped by all errors of ParsePosition.
var ErrPosition = errors.New("malformed position")

// Position is the location of an event in the outbox. It is comparable.
type Position struct {
	Incarnation, Partition uint64
	Stamp                  [StampSize]byte
	// Index is the entry's index in its block, from 0.
	Index uint32
}

// Compare returns a negative number if p sorts before q. Positions sort by incarnation and partition first, so the
// result reflects commit order only if p and q have the same incarnation and partition.
func (p Position) Compare(q Position) int {
	return cmp.Or(
		cmp.Compare(p.Incarnation, q.Incarnation),
		cmp.Compare(p.Partition, q.Partition),
		bytes.Compare(p.Stamp[:], q.Stamp[:]),
		cmp.Compare(p.Index, q.Index),
	)
}

// Before reports whether p comes before q in the order of Compare.
func (p Position) Before(q Position) bool { return p.Compare(q) < 0 }

// IsZero reports whether p is the zero position.
func (p Position) IsZero() bool { return p == Position{} }

// String returns a form such as "1-03-000000000000000700000000-2": incarnation, partition (at least two digits),
// stamp in hexadecimal, and index.
func (p Position) String() string {
	b := make([]byte, 0, 40)
	b = strconv.AppendUint(b, p.Incarnation, 10)
	b = append(b, '-')
	if p.Partition < 10 {
		b = append(b, '0')
	}
	b = strconv.AppendUint(b, p.Partition, 10)
	b = append(b, '-')
	b = hex.AppendEncode(b, p.Stamp[:])
	b = append(b, '-')
	return string(strconv.AppendUint(b, uint64(p.Index), 10))
}

// ParsePosition accepts exactly the output of String, so each position has a single text form. Errors wrap
// ErrPosition.
func ParsePosition(s string) (Position, error) {
	p, ok := parsePosition(s)
	if !ok || p.String() != s {
		return Position{}, fmt.Errorf("%w %.80q: want incarnation-partition-stamp-index, such as 1-03-000000000000000700000000-2", ErrPosition, s)
	}
	return p, nil
}

func parsePosition(s string) (p Position, ok bool) {
	parts := strings.Split(s, "-")
	if len(parts) != 4 || len(parts[2]) != 2*StampSize {
		return p, false
	}
	var errs [4]error
	p.Incarnation, errs[0] = strconv.ParseUint(parts[0], 10, 64)
	p.Partition, errs[1] = strconv.ParseUint(parts[1], 10, 64)
	_, errs[2] = hex.Decode(p.Stamp[:], []byte(parts[2]))
	index, err := strconv.ParseUint(parts[3], 10, 32)
	p.Index, errs[3] = uint32(index), err
	return p, errs == [4]error{}
}

// MarshalText implements encoding.TextMarshaler.
func (p Position) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Position) UnmarshalText(b []byte) (err error) {
	*p, err = ParsePosition(string(b))
	return err
}
