package embedded

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logFile wraps a WAL file. Pebble returns the first write error to the waiting commits and stops writing. However,
// it still closes the file on rotation and would panic on the error then. Only the final close, by Store.Close, may
// return an error.
type logFile struct {
	watchedFile
	fs       engineFS
	firstErr atomic.Pointer[error]
	// written is the offset of the next record, and size is the file size. Only one goroutine writes.
	written, size int64
}

// preallocDivisor is the ratio of memtable size to WAL preallocation step, which gives 256 KiB by default.
const preallocDivisor = 256

// newLog wraps a new or recycled WAL file.
func (fs engineFS) newLog(f vfs.File) (vfs.File, error) {
	log := &logFile{fs: fs}
	log.watchedFile = watchedFile{f, log.handleWriteErr}
	info, err := log.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	log.size = info.Size()
	return log, nil
}

// Write appends records. When the file grows, it preallocates space by writing zeros, because syncing a grown file
// also writes metadata and takes twice as long. Pebble avoids that cost by recycling WAL files, but only after
// filling five. It treats the zeros like stale data in a recycled file.
func (f *logFile) Write(records []byte) (int, error) {
	n, err := f.watchedFile.Write(records)
	if f.written += int64(n); err != nil || f.written <= f.size {
		return n, err
	}
	zeros, err := f.WriteAt(make([]byte, f.fs.s.opt.MemTableBytes/preallocDivisor), f.written)
	f.size = f.written + int64(zeros)
	return n, f.handleWriteErr(err)
}

func (f *logFile) handleWriteErr(err error) error {
	if err != nil && f.firstErr.CompareAndSwap(nil, &err) {
		return f.fs.handleErr(err)
	}
	return f.handleErr(err)
}

func (f *logFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return info, f.handleErr(err)
}

func (f *logFile) Close() error { return f.handleErr(f.File.Close()) }

// handleErr handles an error of the file. While the pipeline is running, it blocks forever on any error. Afterwards it
// returns the file's first error, or else err.
func (f *logFile) handleErr(err error) error {
	if first := f.firstErr.Load(); first != nil {
		err = *first
	}
	if chanClosed(f.fs.s.ended) {
		return err
	}
	return f.fs.s.blockOnErr(err)
}

// oldLogs defers the removal of replayed WAL files until Open succeeds. Pebble removes them before creating the next
// one, and a crash in between would leave no WAL file, which requireLog treats as damage.
type oldLogs struct {
	mu      sync.Mutex
	names   []string
	removed bool
}

// keep reports whether the removal of a WAL file must be deferred, and if so records the file.
func (l *oldLogs) keep(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.removed {
		l.names = append(l.names, name)
	}
	return !l.removed
}

// remove deletes the recorded files and stops deferring removals.
func (l *oldLogs) remove(fs vfs.FS) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range l.names {
		_ = fs.Remove(name) // a leftover file is harmless, and the next Open removes it
	}
	l.names, l.removed = nil, true
}
