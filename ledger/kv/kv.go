package kv

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"time"
)

// Transaction limits. Every engine enforces FoundationDB's limits, so code that works on the embedded engine also
// works on a cluster.
const (
	// MaxKeyBytes is the maximum size of a key.
	MaxKeyBytes = 10_000
	// MaxValueBytes is the maximum size of a value.
	MaxValueBytes = 100_000
	// MaxTxBytes is the maximum total size of a transaction's keys, values and conflict ranges, including a few dozen
	// bytes of overhead for each. Transactions should stay below a tenth of this limit.
	MaxTxBytes = 10_000_000
	// MaxTxAge is how long after its read version a transaction may still
	// read and commit.
	MaxTxAge = 5 * time.Second
	// StampBytes is the length of a Stamp: ten bytes assigned at commit and a two-byte user version.
	StampBytes = 12
	// StampOffsetBytes is the size of a stamp's offset, which counts toward the size limit of the stamped key or
	// value.
	StampOffsetBytes = 4
)

// Version is a point in the store's history. Versions grow with every commit;
// they are not clocks and may jump.
type Version uint64

// Stamp is the position of a commit in the store's history: ten bytes that
// the engine assigns at commit (big-endian, growing in commit order) and a
// user version of two bytes that orders several stamps of one transaction.
type Stamp [StampBytes]byte

// Version returns the commit version, which is the first eight bytes of the stamp.
func (s Stamp) Version() Version { return Version(binary.BigEndian.Uint64(s[:8])) }

// String returns the stamp in hexadecimal.
func (s Stamp) String() string { return hex.EncodeToString(s[:]) }

// Compare orders stamps by commit, then by user version.
func (s Stamp) Compare(t Stamp) int { return bytes.Compare(s[:], t[:]) }

// Range is the half-open interval of keys [Begin, End).
type Range struct{ Begin, End []byte }

// After returns the smallest key greater than key. A scan that has read key resumes at that position.
func After(key []byte) []byte { return slices.Concat(key, []byte{0}) }

// KeyRange returns the range that contains only key.
func KeyRange(key []byte) Range { return Range{Begin: key, End: After(key)} }

// PrefixRange returns the range of all keys that start with prefix, including prefix itself. The prefix must contain
// a byte other than 0xFF.
func PrefixRange(prefix []byte) Range { return Range{Begin: prefix, End: PrefixEnd(prefix)} }

// PrefixEnd returns the first key after all keys that start with prefix, or nil if prefix is empty or all 0xFF.
func PrefixEnd(prefix []byte) []byte {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] != 0xFF {
			end := append([]byte(nil), prefix[:i+1]...)
			end[i]++
			return end
		}
	}
	return nil
}

// DiskWarning is the share of a disk in use beyond which an engine warns. The alert rules have the same.
const DiskWarning = 0.85

// KeyValue is one row of a range read.
type KeyValue struct{ Key, Value []byte }

// RangeOptions configures a range read.
type RangeOptions struct {
	// Limit is the maximum number of rows; 0 means unlimited, subject to the transaction limits.
	Limit int
	// Reverse returns rows from the end of the range to its beginning.
	Reverse bool
}

// Value is a pending point read. Wait may be called more than once, but only from the goroutine that runs the
// transaction's callback, before the callback returns.
type Value interface {
	// Wait returns the value and whether the key exists. An empty value is distinct from an absent key. The slice
	// must not be modified and is valid until the transaction ends.
	Wait() (value []byte, ok bool, err error)
}

// Rows is a pending range read. The rules of Value apply.
type Rows interface {
	// Wait returns the rows in order and reports whether the limit was reached, in which case there may be more.
	Wait() (rows []KeyValue, more bool, err error)
}

// Reader reads the snapshot at a transaction's read version, overlaid with the transaction's own writes. Issue all
// reads before waiting for any, so that the engine can run them concurrently.
type Reader interface {
	Get(key []byte) Value
	// Range reads the rows in r. If the limit is reached, the read conflict of a serializable read extends only
	// through the last row returned. Otherwise it covers all of r.
	Range(r Range, opt RangeOptions) Rows
}

// Tx is one attempt of a transaction. It is not safe for concurrent use. Writes are buffered until Commit, which also
// reports invalid arguments such as oversized keys and inverted ranges. Keys that start with 0xFF are reserved for
// the system and are rejected.
//
// The engine copies all arguments, so the caller may reuse its slices.
type Tx interface {
	Reader // serializable: each read adds a read conflict

	// Snapshot reads at the same version, with the transaction's own writes,
	// but adds no read conflicts.
	Snapshot() Reader

	Set(key, value []byte)
	Clear(key []byte)
	ClearRange(r Range)
	// Add adds a little-endian integer to the value at key, wrapping at the operand's width. An absent value counts
	// as zero, and an existing value is zero-extended or truncated to the operand's length. Add reads nothing, so
	// concurrent Adds do not conflict.
	Add(key, operand []byte)
	// SetStampedKey writes value at key, after replacing the ten bytes of key at offset with the commit stamp. The next
	// two bytes are the caller's user version. The final key is unknown until the commit, so a read that could include
	// it fails with ErrUnreadable and also fails the commit.
	SetStampedKey(key []byte, offset int, value []byte)
	// SetStampedValue writes value at key after replacing the ten bytes of value at offset with the commit stamp.
	SetStampedValue(key, value []byte, offset int)

	// AddReadConflict makes the commit fail if another transaction writes to r and commits first.
	AddReadConflict(r Range)
	// AddWriteConflict makes concurrent transactions that read r fail if they commit after this one.
	AddWriteConflict(r Range)

	// ReadVersion returns the version that the transaction reads at.
	ReadVersion() (Version, error)
	// Commit atomically makes the writes durable and visible, and returns the transaction's stamp with user version
	// zero. A read-only transaction never conflicts and returns a zero stamp. If ctx is done during the call, the
	// error reports an unknown outcome. After Commit or Cancel, any use of the transaction fails with ErrUsedTx.
	Commit(ctx context.Context) (Stamp, error)
	// Cancel ends the transaction and releases its resources. It must be called on every transaction and is a no-op
	// if the transaction has already ended.
	Cancel()
}

// Watch signals a change to one key.
type Watch interface {
	// Done returns a channel that is closed when the key may have changed or the watch has ended. Spurious wake-ups
	// are allowed, so read the key again.
	Done() <-chan struct{}
	// Cancel ends the watch and closes the Done channel.
	Cancel()
}

// Store is a storage engine. It is safe for concurrent use.
type Store interface {
	// Begin starts a transaction. The read version is acquired no later than the first read and includes every commit
	// acknowledged before Begin was called, unless ctx offers an older one (see [AcceptReadVersion]). ctx applies to
	// the transaction's reads.
	Begin(ctx context.Context) (Tx, error)
	// Watch watches key for changes, starting from a state at least as recent as the caller's earlier reads. To avoid
	// missing a change, read the key again after Watch returns, then wait. Watch returns ErrTooManyWatches if the
	// store's limit is reached.
	Watch(ctx context.Context, key []byte) (Watch, error)
	// Close releases the engine's resources. Open transactions fail.
	Close() error
}
