package archive

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Header describes an archive file. It has everything that a reader needs to pick the right file.
type Header struct {
	// Budget is the budget whose ledger has the file's CHECKPOINT. Unless the file is shared, it holds no other.
	Budget ledger.BudgetID
	// Number is the file's position among all archive files of the store, starting at 1. Incarnation is the store's
	// incarnation number, which changes on a restore, so that a restored store does not reuse the file names of the
	// original.
	Number, Incarnation uint64
	// Currency is the currency of all amounts, which are in minor units.
	Currency string
	// Planned is when the file's contents were chosen. Until is the file's cutoff time: every entry in the file is
	// older, and every older entry of the budget is in this file or an earlier one.
	Planned, Until time.Time
	// Cuts holds the range of archived entries of each bucket, sorted by bucket index. Buckets without entries in the
	// file are omitted.
	Cuts []Cut
	// Shared is set if the file holds many wallets of Budget's tenant. It then has no Currency and no Cuts.
	Shared *Shared
}

// Entries returns the number of entries in the file.
func (h *Header) Entries() (n uint64) {
	if h.Shared != nil {
		return h.Shared.Entries
	}
	for i := range h.Cuts {
		n += h.Cuts[i].To - h.Cuts[i].From + 1
	}
	return n
}

// Cut is the range of one bucket's entries in a file.
type Cut struct {
	// Bucket is the index of the bucket.
	Bucket uint16
	// From and To are the sequence numbers of the first and last entry.
	From, To uint64
	// Before is the bucket's state before entry From, and After its state after entry To.
	Before, After Point
}

// Point is the state of a bucket's hash chain at the end of a block. It is zero before the first block.
type Point struct {
	// Hash and Time are the block's hash and timestamp.
	Hash     [32]byte
	Time     time.Time
	Balances ledger.Balances
}

// Row is a raw key and value from the store. The key omits the store's prefix, as it does in hashes.
type Row struct{ Key, Value []byte }

// Block is a stored block of a bucket's ledger.
type Block struct {
	Row
	// Block is the decoded row, used to write human-readable columns. It is nil when read from a File.
	Block *ledger.Block
	// Currency is set by the Source of a shared file, whose header has none.
	Currency string
}

// Order holds the rows of one benefit of an order.
type Order struct {
	// Row is the reservation.
	Row
	// More holds the related rows that are archived with it, such as allocations and facts.
	More []Row
	// Reservation is the decoded Row, used to write human-readable columns. It is nil when read from a File.
	Reservation *ledger.Reservation
	// Anonymized, if a Source sets it, is the order without its personal attributes. Files that can keep attributes
	// apart write it instead, so that the file's digest does not cover them.
	Anonymized *Order
}

// Equal reports whether two orders have the same rows.
func (o *Order) Equal(other *Order) bool {
	return o.Row.equal(other.Row) && slices.EqualFunc(o.More, other.More, Row.equal)
}

func (r Row) equal(o Row) bool { return bytes.Equal(r.Key, o.Key) && bytes.Equal(r.Value, o.Value) }

// Clone returns a deep copy of the order's rows.
func (o *Order) Clone() *Order {
	c := &Order{Row: o.Row.Clone(), More: make([]Row, len(o.More))}
	for i := range o.More {
		c.More[i] = o.More[i].Clone()
	}
	return c
}

// Clone returns a deep copy of the row.
func (r Row) Clone() Row { return Row{bytes.Clone(r.Key), bytes.Clone(r.Value)} }

// Source supplies the contents of a file. A value that its iterators yield is valid only until they yield the next, and
// must not be modified. An error ends the iteration. A second iteration yields the same blocks as the first, but omits
// orders that have changed in the meantime.
type Source interface {
	Header() *Header
	// Blocks iterates over the blocks of each cut, in entry order.
	Blocks(ctx context.Context) iter.Seq2[*Block, error]
	// Orders iterates over the orders in bytewise key order.
	Orders(ctx context.Context) iter.Seq2[*Order, error]
}

// Sealed is the digest and size of a written file.
type Sealed struct {
	Digest [32]byte // SHA-256
	Size   int64
}

// Files stores archive files. Implementations are safe for concurrent use.
type Files interface {
	// Write writes a file atomically and never replaces one. Writing identical bytes again succeeds; different bytes
	// cause an error that wraps fs.ErrExist.
	Write(ctx context.Context, name string, content Source) (Sealed, error)
	// Open opens a file. The error wraps fs.ErrNotExist if and only if the file does not exist.
	Open(ctx context.Context, name string) (File, error)
	// Sum reads a whole file and returns its digest and size. It returns the same errors as Open.
	Sum(ctx context.Context, name string) (Sealed, error)
	// Names lists all files.
	Names(ctx context.Context) ([]string, error)
	// EditAttributes stores the orders of a file for which edit reports that it has changed their attributes, and returns
	// their number. Attributes are kept apart, so the file itself does not change.
	EditAttributes(ctx context.Context, name string, edit func(*ledger.Reservation) bool) (edited int, err error)
}

// File is an open archive file. A value that its iterators yield is valid only until they yield the next.
type File interface {
	Header() *Header
	// Blocks iterates over a bucket's blocks, starting with the block that contains the entry with the given sequence
	// number. That entry must be within the bucket's cut.
	Blocks(ctx context.Context, bucket uint16, entry uint64) iter.Seq2[*Block, error]
	// BlocksUnder iterates over the blocks whose keys start with prefix, in key order. Successive calls are cheapest
	// if their prefixes ascend.
	BlocksUnder(ctx context.Context, prefix []byte) iter.Seq2[*Block, error]
	// Orders iterates over the orders whose keys start with prefix, in key order.
	Orders(ctx context.Context, prefix []byte) iter.Seq2[*Order, error]
	Close() error
}

// Name returns the file's slash-separated path without an extension, built from the tenant, budget, number and
// incarnation. Special characters become dashes; the header has the exact names.
func (h *Header) Name() string {
	budget := sanitize(h.Budget.Key)
	if h.Budget.Funder != "" {
		budget = sanitize(h.Budget.Funder) + "." + budget
	}
	if h.Shared != nil {
		budget = SharedDirectory
	}
	return fmt.Sprintf("%s/%s/%08d-%d", sanitize(h.Budget.Tenant), budget, h.Number, h.Incarnation)
}

// sanitize replaces characters that are not safe in every file system and URL with dashes.
func sanitize(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '_' {
			return r
		}
		return '-'
	}, s)
}

// Equal reports whether two headers describe the same file.
func (h *Header) Equal(o *Header) bool {
	sameOwner := h.Shared.equal(o.Shared) && h.Budget == o.Budget && h.Currency == o.Currency
	sameNumber := h.Number == o.Number && h.Incarnation == o.Incarnation
	sameTimes := h.Planned.Equal(o.Planned) && h.Until.Equal(o.Until)

	return sameOwner && sameNumber && sameTimes && slices.EqualFunc(h.Cuts, o.Cuts, sameCut)
}

func sameCut(a, b Cut) bool {
	sameEntries := a.Bucket == b.Bucket && a.From == b.From && a.To == b.To
	return sameEntries && a.Before.Equal(&b.Before) && a.After.Equal(&b.After)
}

// Equal reports whether two points are the same.
func (p *Point) Equal(o *Point) bool {
	return p.Hash == o.Hash && p.Time.Equal(o.Time) && p.Balances == o.Balances
}

// CutOf returns the cut of a bucket, or nil.
func (h *Header) CutOf(bucket uint16) *Cut {
	for i := range h.Cuts {
		if h.Cuts[i].Bucket == bucket {
			return &h.Cuts[i]
		}
	}
	return nil
}
