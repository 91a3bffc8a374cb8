package embedded

import (
	"io"
	"os"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// engineFS is the file system as the engine sees it while a store is open for writing.
//
// The engine takes most faults of a disk well: it returns them, tells onBackgroundError,
// or calls Fatalf. Two kinds would make it panic where nothing can recover, and so end
// the process. engineFS does not answer those: the store fails, and the goroutine that
// met the fault ends, or waits for good with none of the engine's locks that a read needs.
//
//   - A fault where one log ends and the next begins, or of the folder that names them.
//   - In an open, any fault after the engine has begun to write tables: it would close
//     its files and return the error while it is still merging them.
type engineFS struct {
	vfs.FS
	s *Store
}

// own says whether a file belongs to the engine's folder. What it writes elsewhere is a
// snapshot: a fault there is no fault of the store, and is returned.
func (fs engineFS) own(name string) bool {
	data := fs.s.folder.Data()
	return name == data || fs.PathDir(name) == data
}

// openStage is how far an open has come.
type openStage = int32

const (
	stageReading openStage = iota // the engine reads what there is
	stageMerging                  // it has begun to write tables, and may merge them
	stageOpen                     // it is open
)

// Unwrap implements vfs.FS.
func (fs engineFS) Unwrap() vfs.FS { return fs.FS }

// Lock takes the engine's own lock, which a store that was left behind holds until
// its process ends.
func (fs engineFS) Lock(name string) (io.Closer, error) {
	l, err := fs.FS.Lock(name)
	return l, folder.LockFault(err)
}

// GetDiskUsage reports a fault as "not supported", which the engine does not mind: it
// asks only to pace its merges.
func (fs engineFS) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	u, err := fs.FS.GetDiskUsage(path)
	if err != nil {
		return u, vfs.ErrUnsupported
	}
	return u, nil
}

func (fs engineFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, c)
	return fs.watch(name, f, err)
}

func (fs engineFS) ReuseForWrite(oldname, newname string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.ReuseForWrite(oldname, newname, c)
	return fs.watch(newname, f, err)
}

func (fs engineFS) OpenDir(name string) (vfs.File, error) {
	f, err := fs.FS.OpenDir(name)
	if !fs.own(name) {
		return f, err
	}
	if err != nil {
		return nil, fs.returns(err)
	}
	return watchedFile{f, fs.s.folderFault}, nil
}

func (fs engineFS) List(dir string) ([]string, error) {
	names, err := fs.FS.List(dir)
	return names, fs.returns(err)
}

func (fs engineFS) Remove(name string) error {
	if strings.HasSuffix(name, ".log") && fs.s.oldLogs.keep(name) {
		return nil
	}
	return fs.returns(fs.FS.Remove(name))
}

func (fs engineFS) Rename(oldname, newname string) error {
	return fs.returns(fs.FS.Rename(oldname, newname))
}

// returns is err, and does not return while an open may be merging tables.
func (fs engineFS) returns(err error) error {
	if fs.s.stage.Load() == stageMerging {
		return fs.s.stay(err)
	}
	return err
}

// watch is the new file f, with what its faults need beyond being returned.
func (fs engineFS) watch(name string, f vfs.File, err error) (vfs.File, error) {
	isLog := strings.HasSuffix(name, ".log")
	switch {
	case !fs.own(name):
		return f, err
	case err != nil && isLog:
		return nil, fs.s.stay(err)
	case err != nil:
		return nil, fs.returns(err)
	case isLog:
		return fs.newLog(f)
	}
	return watchedFile{f, fs.returns}, nil
}

// watchedFile gives the faults of a file to a function, and returns what that returns.
type watchedFile struct {
	vfs.File
	fault func(error) error
}

func (f watchedFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.fault(err)
}

func (f watchedFile) Sync() error { return f.fault(f.File.Sync()) }

func (f watchedFile) SyncData() error { return f.fault(f.File.SyncData()) }

func (f watchedFile) SyncTo(length int64) (bool, error) {
	full, err := f.File.SyncTo(length)
	return full, f.fault(err)
}

func (f watchedFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return info, f.fault(err)
}

func (f watchedFile) Close() error { return f.fault(f.File.Close()) }

// stay stops the store at a fault from which the engine could not go on, and never
// returns then.
func (s *Store) stay(fault error) error {
	if fault != nil {
		s.abandon(fault)
		select {}
	}
	return nil
}

// folderFault stops the store at a fault of a folder. Where the engine's own work met
// it, that work ends and gives its locks back: the engine syncs a folder while it holds
// the lock of its manifest, which whoever ends a snapshot waits for.
func (s *Store) folderFault(fault error) error {
	if fault != nil && onEngineGoroutine() {
		s.stop(fault)
	}
	return s.stay(fault)
}

// readOnlyFS refuses everything that would change the file system, so that
// opening for reading cannot. The engine's lock is not taken: the store's own
// stands for it.
type readOnlyFS struct{ vfs.FS }

type noLock struct{}

func (noLock) Close() error { return nil }

func refuse(op, name string) error { return &os.PathError{Op: op, Path: name, Err: syscall.EROFS} }

func (readOnlyFS) Lock(string) (io.Closer, error) { return noLock{}, nil }
func (readOnlyFS) Remove(name string) error       { return refuse("remove", name) }
func (readOnlyFS) RemoveAll(name string) error    { return refuse("remove", name) }
func (readOnlyFS) Rename(name, _ string) error    { return refuse("rename", name) }
func (readOnlyFS) Link(name, _ string) error      { return refuse("link", name) }
func (readOnlyFS) MkdirAll(name string, _ os.FileMode) error {
	return refuse("mkdir", name)
}

func (readOnlyFS) Create(name string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	return nil, refuse("create", name)
}

func (readOnlyFS) OpenReadWrite(name string, _ vfs.DiskWriteCategory, _ ...vfs.OpenOption) (vfs.File, error) {
	return nil, refuse("open", name)
}

func (readOnlyFS) ReuseForWrite(name, _ string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	return nil, refuse("open", name)
}
