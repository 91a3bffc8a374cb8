package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Snapshot describes a copy of an embedded store on disk.
type Snapshot struct {
	Path  string
	Taken time.Time // when the snapshot was taken
	Bytes int64     // total size of its files
	// Fault is non-nil if the snapshot is incomplete or damaged.
	Fault error
}

// TakeSnapshot copies an embedded store that no server has open; see [embedded.Store.Snapshot].
func (l Location) TakeSnapshot(ctx context.Context, dir string, progress func(done, total int64)) (path string, size int64, err error) {
	_, engine, err := l.OpenLedger(ctx, false)
	if err != nil {
		return "", 0, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	e, ok := engine.(*embedded.Store)
	if !ok {
		return "", 0, fmt.Errorf("store %s does not support snapshots", l)
	}
	return e.Snapshot(ctx, dir, progress)
}

// Snapshots lists the snapshots in dir, newest first. If verify is set, it also checks the checksums of their files.
func Snapshots(ctx context.Context, dir string, verify bool, progress func(done, total int64)) ([]Snapshot, error) {
	found, errs, err := folder.Snapshots(vfs.Default, dir)
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	out := make([]Snapshot, len(found))
	for i, s := range found {
		if verify && errs[i] == nil {
			errs[i] = s.Verify(ctx, progress)
		}
		out[i] = Snapshot{s.Path, s.Taken, s.Bytes, errs[i]}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Restored describes a store that was restored from a snapshot.
type Restored struct {
	Snapshot
	// Was is the store's incarnation number before the restore, and Now is the number after it.
	Was, Now uint64
}

// Restore restores a snapshot to l, which must be empty or absent. It verifies all files of the snapshot before
// writing any. The restored store has a new incarnation and is in standby.
//
// It calls prepare while l is still a copy of the snapshot. If that fails, l is left empty.
func (l Location) Restore(
	ctx context.Context, snapshot string, progress func(done, total int64), prepare func(Snapshot) error,
) (r Restored, err error) {
	s, err := folder.OpenSnapshot(vfs.Default, snapshot)
	if err != nil {
		return r, err
	}
	r.Snapshot = Snapshot{Path: s.Path, Taken: s.Taken, Bytes: s.Bytes}
	// Open the snapshot to check that this binary supports its format. Ignore other errors here: s.Restore verifies the
	// files and describes any damage better.
	if _, engine, err := (Location{Kind: l.Kind, Path: s.Path}).OpenLedger(ctx, true); errors.Is(err, schema.ErrFormat) {
		return r, err
	} else if err == nil {
		_ = engine.Close() // a read-only store has nothing to flush
	}
	if err := s.Restore(ctx, l.Path, progress, func() error { return prepare(r.Snapshot) }); err != nil {
		return r, err
	}
	// The restored store is marked as a copy. Increment its incarnation number, as a node would when starting on a
	// copy.
	ledger, engine, err := l.OpenLedger(ctx, false)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	if e, ok := engine.(*embedded.Store); ok {
		err = e.Settle(func() error {
			r.Was, r.Now, err = ledger.Cluster.NextIncarnation(ctx)
			return err
		})
	}
	return r, err
}
