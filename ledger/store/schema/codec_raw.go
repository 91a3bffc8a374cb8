package schema

import (
	"encoding/binary"
	"hash/maphash"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// RawEntry is a zero-copy view of an entry: its byte slices alias the block's value. Replay and audit use it to scan
// millions of entries without allocating.
type RawEntry struct {
	Seq                        uint64
	Kind                       ledger.EntryType
	Order, Benefit             []byte // Order is empty for budget-level entries
	Attempt, EventSeq          uint32
	Delta, After               ledger.Balances
	RefersTo                   uint64
	Cause, Correlation, CodeID []byte
	Actor                      []byte
	PeerFunder, PeerKey, Place []byte // Place is the encoded ID of the other bucket of a move (the peer), or nil
	PeerIndex                  uint16
	resent                     bool
}

// Reader decodes a block's entries without copying. After an error, Bad stays set and reads return zero values.
type Reader struct {
	B   []byte // the bytes not yet decoded
	Bad bool   // whether decoding has failed

	legacyEncoding bool // the block uses encoding version 1
	// The previous entry's values, which the next entry may omit.
	after          ledger.Balances
	benefit, actor []byte
}

// End returns an error if decoding failed or bytes remain.
func (c *Reader) End() error {
	switch {
	case c.Bad:
		return ErrValue
	case len(c.B) != 0:
		return ErrTrailing
	}
	return nil
}

func (c *Reader) uvarint() uint64 {
	if len(c.B) > 0 && c.B[0] < 0x80 { // fast path for one-byte values
		v := c.B[0]
		c.B = c.B[1:]
		return uint64(v)
	}
	return c.uvarintSlow()
}

func (c *Reader) uvarintSlow() uint64 {
	v, n := binary.Uvarint(c.B)
	if n <= 0 {
		c.Bad, c.B = true, nil
		return 0
	}
	c.B = c.B[n:]
	return v
}

func (c *Reader) svarint() int64 { return unzigzag(c.uvarint()) }

func (c *Reader) bounded(limit uint64) uint64 {
	v := c.uvarint()
	if v > limit {
		c.Bad, c.B = true, nil
		return 0
	}
	return v
}

func (c *Reader) take(n uint64) []byte {
	if n > uint64(len(c.B)) {
		c.Bad, c.B = true, nil
		return nil
	}
	out := c.B[:n:n]
	c.B = c.B[n:]
	return out
}

func (c *Reader) balances(b *ledger.Balances) {
	b.Funded, b.Available, b.Reserved, b.Committed, b.Reversed = c.svarint(), c.svarint(), c.svarint(), c.svarint(), c.svarint()
}

// Entry decodes the next entry, as written by BlockWriter.Add, into e.
func (c *Reader) Entry(e *RawEntry) {
	e.Kind = ledger.EntryType(c.bounded(255))
	e.Order = c.take(c.uvarint())
	e.Benefit, e.Attempt, e.EventSeq = nil, 0, 0
	if len(e.Order) > 0 {
		if n := c.uvarint(); c.legacyEncoding {
			c.benefit = c.take(n)
		} else if n > 0 {
			c.benefit = c.take(n - 1)
		}
		e.Benefit = c.benefit
		e.Attempt = uint32(c.bounded(1<<32 - 1))
		e.EventSeq = uint32(c.bounded(1<<32 - 1))
	}
	c.balances(&e.Delta)
	if derivable := !c.legacyEncoding && c.bounded(1) == 1; derivable {
		var ok bool
		e.After, ok = c.after.Add(e.Delta)
		c.Bad = c.Bad || !ok
	} else {
		c.balances(&e.After)
	}
	c.after = e.After
	e.RefersTo = c.uvarint()
	e.Cause = c.take(c.uvarint())
	e.Correlation = c.take(c.uvarint())
	e.Place, e.CodeID = nil, nil
	flags := c.bounded(entryHasPeer | entryHasCode | entryNewActor | entryResent)
	e.resent = flags&entryResent != 0
	if flags&entryHasPeer != 0 {
		peerStart := c.B
		e.PeerFunder = c.take(c.uvarint())
		e.PeerKey = c.take(c.uvarint())
		e.PeerIndex = uint16(c.bounded(ledger.Unallocated))
		if !c.Bad {
			e.Place = peerStart[:len(peerStart)-len(c.B)]
		}
	}
	if flags&entryHasCode != 0 {
		e.CodeID = c.take(c.uvarint())
	}
	if flags&entryNewActor != 0 {
		c.actor = c.take(c.uvarint())
	}
	e.Actor = c.actor
	if !e.Kind.Valid() {
		c.Bad = true
	}
}

// Peer returns the other bucket of a move. It is valid only if e.Place is not nil.
func (e *RawEntry) Peer(tenant string) ledger.BucketID {
	return ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant, Funder: string(e.PeerFunder), Key: string(e.PeerKey)}, Index: e.PeerIndex}
}

// entry copies e into a ledger.Entry of the given tenant. actor is a copy of e.Actor.
func (e *RawEntry) entry(tenant, actor string) ledger.Entry {
	en := ledger.Entry{
		Seq: e.Seq, Type: e.Kind, Order: string(e.Order), Benefit: string(e.Benefit), Attempt: e.Attempt, EventSeq: e.EventSeq,
		Delta: e.Delta, After: e.After, RefersTo: e.RefersTo, Cause: string(e.Cause), Correlation: string(e.Correlation),
		CodeID: string(e.CodeID), Actor: actor, Resent: e.resent,
	}
	if e.Place != nil {
		peer := e.Peer(tenant)
		en.Peer = &peer
	}
	return en
}

// BlockHeader is a block's header and a reader for its entries.
type BlockHeader struct {
	Count, First uint64   // number of entries, and sequence number of the first one
	Prev         [32]byte // hash of the previous block
	Time         int64    // Unix milliseconds; 0 if unset
	Writer       []byte   // ID of the node that wrote the block
	Entries      Reader
}

// At returns the block's time.
func (h *BlockHeader) At() time.Time {
	if h.Time == 0 {
		return time.Time{}
	}
	return time.UnixMilli(h.Time).UTC()
}

// ReadHeader decodes the header of a block's value.
func ReadHeader(v []byte) (h BlockHeader, err error) {
	d, version := newVersionedDec(v, blockCompact)
	h.Count, h.First, h.Prev, h.Time, h.Writer = d.bounded(maxDecodedEntries), d.uvarint(), d.hash(), d.svarint(), d.take(d.uvarint())
	if h.Count == 0 {
		d.fail(ErrValue)
	}
	h.Entries = Reader{B: d.b, legacyEncoding: version < blockCompact}
	return h, d.err
}

// AppendPlace appends the bucket ID b to buf, in the encoding of RawEntry.Place.
func AppendPlace(buf []byte, b ledger.BucketID) []byte {
	e := enc(buf)
	e.bucketID(b)
	return e
}

// PlaceHash hashes a bucket ID directly from its AppendPlace encoding.
func PlaceHash(seed maphash.Seed, tenant string, place []byte) uint64 {
	return maphash.Bytes(seed, place) ^ maphash.String(seed, tenant)*0x9E3779B97F4A7C15
}
