package embedded

import (
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Verify checks every checksum in every table of a read-only store, including those of indexes and obsolete rows. The
// WAL was already checked by Open. Tables are read sequentially, bypassing the cache. If progress is not nil, it is
// called after each table with the number of bytes read so far and the total.
//
// Verify returns [kv.ErrDamaged] for the first damaged file. It checks ctx between tables.
func (s *Store) Verify(ctx context.Context, progress func(done, total int64)) error {
	if !s.opt.ReadOnly {
		return errors.New("verify: the store is open for writing, and its tables change")
	}
	tables, total, err := s.tables()
	if err != nil {
		return err
	}
	var done int64
	for _, t := range tables {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("verify: %w", err)
		}
		if err := s.verifyTable(t.path); err != nil {
			return err
		}
		done += t.size
		if progress != nil {
			progress(done, total)
		}
	}
	return nil
}

// table is an SSTable file.
type table struct {
	path string
	size int64
}

// tables returns the store's table files and their total size. A file that backs several virtual tables is listed
// once.
func (s *Store) tables() (tables []table, total int64, err error) {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		return nil, 0, &kv.Error{Code: kv.CodeClosed, Op: "verify"}
	}
	levels, err := s.db.SSTables()
	if err != nil {
		return nil, 0, fmt.Errorf("list tables: %w", err)
	}
	fs, seen := s.opt.FS, map[string]bool{}
	for _, level := range levels {
		for i := range level {
			path := fs.PathJoin(s.folder.Data(), level[i].BackingSSTNum.String()+".sst")
			if seen[path] {
				continue
			}
			seen[path] = true
			st, err := fs.Stat(path)
			if err != nil {
				return nil, 0, corruption(path, err)
			}
			tables = append(tables, table{path, st.Size()})
			total += st.Size()
		}
	}
	return tables, total, nil
}

// verifyTable reads one table.
func (s *Store) verifyTable(path string) (err error) {
	f, err := s.opt.FS.Open(path)
	if err != nil {
		return fmt.Errorf("verify: %w", err)
	}
	file, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(fmt.Errorf("verify %s: %w", path, err), f.Close())
	}
	r, err := sstable.NewReader(context.Background(), file, tableOptions())
	if err != nil {
		return errors.Join(tableError(path, err), file.Close())
	}
	err = r.ValidateBlockChecksums()
	if err != nil {
		err = tableError(path, err)
	}
	return errors.Join(err, r.Close())
}

// tableOptions returns Pebble's default options for reading a table.
func tableOptions() sstable.ReaderOptions {
	var po pebble.Options
	po.EnsureDefaults()
	return po.MakeReaderOptions()
}

// tableError distinguishes corruption from an I/O error.
func tableError(path string, err error) error {
	if isCorruption(err) {
		return corruption(path, err)
	}
	return fmt.Errorf("verify %s: %w", path, err)
}
