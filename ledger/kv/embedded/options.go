package embedded

import (
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Options configures a Store. Dir is required, and other zero fields take their defaults. fsync cannot be disabled:
// every acknowledged commit is durable.
type Options struct {
	// Dir is the store's directory. It is created when absent, unless
	// ReadOnly is set. Opening it for writing leaves access only to its owner. Required.
	Dir string
	// FS is the file system that contains Dir. The default is the OS file system.
	FS vfs.FS
	// Clock determines transaction ages and the first version after Open. The default is time.Now.
	Clock func() time.Time
	// CacheBytes is the size of the block cache. Default 256 MiB.
	CacheBytes int64
	// MemTableBytes is the size of one memtable; up to four exist at a time. Default 64 MiB.
	MemTableBytes uint64
	// ReadOnly opens the store without writing to Dir, for example for an audit. Write commits are rejected.
	ReadOnly bool
	// MaxWatches is the maximum number of watches. Default 10,000.
	MaxWatches int
	// OnBackgroundWork, if set, is called when a flush or compaction begins and when it ends. It must not use the store.
	OnBackgroundWork func(began bool)
	// ErasureTraces holds key ranges. A row in one of them means that the store has erased data, so [Store.Snapshot]
	// must leave out overwritten and deleted rows.
	ErasureTraces []kv.Range
	// Faults injects faults, in tests only. It must not be shared by stores
	// that are open at the same time.
	Faults *Faults
}

// Defaults and limits specific to this engine.
const (
	defaultCacheBytes    = 256 << 20
	defaultMemTableBytes = 64 << 20
	defaultMaxWatches    = 10_000

	minMemTableBytes = 1 << 16
	maxMemTableBytes = 1 << 31

	// maxQueued is the capacity of the commit queue.
	maxQueued = 1024
	// maxGroupTxs and maxGroupBytes limit the size of a group. A group always holds at least one transaction.
	maxGroupTxs   = 512
	maxGroupBytes = 4 << 20
	// maxSyncing is the maximum number of groups that are applied but not yet synced.
	maxSyncing = 4
	// versionBlock is the number of versions reserved on disk at once. A reopened store skips the rest of its block.
	// A version must not exceed the current time in microseconds, so a block must be no larger than the number of
	// microseconds that reopening takes.
	versionBlock = 1 << 14
	// maxPooledBytes is the largest buffer kept for reuse.
	maxPooledBytes = 1 << 20
	// rowsPerAgeCheck is the number of rows that a range read returns between checks of its age and context.
	rowsPerAgeCheck = 256
)

// Compile-time checks of related limits.
const (
	_ = uint16(maxGroupTxs - 1)       // the position in a group must fit in two stamp bytes
	_ = uint(maxQueued - maxGroupTxs) // the queue must hold a full group
	_ = uint(defaultMemTableBytes - minMemTableBytes)
	_ = uint(maxMemTableBytes - defaultMemTableBytes)
)

// withDefaults fills the zero fields.
func (o Options) withDefaults() Options {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.OnBackgroundWork == nil {
		o.OnBackgroundWork = func(bool) {}
	}
	if o.CacheBytes == 0 {
		o.CacheBytes = defaultCacheBytes
	}
	if o.MemTableBytes == 0 {
		o.MemTableBytes = defaultMemTableBytes
	}
	if o.MaxWatches == 0 {
		o.MaxWatches = defaultMaxWatches
	}
	return o
}

// Validate returns an error that lists every invalid option.
func (o Options) Validate() error {
	var errs []error
	if o.Dir == "" {
		errs = append(errs, errors.New("dir is empty"))
	}
	if o.CacheBytes < 0 {
		errs = append(errs, fmt.Errorf("cache bytes %d is negative", o.CacheBytes))
	}
	if o.MemTableBytes != 0 && (o.MemTableBytes < minMemTableBytes || o.MemTableBytes > maxMemTableBytes) {
		errs = append(errs, fmt.Errorf("memtable bytes %d is outside %d to %d", o.MemTableBytes, minMemTableBytes, uint64(maxMemTableBytes)))
	}
	if o.MaxWatches < 0 {
		errs = append(errs, fmt.Errorf("max watches %d is negative", o.MaxWatches))
	}
	return errors.Join(errs...)
}
