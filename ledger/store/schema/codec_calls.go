package schema

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// maxCallIDs is the number of correlation IDs kept per Calls record.
const maxCallIDs = 4

// CallKey groups the calls that sent the same command and got the same response.
type CallKey struct {
	ledger.OrderKey
	Attempt uint32
	Op      ledger.Op
	// ID is the payment, refund or operation ID.
	ID string
	// Reason is the rejection code, or empty for a duplicate that got the original response.
	Reason ledger.Code
}

// Calls aggregates the calls that have the same CallKey. The fields First and Last are the arrival times of the
// earliest and the latest call.
type Calls struct {
	CallKey
	Count       uint64
	First, Last time.Time
	// Detail is the message of the latest rejection.
	Detail string
	// Correlations holds the most recent correlation IDs, newest first.
	Correlations []string
}

// Join merges o, which must have the same key, into c. Records may be merged in any order. Join does not modify o or
// its slices.
func (c *Calls) Join(o *Calls) {
	earlier, later := c, o
	if o.Last.Before(c.Last) {
		earlier, later = o, c
	}
	first := later.First
	if earlier.Count > 0 && earlier.First.Before(first) {
		first = earlier.First
	}
	var ids []string
	for _, id := range slices.Concat(later.Correlations, earlier.Correlations) {
		if len(ids) < maxCallIDs && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	*c = Calls{CallKey: c.CallKey, Count: c.Count + o.Count, First: first, Last: later.Last, Detail: later.Detail, Correlations: ids}
}

// EncodeCalls encodes a Calls record.
func EncodeCalls(c *Calls) []byte {
	e := enc(make([]byte, 0, 64+len(c.Detail)))
	e.uvarint(CodecVersion)
	e.uvarint(c.Count)
	e.time(c.First)
	e.timeFrom(c.First, c.Last)
	e.str(c.Detail)
	e.strs(c.Correlations)
	return e
}

// DecodeCalls decodes a Calls record.
func DecodeCalls(k CallKey, v []byte) (Calls, error) {
	d := newDec(v)
	c := Calls{CallKey: k, Count: d.uvarint(), First: d.time()}
	c.Last, c.Detail, c.Correlations = d.timeFrom(c.First), d.str(), d.strs(maxCallIDs)
	return c, d.end()
}

// CallRing is the write position of the call log, which cycles through CallGenerations generations. It holds the
// current generation and the number of bytes written to it.
type CallRing struct{ Generation, Bytes uint64 }

// EncodeCallRing encodes a CallRing.
func EncodeCallRing(r CallRing) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(r.Generation)
	e.uvarint(r.Bytes)
	return e
}

// DecodeCallRing decodes a CallRing.
func DecodeCallRing(v []byte) (CallRing, error) {
	d := newDec(v)
	r := CallRing{Generation: d.bounded(CallGenerations - 1), Bytes: d.uvarint()}
	return r, d.end()
}
