package embedded

import (
	"context"
	"errors"
	"runtime"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// ErrSnapshotRuns is returned if another snapshot of the store is in progress.
var ErrSnapshotRuns = errors.New("another snapshot is being taken; wait for it")

// Snapshot copies the live store into a new subdirectory of dir and returns the copy's path and size. If dir is
// empty, it defaults to the store's path plus "-snapshots". The copy contains everything committed before the call.
//
// Commits continue meanwhile. Tables are hard-linked if dir is on the same file system, and copied otherwise. All
// files are then read once to compute checksums. progress, if not nil, receives the bytes read and the total.
//
// Tables keep overwritten and deleted rows, so a store with [Options.ErasureTraces] writes its current rows to new ones.
//
// The copy keeps all data in tables, and its WAL files are empty. Pebble recycles WAL files, so a WAL file copied while
// it is in use could have a gap that looks like corruption.
func (s *Store) Snapshot(ctx context.Context, dir string, progress func(done, total int64)) (path string, size int64, err error) {
	if !s.snapshotMu.TryLock() {
		return "", 0, ErrSnapshotRuns
	}
	defer s.snapshotMu.Unlock()
	if dir == "" {
		dir = folder.DefaultSnapshots(s.opt.Dir)
	}
	erased, err := s.hasErased(ctx)
	if err != nil {
		return "", 0, err
	}

	snap, err := folder.BeginSnapshot(s.opt.FS, dir, s.clock())
	if err != nil {
		return "", 0, err
	}
	if err = s.checkpoint(ctx, snap.Data(), erased); err == nil {
		err = snap.Finish(ctx, progress)
	}
	if err != nil {
		return "", 0, errors.Join(err, snap.Remove())
	}
	return snap.Path, snap.Bytes, nil
}

// checkpoint flushes all committed data and copies Pebble's files, or only the current rows, to a directory.
func (s *Store) checkpoint(ctx context.Context, to string, onlyCurrent bool) error {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		return &kv.Error{Code: kv.CodeClosed, Op: "snapshot"}
	}
	if err := s.rejectIfFailed(); err != nil {
		return err
	}
	err := s.callEngine(func() (err error) {
		defer s.guardCheckpoint(&err)
		flushed, err := s.db.AsyncFlush()
		if err != nil {
			return err
		}
		select {
		case <-flushed:
		case <-s.failed:
			return s.Failure()
		case <-ctx.Done():
			return ctx.Err()
		}

		if onlyCurrent {
			return s.copyRows(ctx, to)
		}
		return s.db.Checkpoint(to)
	})
	if err != nil {
		return err
	}
	return truncateLogs(s.opt.FS, to)
}

// guardCheckpoint is like guard but also recovers the panic that Pebble raises when it cannot write the manifest marker to
// the destination disk. Pebble is still healthy then and holds no lock.
func (s *Store) guardCheckpoint(err *error) {
	p := recover()
	panicErr, ok := p.(error)
	var runtimeErr runtime.Error
	switch {
	case p == nil:
	case ok && s.Failure() == nil && !errors.As(panicErr, &runtimeErr):
		*err = panicErr
	default:
		*err = s.recovered(p)
	}
}

// truncateLogs empties every WAL file in dataDir. It does not delete them, because a store must have at
// least one.
func truncateLogs(fs vfs.FS, dataDir string) error {
	names, err := fs.List(dataDir)
	if err != nil {
		return err
	}
	for _, n := range names {
		if !isLogFile(n) {
			continue
		}
		f, err := fs.Create(fs.PathJoin(dataDir, n), vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return folder.Sync(fs, dataDir)
}
