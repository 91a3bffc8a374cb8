package embedded

import (
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// RecordOldCopy makes a snapshot of the store a [folder.OldCopy].
func (s *Store) RecordOldCopy(snapshot string) error {
	if s.isSimulated() {
		return nil
	}
	return folder.RecordOldCopy(s.opt.Dir, snapshot)
}

// OldCopies describes each [folder.OldCopy] of the store. snapshots is the directory of its snapshots, or empty for the default.
func (s *Store) OldCopies(snapshots string) (descriptions []string, err error) {
	copies, err := s.findOldCopies(snapshots)
	for _, c := range copies {
		descriptions = append(descriptions, c.String())
	}
	return descriptions, err
}

// AgeOldCopies notes that the store has served for a further time, and returns the paths of the copies that it has deleted
// therefore. Calls must not overlap.
func (s *Store) AgeOldCopies(snapshots string, served time.Duration) (deleted []string, err error) {
	copies, err := s.findOldCopies(snapshots)
	for _, c := range copies {
		isDeleted, problem := c.Age(served)
		if problem != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", c.Path, problem))
		}
		if isDeleted {
			deleted = append(deleted, c.Path)
		}
	}
	return deleted, err
}

func (s *Store) findOldCopies(snapshots string) ([]folder.OldCopy, error) {
	if s.isSimulated() {
		return nil, nil
	}
	return folder.OldCopies(s.opt.Dir, snapshots)
}

// isSimulated reports whether the store's paths are not those of the machine.
func (s *Store) isSimulated() bool { return vfs.Root(s.opt.FS) != vfs.Default }
