package embedded

import (
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	// cachedRows is the capacity of a rowCache. A row only has to stay for the few milliseconds that a command waits for
	// its batch.
	cachedRows = 2048
	// maxCachedRowBytes is the maximum size of a cached row's key and value together.
	maxCachedRowBytes = 1024
	// writeSlots is the number of slots in which a rowCache records writes. Keys that share a slot invalidate each other.
	writeSlots = 8192
)

// rowCache holds the rows that point reads have recently found. A command that names only a coupon code or an order
// reads its row twice, to find its bucket and then in its transaction, and the cache saves the second search. See "The
// row cache" in the package comment. It supports one writer of versions and any number of concurrent readers.
type rowCache struct {
	rows [cachedRows]struct {
		hash atomic.Uint64 // lets most misses skip loading the row
		atomic.Pointer[cachedRow]
	}
	// written holds the last version that wrote a key of each slot, and cleared the last version that cleared a range.
	written [writeSlots]atomic.Uint64
	cleared atomic.Uint64
}

// cachedRow is a row as of one version. It is immutable.
type cachedRow struct {
	version    kv.Version
	key, value []byte
}

// get returns the value of key at the given version, if the cache has it. The caller must not modify the value.
func (c *rowCache) get(version kv.Version, hash uint64, key []byte) (value []byte, ok bool) {
	slot := &c.rows[hash%cachedRows]
	if slot.hash.Load() != hash {
		return nil, false
	}
	row := slot.Load()
	if row == nil || string(row.key) != string(key) {
		return nil, false
	}
	lastWrite := kv.Version(max(c.written[hash%writeSlots].Load(), c.cleared.Load()))
	return row.value, lastWrite <= min(row.version, version)
}

// put caches a copy of a row that was read at the given version.
func (c *rowCache) put(version kv.Version, hash uint64, key, value []byte) {
	if n := len(key); n+len(value) <= maxCachedRowBytes {
		both := append(append(make([]byte, 0, n+len(value)), key...), value...)
		slot := &c.rows[hash%cachedRows]
		slot.Store(&cachedRow{version, both[:n], both[n:]})
		slot.hash.Store(hash)
	}
}

// invalidate records the writes of w. It must be called before their version can be acquired.
func (c *rowCache) invalidate(w *writeSet) {
	w.eachPoint(func(p point) { c.written[p.hash%writeSlots].Store(uint64(w.version)) })
	if len(w.clears) > 0 {
		c.cleared.Store(uint64(w.version))
	}
}
