package schema

import (
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Block size limits.
const (
	// MaxBlockBytes is the size limit of a block. Even with the largest entry, a block stays below 64 KiB.
	MaxBlockBytes = 62 << 10
	// maxWrittenEntries limits the entries per block. The order index processes a whole block in one transaction, and
	// this many entries fit in a transaction even if all have the longest names and attributes.
	maxWrittenEntries = 512
	// maxDecodedEntries is the largest entry count that a decoder accepts.
	maxDecodedEntries = 1 << 14
	// MaxDueItems is the maximum number of reservations per expiry row.
	MaxDueItems = 256
)

// blockCompact is the compact block encoding. An entry omits its balances if they can be computed by adding its delta
// to the previous entry's balances. It omits its benefit if the previous entry has the same one.
const blockCompact = 2

// Flags for an entry's optional fields. Coupon codes and actors exist only in format 3.
const (
	entryHasPeer = 1 << iota
	entryHasCode
	entryNewActor // the actor differs from the previous entry's
	entryResent   // format 8
)

// BlockWriter encodes the entries that one batch writes to one bucket.
//
// A block's value is a header (version, count, first seq, previous hash, time, writer) followed by the entries. Its
// hash is the SHA-256 of its key, without the store prefix, and its value. The hash therefore covers the block's
// position, its content and all earlier blocks.
type BlockWriter struct {
	First   uint64 // sequence number of the block's first entry
	Count   uint64 // number of entries added so far
	Entries enc    // the encoded entries
	prev    prevEntry
}

// prevEntry holds the fields that the next entry may omit. It is zero at the start of a block.
type prevEntry struct {
	after   ledger.Balances
	benefit string
	actor   string
}

// Add appends an entry to the block.
func (w *BlockWriter) Add(en *ledger.Entry) {
	if w.Count == 0 {
		w.First = en.Seq
	}
	w.Count++
	e := &w.Entries
	e.uvarint(uint64(en.Type))
	e.str(en.Order)
	if en.Order != "" {
		e.strOrRepeat(en.Benefit, w.prev.benefit)
		e.uvarint(uint64(en.Attempt))
		e.uvarint(uint64(en.EventSeq))
		w.prev.benefit = en.Benefit
	}
	e.balances(&en.Delta)
	after, ok := w.prev.after.Add(en.Delta)
	derivable := ok && after == en.After
	e.flag(derivable)
	if !derivable {
		e.balances(&en.After)
	}
	w.prev.after = en.After
	e.uvarint(en.RefersTo)
	e.str(en.Cause)
	e.str(en.Correlation)
	var flags uint64
	if en.Peer != nil {
		flags |= entryHasPeer
	}
	if en.CodeID != "" {
		flags |= entryHasCode
	}
	if en.Actor != w.prev.actor {
		flags |= entryNewActor
	}
	if en.Resent {
		flags |= entryResent
	}
	e.uvarint(flags)
	if en.Peer != nil {
		e.bucketID(*en.Peer)
	}
	if en.CodeID != "" {
		e.str(en.CodeID)
	}
	if en.Actor != w.prev.actor {
		e.str(en.Actor)
		w.prev.actor = en.Actor
	}
}

// Tags of the fields that may follow a block's entries. They require store format 5.
const (
	blockWalletTotals tag = iota + 1
	blockHeld
	blockBooks // format 7
	blockFlows // format 7
	blockEnded // format 8
)

// AddWalletTotals appends a wallet's totals if they are known. No entry may follow.
func (w *BlockWriter) AddWalletTotals(t ledger.WalletTotals) {
	w.Entries.tagged(blockWalletTotals, t.Known, func() {
		w.Entries.svarint(t.Debt)
		w.Entries.svarint(t.Free)
	})
	w.Entries.held(blockHeld, t.Held)
	w.Entries.tagged(blockBooks, t.PriceCurrency != "", func() {
		w.Entries.str(t.PriceCurrency)
		w.Entries.svarint(t.Deferred)
	})
}

// AddFlows appends the changes of a wallet's books, after its totals.
func (w *BlockWriter) AddFlows(f lots.Flows) {
	w.Entries.tagged(blockFlows, f != lots.Flows{}, func() { w.Entries.sparse(f[:]) })
}

// AddEnded appends when the credits of the block's breakage ended, after its flows.
func (w *BlockWriter) AddEnded(ended lots.Endings) {
	w.Entries.tagged(blockEnded, len(ended) > 0, func() {
		w.Entries.uvarint(uint64(len(ended)))
		for _, e := range ended {
			w.Entries.time(e.At)
			w.Entries.svarint(e.Money)
		}
	})
}

// TotalsAndFlows is like WalletTotals, and also returns the changes of the wallet's books.
func (c *Reader) TotalsAndFlows() (t ledger.WalletTotals, f lots.Flows) {
	t, f, _ = c.trailer()
	return t, f
}

// trailer decodes all that follows the last entry.
func (c *Reader) trailer() (t ledger.WalletTotals, f lots.Flows, ended lots.Endings) {
	d := dec{b: c.B}
	d.tagged(blockWalletTotals, func() { t = ledger.WalletTotals{Known: true, Debt: d.svarint(), Free: d.svarint()} })
	if t.Known {
		t.Held = d.held(blockHeld)
	}
	d.tagged(blockBooks, func() { t.PriceCurrency, t.Deferred = d.str(), d.svarint() })
	d.tagged(blockFlows, func() { d.sparse(f[:]) })
	d.tagged(blockEnded, func() {
		for range d.bounded(lots.MaxEndings) {
			ended = append(ended, lots.Ending{At: d.time(), Money: d.svarint()})
		}
	})

	if d.err == nil {
		c.B = d.b
	}
	return t, f, ended
}

// Full reports whether the next entry must start a new block.
func (w *BlockWriter) Full() bool {
	return len(w.Entries) >= MaxBlockBytes-2048 || w.Count >= maxWrittenEntries
}

// Seal returns the block's value and resets w. The arguments are the hash of the previous block, the new block's time
// and the ID of the node that writes it.
func (w *BlockWriter) Seal(prev [32]byte, at time.Time, writer string) []byte {
	e := enc(make([]byte, 0, len(w.Entries)+64+len(writer)))
	e.uvarint(blockCompact)
	e.uvarint(w.Count)
	e.uvarint(w.First)
	e = append(e, prev[:]...)
	e.time(at)
	e.str(writer)
	e = append(e, w.Entries...)
	w.Count, w.Entries, w.prev = 0, w.Entries[:0], prevEntry{}
	return e
}

// BlockHash returns the hash that chains a block to the next one. relativeKey is the block's key without the store
// prefix.
func BlockHash(relativeKey, value []byte) [32]byte {
	h := sha256.New()
	_, _ = h.Write(relativeKey)
	_, _ = h.Write(value)
	return [32]byte(h.Sum(nil))
}

// DecodeBlock decodes a block, checks that it matches its key, and computes its hash.
func (s *Keys) DecodeBlock(k, v []byte) (*ledger.Block, error) {
	b, err := s.ReadBlock(k, v)
	if err == nil {
		b.Hash = BlockHash(s.Relative(k), v)
	}
	return b, err
}

// DecodeBlockTime returns the time at which a block was written.
func DecodeBlockTime(v []byte) (time.Time, error) {
	h, err := ReadHeader(v)
	return h.At(), err
}

// ReadBlock is like DecodeBlock but skips the hash, which is the most expensive step.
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
	b.Entries = make([]ledger.Entry, 0, min(h.Count, maxWrittenEntries))
	var e RawEntry
	actor := "" // consecutive entries with the same actor share one string
	for i := uint64(0); i < h.Count && !h.Entries.Bad; i++ {
		h.Entries.Entry(&e)
		e.Seq = first + i
		if actor != string(e.Actor) {
			actor = string(e.Actor)
		}
		b.Entries = append(b.Entries, e.entry(b.Bucket.Budget.Tenant, actor))
	}
	b.Wallet, b.Flows, b.Ended = h.Entries.trailer()
	if err := h.Entries.End(); err != nil {
		return nil, fmt.Errorf("block %d of %s: %w", first, b.Bucket, err)
	}
	return b, nil
}

// Round selects which blocks background verification (audit.Auditor.VerifyNext) replays.
type Round uint8

// Verification rounds.
const (
	// RoundNew replays the blocks written since the last run, so new data is verified promptly.
	RoundNew Round = iota
	// RoundAll repeatedly replays the whole ledger to detect later corruption on disk.
	RoundAll
)

// Verified is a checkpoint up to which a bucket's ledger was replayed without errors.
type Verified struct {
	Seq     uint64          // sequence number of the last verified entry
	Hash    [32]byte        // hash of the last verified block
	Time    int64           // time of that block, in Unix milliseconds
	Sum     ledger.Balances // the bucket's balances after entry Seq
	Began   time.Time       // RoundAll only: when the round started
	Through bool            // RoundAll only: whether the round is complete
}

// EncodeVerified encodes a verification checkpoint.
func EncodeVerified(v *Verified) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(v.Seq)
	e = append(e, v.Hash[:]...)
	e.svarint(v.Time)
	e.balances(&v.Sum)
	e.time(v.Began)
	e.flag(v.Through)
	return e
}

// DecodeVerified decodes a verification checkpoint.
func DecodeVerified(b []byte) (v Verified, err error) {
	d := newDec(b)
	v.Seq = d.uvarint()
	v.Hash = d.hash()
	v.Time = d.svarint()
	v.Sum = d.balances()
	v.Began = d.time()
	v.Through = d.flag()
	return v, d.end()
}
