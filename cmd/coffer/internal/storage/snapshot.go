package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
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
	if err := l.requireLedger(ctx); err != nil {
		return "", 0, err
	}
	engine, err := l.Open(ctx, false)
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
	// MigratedFrom is the format from which the store was raised to the oldest that nodes serve, or 0.
	MigratedFrom uint64
}

// RestoreSteps are the parts of a restore that its caller supplies.
type RestoreSteps struct {
	// Checksums reports the progress of verifying the snapshot, and Migration that of migrating its copy.
	Checksums func(done, total int64)
	Migration func(migrate.Progress)
	// Replay runs while the store is still an exact copy of the snapshot, as the commits after it expect.
	Replay func(Snapshot) error
	// Check runs last.
	Check func() error
}

// Restore restores a snapshot to l, which must be empty or absent. It verifies all files of the snapshot before
// writing any. The restored store is migrated, has a new incarnation and is in standby. If a step fails, l is left empty.
func (l Location) Restore(ctx context.Context, snapshot string, steps RestoreSteps) (r Restored, err error) {
	s, err := folder.OpenSnapshot(vfs.Default, snapshot)
	if err != nil {
		return r, err
	}
	r.Snapshot = Snapshot{Path: s.Path, Taken: s.Taken, Bytes: s.Bytes}

	// Check that this binary supports the snapshot's format. s.Restore verifies the files and describes any damage better.
	if err := (Location{Kind: l.Kind, Path: s.Path}).CheckLedger(ctx); errors.Is(err, schema.ErrFormat) {
		return r, err
	}
	if err := s.Restore(ctx, l.Path, steps.Checksums, func() error { return steps.Replay(r.Snapshot) }); err != nil {
		return r, err
	}

	err = l.settleCopy(ctx, &r, steps.Migration)
	if err == nil {
		err = steps.Check()
	}
	if err != nil {
		return r, errors.Join(err, folder.Empty(vfs.Default, l.Path))
	}
	return r, nil
}

// settleCopy migrates a restored store and raises its incarnation, as a node would when starting on a copy.
func (l Location) settleCopy(ctx context.Context, r *Restored, report func(migrate.Progress)) (err error) {
	ledger, engine, err := l.MigrateLedger(ctx, 0, report)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()

	r.MigratedFrom = ledger.Migration.RaisedFrom
	if e, ok := engine.(*embedded.Store); ok {
		err = e.Settle(func() error {
			r.Was, r.Now, err = ledger.Cluster.NextIncarnation(ctx)
			return err
		})
	}
	return err
}
