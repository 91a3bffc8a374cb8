package embedded

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logFile wraps a WAL file to handle its errors. After a write error, Pebble fails the waiting commits and stops
// writing. When it later rotates the WAL, however, it closes the file and panics if that returns an error. So logFile
// returns an error from Close only for the final close, during Store.Close.
type logFile struct {
	watchedFile
	fs       engineFS
	firstErr atomic.Pointer[error]
	// written is the offset of the next record, and size is the file size. Only one goroutine writes.
	written, size int64
	zeros         []byte // written to preallocate space
}

// preallocDivisor is the memtable size divided by the number of bytes that a WAL file preallocates at a time. With the
// default memtable, a file grows in steps of 256 KiB.
const preallocDivisor = 256

// newLog wraps a new or recycled WAL file.
func (fs engineFS) newLog(f vfs.File) (vfs.File, error) {
	log := &logFile{fs: fs, zeros: make([]byte, fs.s.opt.MemTableBytes/preallocDivisor)}
	log.watchedFile = watchedFile{f, log.handleWriteErr}
	info, err := log.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	log.size = info.Size()
	return log, nil
}

// Write appends records. When they extend the file, Write also preallocates space after them by writing zeros, because
// a sync takes twice as long if the file size has changed. Pebble avoids that cost by recycling WAL files, but only
// after it has filled five of them. When reading the WAL, Pebble ignores the zeros as it ignores stale data in a
// recycled file.
func (f *logFile) Write(records []byte) (int, error) {
	n, err := f.watchedFile.Write(records)
	if f.written += int64(n); err != nil || f.written <= f.size {
		return n, err
	}
	zeros, err := f.WriteAt(f.zeros, f.written)
	f.size = f.written + int64(zeros)
	return n, f.handleWriteErr(err)
}

// handleWriteErr records the file's first write error and passes it on to Pebble. Later errors go to handleErr.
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

// handleErr replaces err with the file's first write error, if there was one. If the result is not nil, handleErr
// blocks forever while the commit pipeline is running, and returns the error once the pipeline has stopped.
func (f *logFile) handleErr(err error) error {
	if first := f.firstErr.Load(); first != nil {
		err = *first
	}
	if chanClosed(f.fs.s.ended) {
		return err
	}
	return f.fs.s.blockOnErr(err)
}

// oldLogs defers the removal of replayed WAL files until Open succeeds. Pebble removes the old files before it creates
// a new one. A crash in between would leave no WAL file at all, and requireLog would then reject the store.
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
