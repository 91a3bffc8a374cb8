package embedded

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logFile is a log. The engine gives the first fault of a write to the commits that
// wait for it, and writes no more. But it still ends the log before it begins another,
// and would panic at the fault then. Close of the store ends the last log, and may fail.
type logFile struct {
	watchedFile
	fs     engineFS
	broken atomic.Pointer[error] // the first fault
	// written is where the next record goes, and size where the file ends. One goroutine writes.
	written, size int64
}

// aheadShare sizes the zeros that are written ahead of a log: a 256th of a write buffer at a
// time, which is 256 KiB by default.
const aheadShare = 256

// newLog makes a log of a file that is new, or that the engine uses again.
func (fs engineFS) newLog(f vfs.File) (vfs.File, error) {
	log := &logFile{fs: fs}
	log.watchedFile = watchedFile{f, log.wrote}
	info, err := log.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	log.size = info.Size()
	return log, nil
}

// Write appends records. Where they make the file longer, it writes zeros behind them, which the
// next records replace: a sync of a file that has grown must also write its size and where its
// new blocks are, and takes twice as long. The engine saves that by using old logs again, but
// only after it has filled five. It reads zeros as it reads what is left in an old log.
func (f *logFile) Write(records []byte) (int, error) {
	n, err := f.watchedFile.Write(records)
	if f.written += int64(n); err != nil || f.written <= f.size {
		return n, err
	}
	zeros, err := f.WriteAt(make([]byte, f.fs.s.opt.MemTableBytes/aheadShare), f.written)
	f.size = f.written + int64(zeros)
	return n, f.wrote(err)
}

func (f *logFile) wrote(err error) error {
	if err != nil && f.broken.CompareAndSwap(nil, &err) {
		return f.fs.returns(err)
	}
	return f.end(err)
}

func (f *logFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return info, f.end(err)
}

func (f *logFile) Close() error { return f.end(f.File.Close()) }

// end returns the log's fault once the pipeline has ended, and stays at one before.
func (f *logFile) end(err error) error {
	if first := f.broken.Load(); first != nil {
		err = *first
	}
	if over(f.fs.s.ended) {
		return err
	}
	return f.fs.s.stay(err)
}

// oldLogs are the logs that an open has put into tables. The engine would remove them before it
// begins the next one, and an open that ended in between would leave a folder without any log,
// which reads as damage (needLog). So they stay until the open has succeeded.
type oldLogs struct {
	mu      sync.Mutex
	names   []string
	removed bool
}

// keep takes a log that the engine wants to remove, and reports whether the log has to stay for now.
func (l *oldLogs) keep(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.removed {
		l.names = append(l.names, name)
	}
	return !l.removed
}

// remove removes the logs that were kept. None is kept afterwards.
func (l *oldLogs) remove(fs vfs.FS) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range l.names {
		_ = fs.Remove(name) // a log that stays does no harm, and the next open removes it
	}
	l.names, l.removed = nil, true
}
