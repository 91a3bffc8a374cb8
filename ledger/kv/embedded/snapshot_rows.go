package embedded

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// copiedTableBytes is the size of the rows, before compression, at which a table of a copy ends.
const copiedTableBytes = 64 << 20

// hasErased reports whether there is a row in [Options.ErasureTraces].
func (s *Store) hasErased(ctx context.Context) (erased bool, err error) {
	for _, trace := range s.opt.ErasureTraces {
		_, err = kv.Transact(ctx, s, kv.Options{}, func(tx kv.Tx, _ kv.Attempt) error {
			rows, _, err := tx.Range(trace, kv.RangeOptions{Limit: 1}).Wait()
			erased = len(rows) > 0
			return err
		})
		if erased || err != nil {
			break
		}
	}
	return erased, err
}

// copyRows creates a Pebble database that has the current rows and no trace of others, not even in its manifest.
func (s *Store) copyRows(ctx context.Context, to string) error {
	if err := s.opt.FS.MkdirAll(to, 0o700); err != nil {
		return err
	}

	rows, err := s.db.NewIter(nil)
	if err != nil {
		return err
	}

	var tables []string
	for rows.First(); rows.Valid() && err == nil; {
		path := s.opt.FS.PathJoin(to, fmt.Sprintf("new-%d.sst", len(tables)))
		tables = append(tables, path)
		err = errors.Join(ctx.Err(), s.checkSpace(to))
		if err == nil {
			err = s.writeTable(path, rows)
		}
	}
	if err := errors.Join(err, rows.Close()); err != nil {
		return err
	}
	return s.adoptTables(ctx, to, tables)
}

// checkSpace leaves room for the store's next flushes, because a full disk would stop it.
func (s *Store) checkSpace(dir string) error {
	needed := copiedTableBytes + 4*s.opt.MemTableBytes
	usage, err := s.opt.FS.GetDiskUsage(dir)
	if err == nil && usage.AvailBytes < needed { // not every file system can tell
		return fmt.Errorf("%s has less than %d MiB free: %w", dir, needed>>20, syscall.ENOSPC)
	}
	return nil
}

// writeTable writes the next rows to a durable table.
func (s *Store) writeTable(path string, rows *pebble.Iterator) error {
	file, err := s.opt.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}

	// Syncing in small steps keeps the store's own syncs from waiting for a whole table.
	file = vfs.NewSyncingFile(file, vfs.SyncingFileOptions{BytesPerSync: 512 << 10})
	table := sstable.NewWriter(objstorageprovider.NewFileWritable(file), sstable.WriterOptions{
		TableFormat: s.db.TableFormat(), FilterPolicy: bloom.FilterPolicy(10),
	})

	for size := 0; rows.Valid() && size < copiedTableBytes; rows.Next() {
		value, err := rows.ValueAndErr()
		if err == nil {
			err = table.Set(rows.Key(), value)
		}
		if err != nil {
			return errors.Join(err, table.Close())
		}
		size += len(rows.Key()) + len(value)
	}
	return table.Close()
}

// adoptTables makes a database of the tables in dir. Pebble ends the process if it cannot write a manifest or a log, so
// it writes those to memory, from where they are copied.
func (s *Store) adoptTables(ctx context.Context, dir string, tables []string) error {
	memory := vfs.NewMem()
	db, err := pebble.Open("", &pebble.Options{
		FS: tablesOnDisk{memory, s.opt.FS, dir}, FormatMajorVersion: s.db.FormatMajorVersion(), Logger: engineLog{s},
		DisableAutomaticCompactions: true, DisableTableStats: true,
	})
	if err != nil {
		return err
	}
	if err := errors.Join(db.Ingest(ctx, tables), db.Close()); err != nil {
		return err
	}

	names, err := memory.List("")
	for _, name := range names {
		if err == nil && name != "LOCK" {
			err = vfs.CopyAcrossFS(memory, name, s.opt.FS, s.opt.FS.PathJoin(dir, name))
		}
	}
	return err
}

// tablesOnDisk is a file system whose tables are in a directory of another. It supports only their ingestion.
type tablesOnDisk struct {
	vfs.FS
	disk vfs.FS
	dir  string
}

func (t tablesOnDisk) locate(name string) (vfs.FS, string) {
	if strings.HasSuffix(name, ".sst") {
		return t.disk, t.disk.PathJoin(t.dir, t.disk.PathBase(name))
	}
	return t.FS, name
}

// Open implements vfs.FS.
func (t tablesOnDisk) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	fs, path := t.locate(name)
	return fs.Open(path, options...)
}

// Create implements vfs.FS. Pebble copies a table that it cannot link.
func (t tablesOnDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	fs, path := t.locate(name)
	return fs.Create(path, category)
}

// Link renames the table, because Pebble would delete the old name next.
func (t tablesOnDisk) Link(from, to string) error {
	_, path := t.locate(to)
	return t.disk.Rename(from, path)
}
