package folder

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Restore copies the snapshot to a new store in dir. The directory must be empty or absent. Restore verifies all
// files before writing any. The new store is marked as a copy; see [Folder.Settle].
//
// Until the last step, the directory contains SNAPSHOT instead of STORE, so an interrupted restore cannot be mistaken
// for a store.
//
// It calls prepare before that step. If prepare fails, dir is left empty.
func (s *Snapshot) Restore(ctx context.Context, dir string, progress func(done, total int64), prepare func() error) (err error) {
	names, err := s.fs.List(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if len(names) > 0 {
		return fmt.Errorf("restore to %s: %w: it contains %q; stop any node that uses it and move its contents away, or choose another directory", dir, ErrOccupied, names[0])
	}
	if err := s.Verify(ctx, progress); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(WriteFault(err), Empty(s.fs, dir))
		}
	}()
	data := s.fs.PathJoin(dir, dataName)
	if err := errors.Join(makeDir(s.fs, dir), makeDir(s.fs, data)); err != nil {
		return err
	}
	_ = restrict(s.fs, dir) // data is private anyway, and a node that opens the store warns
	for _, f := range s.files {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.restore(f.name, dir); err != nil {
			return err
		}
	}
	if err := prepare(); err != nil {
		return err
	}
	if err := markAsCopy(s.fs, dir, "restored from a snapshot"); err != nil {
		return err
	}
	if err := errors.Join(Sync(s.fs, data), Sync(s.fs, dir)); err != nil {
		return err
	}
	return errors.Join(s.fs.Rename(s.fs.PathJoin(dir, snapshotName), s.fs.PathJoin(dir, markerName)), Sync(s.fs, dir))
}

// restore copies one file. Tables are immutable, so they are hard-linked if possible.
func (s *Snapshot) restore(name, dir string) error {
	to := s.fs.PathJoin(dir, path.Dir(name), path.Base(name))
	if path.Ext(name) == ".sst" {
		return vfs.LinkOrCopy(s.fs, s.pathOf(name), to)
	}
	return vfs.Copy(s.fs, s.pathOf(name), to)
}

// Empty removes the contents of dir.
func Empty(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, n := range names {
		err = errors.Join(err, fs.RemoveAll(fs.PathJoin(dir, n)))
	}
	return err
}
