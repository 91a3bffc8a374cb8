package blobstore

import (
	"context"

	"github.com/coffer-ledger/coffer/node/internal/backup"
)

// recordsDir is hidden, so that a script that picks the last name of a listing does not take it for a snapshot.
const recordsDir = ".stores"

// Prepare creates the location if it is a directory that no store has used. If it fails, an empty listing proves
// nothing: the directory of a disk that is not mounted is missing or empty too, but a node may not write there.
func (s *Snapshots) Prepare() error { return s.place.makeDir(recordsDir) }

// Used reports whether a store has ever backed up here.
func (s *Snapshots) Used(ctx context.Context) (bool, error) {
	records, err := s.place.names(ctx, recordsDir, "")
	return len(records) > 0, err
}

// Location returns a reader of the stores that back up here, which tells their owner.
func (s *Snapshots) Location() *backup.Location {
	return &backup.Location{
		Prepare:   s.Prepare,
		Records:   subdirectory{place: s.place, path: recordsDir},
		Snapshots: s.completeByStore,
		Commits:   s.commitsAfter,
	}
}

func (s *Snapshots) completeByStore(ctx context.Context) (map[string][]backup.Snapshot, error) {
	uploads, err := s.List(ctx)

	byStore := map[string][]backup.Snapshot{}
	for _, u := range uploads {
		if u.Complete {
			byStore[u.store] = append(byStore[u.store], backup.Snapshot{Name: u.Name, Taken: u.Taken})
		}
	}
	return byStore, err
}
