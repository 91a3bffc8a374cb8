package blobstore

import (
	"bytes"
	"context"
	"path"

	"github.com/coffer-ledger/coffer/node/internal/backup"
)

// Commits returns the commits that a store has uploaded between its snapshots.
func (s *Snapshots) Commits(store string) backup.Commits { return s.commitsAfter(store, "") }

func (s *Snapshots) commitsAfter(store, after string) backup.Commits {
	return backup.Commits{Directory: subdirectory{s.place, path.Join("commits", store), after}}
}

// subdirectory implements backup.Directory.
type subdirectory struct {
	place objects
	path  string
	after string // List may omit the names up to this one
}

func (d subdirectory) Put(ctx context.Context, name string, content []byte) error {
	return d.place.upload(ctx, path.Join(d.path, name), bytes.NewReader(content), int64(len(content)))
}

func (d subdirectory) Get(ctx context.Context, name string) ([]byte, error) {
	var content bytes.Buffer
	err := d.place.download(ctx, path.Join(d.path, name), &content)
	return content.Bytes(), err
}

func (d subdirectory) List(ctx context.Context) ([]string, error) {
	return d.place.names(ctx, d.path, d.after)
}

func (d subdirectory) Delete(ctx context.Context, name string) error {
	return d.place.discard(ctx, path.Join(d.path, name))
}

func (d subdirectory) String() string { return d.path }
