// Package folder manages the directory of an embedded store. It recognizes store directories, allows one writing
// process at a time, and detects copies. The layout is:
//
//	STORE      "coffer store\nformat 1\n"; marks a fully created store
//	STORE.new  the same content, during creation
//	LOCK       locked by the process that has the store open
//	PLACE      its own file ID, for copy detection
//	SYNCED     the last version that package embedded has synced
//	data/      the engine's files
//
// A snapshot is a copy taken while the store was open. It has SNAPSHOT instead of STORE, and can only be read or
// restored to a new store.
//
// An upgrade and a restore leave an old copy behind, which has the file EXPIRY; see [OldCopy].
//
// This package imports Pebble's vfs package, so that tests can simulate disk faults and power loss. It imports package kv
// only for kv.ErrDamaged.
package folder

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// SyncedName is the name of the file SYNCED.
const SyncedName = "SYNCED"

// Errors returned by Open, for use with errors.Is.
var (
	ErrLocked      = errors.New("store is open in another process")
	ErrNotAStore   = errors.New("directory is not a store")
	ErrNoStore     = fmt.Errorf("%w: there is no store to read", ErrNotAStore)
	ErrReadOnly    = errors.New("store is read-only")
	ErrNewerFormat = errors.New("store was written by a newer version")
	ErrDataMissing = errors.New("the store's data is missing")
	ErrSnapshot    = fmt.Errorf("%w: it is a snapshot", ErrNotAStore)
)

// Folder is a store's directory, locked for this process until Close.
type Folder struct {
	fs    vfs.FS
	dir   string
	lock  io.Closer // nil if no process can write to the store
	fresh bool      // set if this Open is creating the store
}

// Open locks the store in dir, creating it if it does not exist and readOnly is false. It validates the directory
// before writing to it.
func Open(fs vfs.FS, dir string, readOnly bool) (*Folder, error) {
	f := &Folder{fs: fs, dir: dir}
	format, exists, _, err := readMarker(fs, dir)
	if err != nil {
		return nil, err
	}
	if format > formatVersion {
		return nil, fmt.Errorf("%w: format %d, this build supports up to %d", ErrNewerFormat, format, formatVersion)
	}
	if exists {
		if _, err := fs.Stat(f.Data()); errors.Is(err, os.ErrNotExist) {
			return nil, ErrDataMissing
		}
		if _, err := fs.Stat(fs.PathJoin(dir, snapshotName)); err == nil && !readOnly {
			return nil, ErrSnapshot
		}
	} else {
		if readOnly {
			return nil, ErrNoStore
		}
		if err := makeDir(fs, dir); err != nil {
			return nil, WriteFault(err)
		}
	}
	if f.lock, err = lock(fs, fs.PathJoin(dir, lockName), readOnly); err != nil {
		return nil, err
	}
	if !exists {
		if err := f.create(); err != nil {
			return nil, errors.Join(WriteFault(err), f.Close())
		}
	}
	return f, nil
}

// Data returns the path of the engine's directory.
func (f *Folder) Data() string { return f.fs.PathJoin(f.dir, dataName) }

// Fresh reports whether the store is new. If so, the caller must create the engine's directory and then call Finish.
func (f *Folder) Fresh() bool { return f.fresh }

// Finish completes the creation of a new store. The engine's data must already be durable.
func (f *Folder) Finish() error {
	if !f.fresh {
		return nil
	}
	return finishMarker(f.fs, f.dir)
}

// Close releases the store's lock.
func (f *Folder) Close() error {
	if f.lock == nil {
		return nil
	}
	return f.lock.Close()
}

// create starts creating a store. It checks the marker again under the lock, because another process may have created
// a store in the meantime.
func (f *Folder) create() error {
	_, exists, dataCreated, err := readMarker(f.fs, f.dir)
	if err != nil || exists {
		return err
	}
	f.fresh = true
	if !dataCreated {
		return beginMarker(f.fs, f.dir)
	}
	// A power loss during creation can leave data that the engine cannot open. Nothing was acknowledged yet, so start
	// over.
	if err := f.fs.RemoveAll(f.Data()); err != nil {
		return err
	}
	return Sync(f.fs, f.dir)
}

// makeDir creates a private dir and any missing parents, and syncs the parent of each new directory.
func makeDir(fs vfs.FS, dir string) error {
	var parents []string
	for path := dir; ; {
		if _, err := fs.Stat(path); err == nil {
			break
		}
		parent := fs.PathDir(path)
		if parent == path {
			break
		}
		parents = append(parents, parent)
		path = parent
	}
	if len(parents) > 1 {
		if err := fs.MkdirAll(fs.PathDir(filepath.Clean(dir)), parentMode); err != nil {
			return err
		}
	}
	if err := fs.MkdirAll(dir, PrivateMode); err != nil {
		return err
	}
	for _, d := range parents {
		if err := Sync(fs, d); err != nil {
			return err
		}
	}
	return nil
}

// writeFile writes and syncs a file. The caller must Sync the directory to make its name durable.
func writeFile(fs vfs.FS, name, text string) error {
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, text)
	return errors.Join(err, f.Sync(), f.Close())
}

// readFile reads at most limit bytes of a file.
func readFile(fs vfs.FS, name string, limit int64) (string, error) {
	f, err := fs.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close() //nolint:errcheck // opened for reading
	b, err := io.ReadAll(io.LimitReader(f, limit))
	return string(b), err
}

// Sync makes the entries of dir durable.
func Sync(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// WriteFault wraps permission and read-only file system errors with ErrReadOnly.
func WriteFault(err error) error {
	if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w: %w", ErrReadOnly, err)
	}
	return err
}
