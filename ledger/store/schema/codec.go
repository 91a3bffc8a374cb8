package schema

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// CodecVersion is the first encoding version. Every stored value starts with its version. Integers are varints,
// strings and byte slices are length-prefixed, and times are Unix milliseconds, with 0 for the zero time.
const CodecVersion = 1

// Decoding errors. Their messages are stored in cases and compared later, so they must not change.
var (
	ErrTruncated = errors.New("value is cut short")
	ErrTrailing  = errors.New("value has bytes after its end")
	ErrValue     = errors.New("value is out of its range")
)

// enc builds an encoded value. Its methods uvarint and svarint append unsigned and signed varints.
type enc []byte

func (e *enc) uvarint(v uint64) { *e = binary.AppendUvarint(*e, v) }
func (e *enc) svarint(v int64)  { *e = binary.AppendVarint(*e, v) }
func (e *enc) str(s string)     { e.uvarint(uint64(len(s))); *e = append(*e, s...) }
func (e *enc) raw(b []byte)     { e.uvarint(uint64(len(b))); *e = append(*e, b...) }
func (e *enc) time(t time.Time) {
	if t.IsZero() {
		e.svarint(0)
		return
	}
	e.svarint(t.UnixMilli())
}

// timeFrom writes t as a zigzag-encoded offset from base, plus one. The value 0 stands for the zero time.
func (e *enc) timeFrom(base, t time.Time) {
	if t.IsZero() {
		e.uvarint(0)
		return
	}
	offset := UnixMilli(t) - UnixMilli(base)
	e.uvarint(uint64(offset<<1^offset>>63) + 1)
}

// strOrRepeat writes s, or a single zero byte if s equals prev.
func (e *enc) strOrRepeat(s, prev string) {
	if s == prev {
		e.uvarint(0)
		return
	}
	e.uvarint(uint64(len(s)) + 1)
	*e = append(*e, s...)
}

func (e *enc) flag(b bool) {
	if b {
		*e = append(*e, 1)
	} else {
		*e = append(*e, 0)
	}
}

func (e *enc) balances(b *ledger.Balances) {
	e.svarint(b.Funded)
	e.svarint(b.Available)
	e.svarint(b.Reserved)
	e.svarint(b.Committed)
	e.svarint(b.Reversed)
}

// bucketID writes a bucket ID without its tenant, which is in the key.
func (e *enc) bucketID(b ledger.BucketID) {
	e.str(b.Budget.Funder)
	e.str(b.Budget.Key)
	e.uvarint(uint64(b.Index))
}

// dec decodes a value; its methods mirror those of enc. It keeps the first error.
type dec struct {
	b   []byte // the bytes not yet decoded
	err error
	// If interned is not nil, the decoder avoids allocations: it reuses the strings in that map, and decoded byte slices
	// alias the input. The caller must then not retain the decoded row.
	interned Names
	// legacyEncoding is set if the value uses version 1, which predates the compact encoding.
	legacyEncoding bool
}

// Names interns frequently repeated strings. It is not safe for concurrent use.
type Names map[string]string

// maxNames limits the size of a Names. Once the map is full, new strings are allocated on each use.
const maxNames = 1 << 14

// intern returns string(b), without allocating if the string was seen before.
func (n Names) intern(b []byte) string {
	if s, ok := n[string(b)]; ok {
		return s
	}
	s := string(b)
	if n != nil && len(n) < maxNames {
		n[s] = s
	}
	return s
}

func newDec(b []byte) dec { return newInterningDec(b, nil) }

func newInterningDec(b []byte, interned Names) dec {
	d, _ := newVersionedDec(b, CodecVersion)
	d.interned = interned
	return d
}

// newVersionedDec returns a decoder for b, and the encoding version that b starts with. The decoder fails if that
// version exceeds maxVersion.
func newVersionedDec(b []byte, maxVersion uint64) (d dec, version uint64) {
	d = dec{b: b}
	if version = d.uvarint(); d.err == nil && (version < CodecVersion || version > maxVersion) {
		d.err = fmt.Errorf("value has form %d, this version reads %d", version, maxVersion)
	}
	return d, version
}

func (d *dec) fail(err error) {
	if d.err == nil {
		d.err = err
	}
	d.b = nil
}

func (d *dec) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.fail(ErrTruncated)
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *dec) svarint() int64 {
	v, n := binary.Varint(d.b)
	if n <= 0 {
		d.fail(ErrTruncated)
		return 0
	}
	d.b = d.b[n:]
	return v
}

// bounded reads an unsigned varint and fails if it exceeds limit.
func (d *dec) bounded(limit uint64) uint64 {
	v := d.uvarint()
	if v > limit {
		d.fail(ErrValue)
		return 0
	}
	return v
}

func (d *dec) take(n uint64) []byte {
	if n > uint64(len(d.b)) {
		d.fail(ErrTruncated)
		return nil
	}
	out := d.b[:n]
	d.b = d.b[n:]
	return out
}

func (d *dec) str() string         { return string(d.take(d.uvarint())) }
func (d *dec) internedStr() string { return d.interned.intern(d.take(d.uvarint())) }
func (d *dec) flag() bool          { return d.bounded(1) == 1 }

func (d *dec) raw() []byte {
	b := d.take(d.uvarint())
	if d.interned != nil {
		return b[:len(b):len(b)]
	}
	return append([]byte(nil), b...)
}

func (d *dec) hash() (h [32]byte) {
	copy(h[:], d.take(32))
	return h
}

func (d *dec) time() time.Time {
	v := d.svarint()
	if v == 0 {
		return time.Time{}
	}
	return time.UnixMilli(v).UTC()
}

// unzigzag decodes a zigzag-encoded integer.
func unzigzag(v uint64) int64 { return int64(v>>1) ^ -int64(v&1) }

// timeFrom reverses enc.timeFrom. Version 1 stores the absolute time.
func (d *dec) timeFrom(base time.Time) time.Time {
	if d.legacyEncoding {
		return d.time()
	}
	v := d.uvarint()
	if v == 0 {
		return time.Time{}
	}
	v--
	return time.UnixMilli(UnixMilli(base) + unzigzag(v)).UTC()
}

// strOrRepeat reverses enc.strOrRepeat. Version 1 always stores the string.
func (d *dec) strOrRepeat(prev string) string {
	if d.legacyEncoding {
		return d.internedStr()
	}
	n := d.uvarint()
	if n == 0 {
		return prev
	}
	return d.interned.intern(d.take(n - 1))
}

func (d *dec) balances() (b ledger.Balances) {
	b.Funded, b.Available, b.Reserved, b.Committed, b.Reversed = d.svarint(), d.svarint(), d.svarint(), d.svarint(), d.svarint()
	return b
}

func (d *dec) bucketID(tenant string) ledger.BucketID {
	b := ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant, Funder: d.internedStr(), Key: d.internedStr()}}
	b.Index = uint16(d.bounded(ledger.Unallocated))
	if b.Budget.IsZero() {
		d.fail(ErrValue) // optional buckets are marked by a flag, never by an empty budget
	}
	return b
}

// end returns the first decoding error, or ErrTrailing if bytes remain.
func (d *dec) end() error {
	if d.err == nil && len(d.b) != 0 {
		return ErrTrailing
	}
	return d.err
}

// Corrupt returns the rejection for an invalid stored row. The description names the row in the message.
func Corrupt(description string, err error) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.Corrupt, Message: "stored " + description + " cannot be read", Cause: err}
}

// CorruptIf returns Corrupt(description, err), or nil if err is nil.
func CorruptIf(description string, err error) error {
	if err == nil {
		return nil
	}
	return Corrupt(description, err)
}

// IsCorrupt reports whether err is caused by an invalid row rather than by damage to the storage engine.
func IsCorrupt(err error) bool {
	var r *ledger.Rejection
	return errors.As(err, &r) && r.Code == ledger.Corrupt && !errors.Is(err, kv.ErrDamaged)
}

// Unwrapped returns the error that err wraps, or err itself if it wraps none.
func Unwrapped(err error) error {
	if c := errors.Unwrap(err); c != nil {
		return c
	}
	return err
}

// UnixMilli returns t in Unix milliseconds, or 0 for the zero time.
func UnixMilli(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// MetaNumber decodes the number in a metadata row.
func MetaNumber(name string, v []byte) (uint64, error) {
	if name == MetaIncarnation {
		n, _, err := DecodeIncarnation(v)
		return n, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("%w: meta row %q has %d bytes", ErrFormat, name, len(v))
	}
	return binary.BigEndian.Uint64(v), nil
}

// Names of the store's metadata rows.
const (
	MetaFormat      = "format"
	MetaIncarnation = "incarnation"  // increases each time the store is restored
	MetaLive        = "live"         // the last incarnation that was not in standby; absent if it was never restored
	MetaRestored    = "restored"     // the evidence of lost commits, as text, until the store goes live
	MetaProbe       = "probe"        // a scratch row for measuring the store's latency
	MetaID          = "id"           // random text that tells the ledger from others; created when first needed
	MetaPlace       = "place"        // an incarnation, and the identity of the database that has it, as text
	MetaMove        = "move"         // the store's part in the latest "coffer store copy"
	MetaRaised      = "raised"       // present if the store had an earlier format than 5
	MetaRaisedTo8   = "raised to 8"  // when the store got format 8, in Unix milliseconds; absent if it began with it
	MetaRaisedTo11  = "raised to 11" // present if the store had an earlier format than 11
	MetaCases       = "cases"        // set by a release before 0.10.0 once it had opened the cases of 0.1.0
	metaMigration   = "migration"    // see Keys.MigrationCursor
	MetaClock       = "clock"        // milliseconds by which the test clock is ahead; each advance has a row below it, by its key
)

// MaxIncarnation limits the incarnation number, which is part of keys.
const MaxIncarnation = 1 << 32

// Errors returned when opening a store.
var (
	// ErrFormat means that the store has an unsupported format.
	ErrFormat = errors.New("store has another format")
	// ErrNoLedger means that a read-only Open found no ledger.
	ErrNoLedger = errors.New("there is no ledger in the store")
)
