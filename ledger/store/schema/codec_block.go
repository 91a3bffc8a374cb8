package schema

import (
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of one block.
const (
	// MaxBlockBytes is where a block is closed and the next one begun; with
	// the largest entry it stays below 64 KiB.
	MaxBlockBytes = 62 << 10
	// fullBlockEntries closes a block of short entries. The index of orders takes a block in
	// one transaction, which has room for so many with the longest names and attributes.
	fullBlockEntries = 512
	// maxBlockEntries bounds what a decoder takes on.
	maxBlockEntries = 1 << 14
	// MaxDueItems is how many reservations one expiry row names at most.
	MaxDueItems = 256
)

// blockShort is the second form of a block. An entry leaves out what follows from the
// one before it in the block: its balances, where they are those changed by its delta, and
// its benefit, where it is the same.
const blockShort = 2

// BlockWriter encodes the entries that one batch writes to one bucket.
//
// A block's value is a header (form, count, first seq, previous hash, time,
// writer) and the entries. Its hash is SHA-256 over the block's key without
// the store's prefix, and the value: so it covers where the block stands, all
// it says, and through the previous hash every block before it.
type BlockWriter struct {
	First   uint64
	Count   uint64
	Entries enc
	before  entryBefore
}

// entryBefore is what an entry may leave out because the one before it in its block has
// it. Before the first entry all of it is zero.
type entryBefore struct {
	after   ledger.Balances
	benefit string
}

// Add appends an entry to the block.
func (w *BlockWriter) Add(en *ledger.Entry) {
	if w.Count == 0 {
		w.First = en.Seq
	}
	w.Count++
	e := &w.Entries
	e.u(uint64(en.Type))
	e.str(en.Order)
	if en.Order != "" {
		e.again(en.Benefit, w.before.benefit)
		e.u(uint64(en.Attempt))
		e.u(uint64(en.EventSeq))
		w.before.benefit = en.Benefit
	}
	e.balances(&en.Delta)
	after, ok := w.before.after.Add(en.Delta)
	follows := ok && after == en.After
	e.flag(follows)
	if !follows {
		e.balances(&en.After)
	}
	w.before.after = en.After
	e.u(en.RefersTo)
	e.str(en.Cause)
	e.str(en.Correlation)
	e.flag(en.Peer != nil)
	if en.Peer != nil {
		e.place(*en.Peer)
	}
}

// Full reports whether the next entry belongs into a new block.
func (w *BlockWriter) Full() bool {
	return len(w.Entries) >= MaxBlockBytes-2048 || w.Count >= fullBlockEntries
}

// Seal returns the block's value and empties the writer.
func (w *BlockWriter) Seal(prev [32]byte, at time.Time, writer string) []byte {
	e := enc(make([]byte, 0, len(w.Entries)+64+len(writer)))
	e.u(blockShort)
	e.u(w.Count)
	e.u(w.First)
	e = append(e, prev[:]...)
	e.time(at)
	e.str(writer)
	e = append(e, w.Entries...)
	w.Count, w.Entries, w.before = 0, w.Entries[:0], entryBefore{}
	return e
}

// BlockHash is the hash by which a block is chained to the next one.
func BlockHash(identity, value []byte) [32]byte {
	h := sha256.New()
	_, _ = h.Write(identity)
	_, _ = h.Write(value)
	return [32]byte(h.Sum(nil))
}

// DecodeBlock reads a stored block and checks that it stands where its key
// says; its hash is computed, not stored.
func (s *Keys) DecodeBlock(k, v []byte) (*ledger.Block, error) {
	b, err := s.ReadBlock(k, v)
	if err == nil {
		b.Hash = BlockHash(s.Relative(k), v)
	}
	return b, err
}

// DecodeBlockTime reads when a block was written.
func DecodeBlockTime(v []byte) (time.Time, error) {
	h, err := ReadHeader(v)
	return h.At(), err
}

// ReadBlock is DecodeBlock without the hash, which is most of the work.
func (s *Keys) ReadBlock(k, v []byte) (*ledger.Block, error) {
	r := s.Read(k, TableBlock)
	b := &ledger.Block{Bucket: r.Bucket()}
	first := r.Uint()
	if err := r.End(); err != nil {
		return nil, err
	}
	h, err := ReadHeader(v)
	if err != nil {
		return nil, fmt.Errorf("block %d of %s: %w", first, b.Bucket, err)
	}
	if h.First != first {
		return nil, fmt.Errorf("block %d of %s says it has %d entries from %d", first, b.Bucket, h.Count, h.First)
	}
	b.First, b.Prev, b.Time, b.Writer = first, h.Prev, h.At(), string(h.Writer)
	b.Entries = make([]ledger.Entry, 0, min(h.Count, 256))
	var e RawEntry
	for i := uint64(0); i < h.Count && !h.Entries.Bad; i++ {
		h.Entries.Entry(&e)
		e.Seq = first + i
		b.Entries = append(b.Entries, e.entry(b.Bucket.Budget.Tenant))
	}
	if err := h.Entries.End(); err != nil {
		return nil, fmt.Errorf("block %d of %s: %w", first, b.Bucket, err)
	}
	return b, nil
}

// pointerPlain is the form of a pointer to a plain block. The forms differ in nothing else.
const pointerPlain = 2

// EncodePointer makes the stored form of an outbox pointer. It names a block, whose
// entries are the events.
func EncodePointer(b ledger.BucketID, first uint64) []byte {
	return encodePointer(CodecVersion, b, first)
}

// EncodePlainPointer is EncodePointer for a plain block: every attempt that the block opens was
// created at the block's time, and has no attributes. The index of orders needs nothing of such
// an attempt that its entry does not say.
func EncodePlainPointer(b ledger.BucketID, first uint64) []byte {
	return encodePointer(pointerPlain, b, first)
}

func encodePointer(form uint64, b ledger.BucketID, first uint64) []byte {
	var e enc
	e.u(form)
	e.str(b.Budget.Tenant)
	e.place(b)
	e.u(first)
	return e
}

// IsPlainPointer reports whether EncodePlainPointer made a pointer.
func IsPlainPointer(v []byte) bool {
	_, form := newDecUpTo(v, pointerPlain)
	return form == pointerPlain
}

// DecodePointer reads an outbox pointer: a block.
func DecodePointer(v []byte) (b ledger.BucketID, first uint64, err error) {
	d, _ := newDecUpTo(v, pointerPlain)
	tenant := d.str()
	b = d.place(tenant)
	first = d.u()
	return b, first, d.end()
}

// Round says what VerifyNext does.
type Round uint8

// Rounds.
const (
	// RoundNew replays what was written since the last time, so that a bucket's
	// row and its newest blocks are never unproved for long.
	RoundNew Round = iota
	// RoundAll goes through the whole ledger again, from the first block, over
	// and over: what was proved once may have changed on disk.
	RoundAll
)

// Verified is how far a bucket was replayed, all of it in order.
type Verified struct {
	Seq     uint64
	Hash    [32]byte
	Time    int64
	Sum     ledger.Balances
	Began   time.Time // of RoundAll: this round
	Through bool      // of RoundAll: this round has come to the end
}

// EncodeVerified makes the stored form of how far a bucket was verified.
func EncodeVerified(v *Verified) []byte {
	var e enc
	e.u(CodecVersion)
	e.u(v.Seq)
	e = append(e, v.Hash[:]...)
	e.i(v.Time)
	e.balances(&v.Sum)
	e.time(v.Began)
	e.flag(v.Through)
	return e
}

// DecodeVerified reads how far a bucket was verified.
func DecodeVerified(b []byte) (v Verified, err error) {
	d := newDec(b)
	v.Seq = d.u()
	v.Hash = d.hash()
	v.Time = d.i()
	v.Sum = d.balances()
	v.Began = d.time()
	v.Through = d.flag()
	return v, d.end()
}
