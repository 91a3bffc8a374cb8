package embedded

import (
	"io"
	"os"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// engineFS wraps the file system that Pebble uses while a store is open for writing.
//
// Pebble handles most disk faults by returning them, calling onBackgroundError or calling Fatalf. Two kinds would
// cause an unrecoverable panic instead:
//
//   - a fault during WAL rotation, or while syncing the directory
//   - any fault during Open after Pebble has started writing tables, because
//     it would close its files while a compaction is still running
//
// engineFS never returns those faults. It marks the store as failed, then ends the calling goroutine or blocks it
// forever, holding none of the locks that reads need.
type engineFS struct {
	vfs.FS
	s *Store
}

// inDataDir reports whether a file is in Pebble's directory. Other files belong to snapshots, and their faults are
// returned without failing the store.
func (fs engineFS) inDataDir(name string) bool {
	data := fs.s.folder.Data()
	return name == data || fs.PathDir(name) == data
}

// openStage tracks the progress of Open.
type openStage = int32

const (
	stageReading    openStage = iota // Pebble is reading existing files
	stageCompacting                  // Pebble has started writing tables and may be compacting
	stageOpen                        // Pebble is open
)

// Unwrap implements vfs.FS.
func (fs engineFS) Unwrap() vfs.FS { return fs.FS }

// Lock acquires Pebble's own lock, which an abandoned store holds until its process exits.
func (fs engineFS) Lock(name string) (io.Closer, error) {
	l, err := fs.FS.Lock(name)
	return l, folder.LockFault(err)
}

// GetDiskUsage replaces any error with vfs.ErrUnsupported. Pebble tolerates that error, because it uses the disk usage
// only to pace compactions.
func (fs engineFS) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	u, err := fs.FS.GetDiskUsage(path)
	if err != nil {
		return u, vfs.ErrUnsupported
	}
	return u, nil
}

// MkdirAll creates the data directory of a store or a snapshot. Pebble would open it to all users.
func (fs engineFS) MkdirAll(dir string, _ os.FileMode) error {
	return fs.FS.MkdirAll(dir, folder.PrivateMode)
}

func (fs engineFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, c)
	return fs.wrapFile(name, f, err)
}

func (fs engineFS) ReuseForWrite(oldname, newname string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.ReuseForWrite(oldname, newname, c)
	return fs.wrapFile(newname, f, err)
}

func (fs engineFS) OpenDir(name string) (vfs.File, error) {
	f, err := fs.FS.OpenDir(name)
	if !fs.inDataDir(name) {
		return f, err
	}
	if err != nil {
		return nil, fs.handleErr(err)
	}
	return watchedFile{f, fs.s.handleDirErr}, nil
}

func (fs engineFS) List(dir string) ([]string, error) {
	names, err := fs.FS.List(dir)
	return names, fs.handleErr(err)
}

func (fs engineFS) Remove(name string) error {
	if isLogFile(name) && fs.s.oldLogs.keep(name) {
		return nil
	}
	return fs.handleErr(fs.FS.Remove(name))
}

func (fs engineFS) Rename(oldname, newname string) error {
	return fs.handleErr(fs.FS.Rename(oldname, newname))
}

// handleErr normally returns err. If err is not nil and Open is in stageCompacting, it blocks forever instead.
func (fs engineFS) handleErr(err error) error {
	if fs.s.stage.Load() == stageCompacting {
		return fs.s.blockOnErr(err)
	}
	return err
}

// wrapFile adds fault handling to the result of creating a file.
func (fs engineFS) wrapFile(name string, f vfs.File, err error) (vfs.File, error) {
	isLog := isLogFile(name)
	switch {
	case !fs.inDataDir(name):
		return f, err
	case err != nil && isLog:
		return nil, fs.s.blockOnErr(err)
	case err != nil:
		return nil, fs.handleErr(err)
	case isLog:
		return fs.newLog(f)
	}
	return watchedFile{f, fs.handleErr}, nil
}

// watchedFile passes each error of a file through a handler.
type watchedFile struct {
	vfs.File
	onErr func(error) error
}

func (f watchedFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.onErr(err)
}

func (f watchedFile) Sync() error { return f.onErr(f.File.Sync()) }

func (f watchedFile) SyncData() error { return f.onErr(f.File.SyncData()) }

func (f watchedFile) SyncTo(length int64) (bool, error) {
	full, err := f.File.SyncTo(length)
	return full, f.onErr(err)
}

func (f watchedFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return info, f.onErr(err)
}

func (f watchedFile) Close() error { return f.onErr(f.File.Close()) }

// blockOnErr returns nil if its argument is nil. Otherwise it abandons Pebble, which could not recover from the
// error, and blocks forever.
func (s *Store) blockOnErr(err error) error {
	if err != nil {
		s.abandon(err)
		select {}
	}
	return nil
}

// handleDirErr is like blockOnErr, for errors of the data directory. On a Pebble goroutine, it exits the goroutine
// instead of blocking it. Pebble syncs directories while holding its manifest lock, so a blocked goroutine would keep
// that lock, and closing a snapshot would then hang.
func (s *Store) handleDirErr(err error) error {
	if err != nil && onEngineGoroutine() {
		s.stop(err)
	}
	return s.blockOnErr(err)
}

// readOnlyFS rejects all modifications, so a read-only Open cannot change any file. It skips Pebble's lock, because
// the store's own lock is sufficient.
type readOnlyFS struct{ vfs.FS }

type noLock struct{}

func (noLock) Close() error { return nil }

func readOnlyError(op, name string) error {
	return &os.PathError{Op: op, Path: name, Err: syscall.EROFS}
}

func (readOnlyFS) Lock(string) (io.Closer, error) { return noLock{}, nil }
func (readOnlyFS) Remove(name string) error       { return readOnlyError("remove", name) }
func (readOnlyFS) RemoveAll(name string) error    { return readOnlyError("remove", name) }
func (readOnlyFS) Rename(name, _ string) error    { return readOnlyError("rename", name) }
func (readOnlyFS) Link(name, _ string) error      { return readOnlyError("link", name) }
func (readOnlyFS) MkdirAll(name string, _ os.FileMode) error {
	return readOnlyError("mkdir", name)
}

func (readOnlyFS) Create(name string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	return nil, readOnlyError("create", name)
}

func (readOnlyFS) OpenReadWrite(name string, _ vfs.DiskWriteCategory, _ ...vfs.OpenOption) (vfs.File, error) {
	return nil, readOnlyError("open", name)
}

func (readOnlyFS) ReuseForWrite(name, _ string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	return nil, readOnlyError("open", name)
}

// isLogFile reports whether name is a write-ahead log (WAL) file.
func isLogFile(name string) bool { return strings.HasSuffix(name, ".log") }
