package embedded

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// reservedKey stores the highest version that may have been issued, as eight big-endian bytes. It is outside the user
// key space.
var reservedKey = []byte("\xff\xff/versions")

// Store is the embedded engine. It is safe for concurrent use.
type Store struct {
	opt    Options
	clock  func() time.Time
	seed   maphash.Seed
	folder *folder.Folder
	db     *pebble.DB
	faults *Faults
	stats  counters

	versions versions
	cache    rowCache
	mark     *syncedMark // nil if the store is read-only
	// flushed is nil until the first commit. compacted is set after a compaction, and stalled is set during a write
	// stall.
	flushed       atomic.Pointer[flushed]
	stage         atomic.Int32
	compacted     atomic.Bool
	stalled       atomic.Bool
	compactionErr atomic.Pointer[error] // the last flush or compaction error
	watches       watches
	oldLogs       oldLogs

	// closing guards closed. Senders to queue hold it for reading, so that Close cannot close queue during a send.
	closing        sync.RWMutex
	closed         bool
	queue          chan *request
	closeStarted   chan struct{} // closed when Close begins
	delayedCommits sync.WaitGroup
	ended          chan struct{} // closed when the pipeline has stopped
	closeDone      chan struct{} // closed once the first Close has set closeErr

	closeErr   error
	snapshotMu sync.Mutex // held while a snapshot is taken

	lastCommit atomic.Uint64 // a kv.Version

	opening  change // what Open has written
	follower atomic.Pointer[func(previous, version kv.Version, writes []byte)]

	readFaults chan error
	exposure   error

	failed      chan struct{}
	failure     atomic.Pointer[error]
	abandoned   chan struct{} // closed when Pebble can no longer be closed safely
	abandonOnce sync.Once
	abandonErr  error // the reason Pebble was abandoned
}

var _ kv.Store = (*Store)(nil)

// Open opens the store in opt.Dir, creating it if necessary. Failures other than invalid options are reported as an
// *OpenError.
func Open(opt Options) (*Store, error) {
	if err := opt.Validate(); err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	s := newStore(opt)
	var err error
	if s.folder, err = folder.Open(s.opt.FS, opt.Dir, opt.ReadOnly); err != nil {
		return nil, openError(opt.Dir, err)
	}
	if !opt.ReadOnly {
		s.exposure = s.folder.Restrict()
	}

	var last kv.Version
	err = s.callEngine(func() (err error) { last, err = s.openEngine(); return err })
	if err == nil {
		if err = s.finishOpen(); err != nil {
			err = errors.Join(folder.WriteFault(err), s.callEngine(s.closeEngine))
		}
	}
	if err != nil {
		return nil, openError(opt.Dir, errors.Join(err, s.folder.Close()))
	}
	s.lastCommit.Store(uint64(last))
	s.versions.publish(&readVersion{version: last, snap: s.db.NewSnapshot()}, s.clock())
	if opt.ReadOnly {
		close(s.ended)
	} else {
		s.start(last)
	}
	return s, nil
}

func newStore(opt Options) *Store {
	opt = opt.withDefaults()
	opt.FS = opt.Faults.wrap(opt.FS)
	return &Store{
		opt: opt, clock: opt.Clock, seed: maphash.MakeSeed(), faults: opt.Faults,
		queue:        make(chan *request, maxQueued),
		closeStarted: make(chan struct{}), ended: make(chan struct{}), closeDone: make(chan struct{}),
		failed: make(chan struct{}), abandoned: make(chan struct{}), readFaults: make(chan error, 1),
		watches: watches{limit: opt.MaxWatches, byHash: make(map[uint64]map[*watch]struct{})},
	}
}

// finishOpen writes the marker files once Pebble's data is durable.
func (s *Store) finishOpen() (err error) {
	err = s.folder.Finish()
	if err == nil && !s.opt.ReadOnly {
		s.mark, err = openMark(s.opt.FS, s.opt.Dir)
	}
	return err
}

// openEngine opens Pebble. It returns the highest version that may have been issued so far, either by this store or, if
// this store is a copy, by the original.
func (s *Store) openEngine() (last kv.Version, err error) {
	defer s.guard(&err)
	data := s.folder.Data()
	if !s.folder.Fresh() {
		if err := requireLog(s.opt.FS, data); err != nil {
			return 0, err
		}
		if err := s.checkSynced(data); err != nil {
			return 0, err
		}
	}
	if s.db, err = s.openPebble(data, s.opt.ReadOnly); err != nil {
		return 0, err
	}
	reserved, reservedErr := reservedVersion(s.db)
	groups, groupsErr := lastGroupVersions(s.db)

	// A run without a commit has reserved nothing, and its clock may have been later than this one.
	last = slices.Max(append([]kv.Version{reserved, kv.Version(max(0, s.clock().UnixMicro()))}, groups...))

	if err = errors.Join(reservedErr, groupsErr); err == nil && !s.opt.ReadOnly {
		err = s.beginGroups(groups, last)
	}
	if err != nil {
		close(s.closeStarted)
		return 0, errors.Join(s.checkCorruption(err), s.db.Close())
	}
	return last, nil
}

// openPebble opens the Pebble database in data.
func (s *Store) openPebble(data string, readOnly bool) (*pebble.DB, error) {
	fs := vfs.FS(engineFS{s.opt.FS, s})
	if readOnly {
		fs = readOnlyFS{s.opt.FS}
	}
	cache := pebble.NewCache(s.opt.CacheBytes)
	defer cache.Unref()
	po := &pebble.Options{
		FS: fs, Cache: cache, ReadOnly: readOnly,
		ErrorIfNotExists:            !s.folder.Fresh(),
		FormatMajorVersion:          pebble.FormatValueSeparation,
		MemTableSize:                s.opt.MemTableBytes,
		MemTableStopWritesThreshold: 4,
		L0CompactionThreshold:       4,
		Logger:                      engineLog{s},
		EventListener: &pebble.EventListener{
			DataCorruption:  s.onCorruption,
			BackgroundError: s.onBackgroundError,
			FlushBegin: func(pebble.FlushInfo) {
				s.stage.CompareAndSwap(stageReading, stageCompacting)
				s.opt.OnBackgroundWork(true)
			},
			FlushEnd:        func(f pebble.FlushInfo) { s.onCompactionDone(f.Err) },
			WriteStallBegin: s.onStall,
			WriteStallEnd:   func() { s.stalled.Store(false) },
			CompactionBegin: func(pebble.CompactionInfo) { s.opt.OnBackgroundWork(true) },
			CompactionEnd: func(c pebble.CompactionInfo) {
				s.compacted.Store(true)
				s.onCompactionDone(c.Err)
			},
		},
	}
	po.EnsureDefaults()
	for i := range po.Levels {
		po.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	db, err := pebble.Open(data, po)
	if errors.Is(err, pebble.ErrDBDoesNotExist) || errors.Is(err, pebble.ErrDBNotPristine) { // a Pebble marker file is missing
		return nil, fmt.Errorf("%w: %w", folder.ErrDataMissing, err)
	}
	if err != nil {
		if err = s.checkCorruption(err); !readOnly {
			err = folder.WriteFault(err)
		}
		return nil, err
	}
	if !readOnly {
		s.stage.Store(stageOpen)
		s.oldLogs.remove(s.opt.FS)
	}
	return db, nil
}

// reservedVersion returns the highest version that may have been issued, or 0 for a new store.
func reservedVersion(db *pebble.DB) (kv.Version, error) {
	b, closer, err := db.Get(reservedKey)
	if errors.Is(err, pebble.ErrNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	if len(b) != 8 {
		return 0, errors.Join(fmt.Errorf("version mark has %d bytes, want 8", len(b)), closer.Close())
	}
	return kv.Version(binary.BigEndian.Uint64(b)), closer.Close()
}

// requireLog rejects a data directory without a WAL file. Pebble always keeps at least one, so the file must have been
// lost. Pebble itself would open the directory and silently lose the unflushed data.
func requireLog(fs vfs.FS, data string) error {
	names, err := fs.List(data)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(names, isLogFile) {
		return fmt.Errorf("%w: %s has no *.log file", folder.ErrDataMissing, data)
	}
	return nil
}

// start runs the two goroutines of the pipeline.
func (s *Store) start(last kv.Version) {
	c := &committer{s: s, flusher: flusher{s: s}, next: last + 1, last: last, reserved: last}
	c.recent.points = make(map[uint64]kv.Version)
	c.recent.floor = last
	syncing := make(chan *group, maxSyncing-1)
	go c.commitLoop(syncing)
	go func() { defer close(s.ended); s.syncLoop(syncing) }()
}

// Close implements kv.Store. It finishes queued commits first. After a disk failure, Pebble may be stuck, in which
// case Close releases the directory lock but Pebble's resources remain until the process exits. Close may be called
// repeatedly and concurrently; every call waits until the store is closed.
func (s *Store) Close() error {
	s.closing.Lock()
	first := !s.closed
	s.closed = true
	s.closing.Unlock()
	if first {
		s.closeErr = s.close()
		close(s.closeDone)
	}
	<-s.closeDone
	return s.closeErr
}

func (s *Store) close() error {
	close(s.closeStarted)
	s.delayedCommits.Wait()
	close(s.queue)
	s.watches.closeAll()
	select {
	case <-s.ended:
	case <-s.abandoned: // the pipeline may be stuck in Pebble
	}
	if s.isAbandoned() {
		return s.closeAbandoned()
	}
	s.versions.closeAll()
	if f := s.flushed.Load(); f != nil {
		f.tables.close()
	}
	err := s.callEngine(s.closeEngine)
	if s.isAbandoned() { // for example, by a flush that Close waited for
		return s.closeAbandoned()
	}
	return errors.Join(err, s.folder.Close())
}

// closeAbandoned closes a store without closing Pebble.
func (s *Store) closeAbandoned() error {
	<-s.failed
	return errors.Join(s.Failure(), s.folder.Close())
}

// closeEngine closes Pebble, which may panic after a failure.
func (s *Store) closeEngine() (err error) {
	defer s.guard(&err)
	if err := s.db.Close(); err != nil {
		return fmt.Errorf("close store %s: %w", s.opt.Dir, err)
	}
	return nil
}

// Settle detects whether the store is a copy, such as a restored backup, and if so calls onCopy. Once onCopy returns
// nil, the store is no longer considered a copy. See [folder.Folder.Settle].
func (s *Store) Settle(onCopy func() error) error { return s.folder.Settle(onCopy) }

// Exposure returns the reason why Open could not take other users' access to the store away, or nil. A read-only Open
// does not try.
func (s *Store) Exposure() error { return s.exposure }

func (s *Store) hash(key []byte) uint64 { return maphash.Bytes(s.seed, key) }

func (s *Store) isClosed() bool { return chanClosed(s.closeStarted) }

func (s *Store) isAbandoned() bool { return chanClosed(s.abandoned) }

// chanClosed reports whether ch is closed.
func chanClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}
