// Package spool lets an export read each archive file once.
//
// Files divide the ledger by time, but an export goes from wallet to wallet, or from a benefit to the rest of its order, and
// so returns to each file thousands of times. Keeping all files open would take too much memory, and each search in one
// decompresses whole pages. So the first read of a file's blocks, or of its orders, copies them all into a temporary file
// that is cheap to search.
//
// Once the spool is full or cannot be written, further files are searched in the archive, with the same result.
package spool

import (
	"context"
	"iter"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Files is an archive that keeps a copy of what is read from it. It is not safe for concurrent use.
type Files struct {
	archive.Files
	copies map[string]*file
	space  space
}

// New returns a spool in front of an archive. The caller must clear it in the end.
func New(origin archive.Files) *Files { return &Files{Files: origin, copies: map[string]*file{}} }

// Clear discards the copies. No file may be open.
func (s *Files) Clear() {
	s.space.release()
	clear(s.copies)
}

// Full reports whether the spool takes no further copy.
func (s *Files) Full() bool { return s.space.failed || s.space.size >= maxBytes }

// Open implements archive.Files.
func (s *Files) Open(ctx context.Context, name string) (archive.File, error) {
	if f := s.copies[name]; f != nil {
		return f, nil
	}

	origin, err := s.Files.Open(ctx, name)
	if err != nil || s.Full() {
		return origin, err
	}

	s.copies[name] = &file{spool: s, name: name, header: origin.Header(), origin: origin}
	return s.copies[name], nil
}

// file is the copy of an archive file. It outlives Close.
type file struct {
	spool  *Files
	name   string
	header *archive.Header
	// origin is nil while the archive file is closed.
	origin archive.File
	// Each table is nil until it is first read.
	blocks, orders *table
}

func (f *file) Header() *archive.Header { return f.header }

func (f *file) Close() error {
	if f.origin == nil {
		return nil
	}

	defer func() { f.origin = nil }()
	return f.origin.Close()
}

func (f *file) Blocks(ctx context.Context, bucket uint16, entry uint64) iter.Seq2[*archive.Block, error] {
	return schema.BlocksByKey(ctx, f, ledger.BucketID{Budget: f.header.Budget, Index: bucket}, entry)
}

func (f *file) BlocksUnder(ctx context.Context, prefix []byte) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		var err error
		if f.blocks == nil {
			f.blocks, err = f.load(ctx, copyBlocks)
		}
		if err == nil {
			err = f.blocks.scan(ctx, prefix, func(r record) bool { return yield(&archive.Block{Row: r.Row}, nil) })
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

func (f *file) Orders(ctx context.Context, prefix []byte) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		var err error
		if f.orders == nil {
			f.orders, err = f.load(ctx, copyOrders)
		}
		if err == nil {
			err = f.orders.scan(ctx, prefix, func(r record) bool { return yield(&r, nil) })
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

// load fills a new table from the archive file.
func (f *file) load(ctx context.Context, fill func(context.Context, archive.File, *table) error) (*table, error) {
	if f.origin == nil {
		origin, err := f.spool.Files.Open(ctx, f.name)
		if err != nil {
			return nil, err
		}
		f.origin = origin
	}
	defer f.Close() //nolint:errcheck // it was only read

	t := &table{space: &f.spool.space}
	if err := fill(ctx, f.origin, t); err != nil {
		return nil, err
	}

	t.seal()
	return t, nil
}

func copyBlocks(ctx context.Context, from archive.File, to *table) error {
	for b, err := range AllBlocks(ctx, from) {
		if err != nil {
			return err
		}
		to.add(&record{Row: b.Row})
	}
	return nil
}

func copyOrders(ctx context.Context, from archive.File, to *table) error {
	for o, err := range from.Orders(ctx, nil) {
		if err != nil {
			return err
		}
		to.add(o)
	}
	return nil
}

// AllBlocks iterates over all blocks of a file, in key order.
func AllBlocks(ctx context.Context, file archive.File) iter.Seq2[*archive.Block, error] {
	if file.Header().Shared != nil {
		return file.BlocksUnder(ctx, nil)
	}
	return func(yield func(*archive.Block, error) bool) {
		for _, c := range file.Header().Cuts {
			for b, err := range file.Blocks(ctx, c.Bucket, c.From) {
				if !yield(b, err) || err != nil {
					return
				}
			}
		}
	}
}
