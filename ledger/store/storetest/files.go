package storetest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"io/fs"
	"iter"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Files is an in-memory archive. The zero value is empty.
type Files struct {
	mu     sync.Mutex
	byName map[string]*file
}

// file is an archive file. Its fields are exported for the gob encoding from which its digest is computed.
type file struct {
	Head      archive.Header
	BlockRows []archive.Block
	OrderRows []archive.Order
	sealed    archive.Sealed
}

// List returns the sorted names of all files.
func (s *Files) List() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range s.byName {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Names implements archive.Files.
func (s *Files) Names(context.Context) ([]string, error) { return s.List(), nil }

// Lose simulates the loss of a file by removing it, and returns a function that restores it.
func (s *Files) Lose(name string) (restore func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.byName[name]
	delete(s.byName, name)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.byName[name] = f
	}
}

// Write stores a file.
func (s *Files) Write(ctx context.Context, name string, content archive.Source) (archive.Sealed, error) {
	f := &file{Head: *content.Header()}
	for b, err := range content.Blocks(ctx) {
		if err != nil {
			return archive.Sealed{}, err
		}
		f.BlockRows = append(f.BlockRows, archive.Block{Row: b.Row.Clone()})
	}
	for o, err := range content.Orders(ctx) {
		if err != nil {
			return archive.Sealed{}, err
		}
		f.OrderRows = append(f.OrderRows, *o.Clone())
	}
	var raw bytes.Buffer
	if err := gob.NewEncoder(&raw).Encode(f); err != nil {
		return archive.Sealed{}, err
	}
	f.sealed = archive.Sealed{Digest: sha256.Sum256(raw.Bytes()), Size: int64(raw.Len())}
	s.mu.Lock()
	defer s.mu.Unlock()
	if existing := s.byName[name]; existing != nil && existing.sealed != f.sealed {
		return archive.Sealed{}, fmt.Errorf("write %s: %w", name, fs.ErrExist)
	}
	if s.byName == nil {
		s.byName = map[string]*file{}
	}
	s.byName[name] = f
	return f.sealed, nil
}

func (s *Files) find(name string) (*file, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.byName[name]; f != nil {
		return f, nil
	}
	return nil, fmt.Errorf("open %s: %w", name, fs.ErrNotExist)
}

// Open opens a file.
func (s *Files) Open(_ context.Context, name string) (archive.File, error) {
	return s.find(name)
}

// Sum returns a file's digest and size.
func (s *Files) Sum(_ context.Context, name string) (archive.Sealed, error) {
	f, err := s.find(name)
	if err != nil {
		return archive.Sealed{}, err
	}
	return f.sealed, nil
}

// EditAttributes edits nothing: this archive keeps attributes inside its files, as those of format 3 do, and an erasure
// reports them as remaining.
func (s *Files) EditAttributes(_ context.Context, name string, _ func(*ledger.Reservation) bool) (edited int, err error) {
	_, err = s.find(name)
	return 0, err
}

func (f *file) Header() *archive.Header { return &f.Head }

func (f *file) Close() error { return nil }

// Blocks iterates over a bucket's blocks, starting with the one that contains the given entry.
func (f *file) Blocks(_ context.Context, bucket uint16, entry uint64) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		for i, b := range f.BlockRows {
			id, first := parseBlockKey(b.Key)
			reachesEntry := i == len(f.BlockRows)-1
			if !reachesEntry {
				next, nextFirst := parseBlockKey(f.BlockRows[i+1].Key)
				reachesEntry = next != id || nextFirst > entry
			}
			if id == bucket && (first >= entry || reachesEntry) && !yield(&b, nil) {
				return
			}
		}
	}
}

// BlocksUnder implements archive.File.
func (f *file) BlocksUnder(_ context.Context, prefix []byte) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		for _, b := range f.BlockRows {
			if bytes.HasPrefix(b.Key, prefix) && !yield(&b, nil) {
				return
			}
		}
	}
}

// Orders iterates over the orders whose keys have the given prefix.
func (f *file) Orders(_ context.Context, prefix []byte) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		for _, o := range f.OrderRows {
			if bytes.HasPrefix(o.Key, prefix) && !yield(&o, nil) {
				return
			}
		}
	}
}

// parseBlockKey returns the bucket and the first sequence number in a block's key.
func parseBlockKey(key []byte) (bucket uint16, first uint64) {
	var unprefixed schema.Keys
	r := unprefixed.Read(key, schema.TableBlock)
	return r.Bucket().Index, r.Uint()
}
