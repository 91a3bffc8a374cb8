package embedded

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// engineLog is Pebble's logger. It drops non-fatal messages, because Pebble also returns important problems as
// errors. A fatal message stops the store but not the process.
type engineLog struct{ s *Store }

func (engineLog) Infof(string, ...any)  {}
func (engineLog) Errorf(string, ...any) {}

// Fatalf stops the store. It must not return, or Pebble would continue and might delete files that its broken
// manifest still needs.
//
// Fatalf must not be called while a compaction is reading a file, because exiting the goroutine there makes Pebble's
// cleanup panic. Pebble would make such a call only for a damaged file, and the onCorruption handler prevents it.
func (l engineLog) Fatalf(format string, args ...any) {
	e := fatalError{text: fmt.Sprintf(format, args...)}
	for _, a := range args {
		if cause, ok := a.(error); ok {
			e.cause = cause
		}
	}
	l.s.stop(e)
}

// fatalError is a fatal Pebble message together with its cause.
type fatalError struct {
	text  string
	cause error
}

// Error returns Pebble's message.
func (e fatalError) Error() string { return e.text }

// Unwrap returns the cause, if any.
func (e fatalError) Unwrap() error { return e.cause }

// stop abandons Pebble from inside one of its calls and never returns.
//
// On a caller's goroutine, stop panics, and guard converts the panic to an error for the caller.
//
// On a Pebble goroutine, a panic would crash the process, so stop exits the goroutine. Exiting is better than blocking
// because it runs deferred unlocks: Pebble reports a broken manifest while holding its main mutex, and reads need that
// mutex.
func (s *Store) stop(err error) {
	s.abandon(err)
	if onEngineGoroutine() {
		runtime.Goexit()
	}
	panic(err)
}

// enginePath is the prefix of Pebble's function names.
var enginePath = reflect.TypeFor[pebble.DB]().PkgPath()

// onEngineGoroutine reports whether Pebble started the current goroutine, judging by the outermost function on the
// stack. There is no other way to tell Pebble's background work from a caller.
func onEngineGoroutine() bool {
	pcs := make([]uintptr, 512)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs)])
	outermost := ""
	for more := true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); !strings.HasPrefix(f.Function, "runtime.") {
			outermost = f.Function
		}
	}
	return strings.HasPrefix(outermost, enginePath)
}

// onCompactionDone reports the end of a flush or compaction and records its error. Pebble then passes the same error to
// onBackgroundError without naming the operation, and onBackgroundError uses the recorded error to recognize it.
func (s *Store) onCompactionDone(err error) {
	s.opt.OnBackgroundWork(false)
	if err != nil {
		s.compactionErr.Store(&err)
	}
}

// onBackgroundError handles errors from flushes, compactions and table statistics.
//
// A failed flush or compaction stops the store, because Pebble would retry it in a tight loop while commits and Close
// wait. A compaction that finds corruption needs no such handling, because Pebble postpones it and can still be closed.
//
// Pebble also retries a failed collection of table statistics immediately. Nothing waits for the statistics, so it is
// enough to slow those retries down with a pause.
func (s *Store) onBackgroundError(err error) {
	compactionErr := s.compactionErr.Load()
	switch {
	case pebble.IsCorruptionError(err): // already handled by onCorruption
	case compactionErr != nil && errors.Is(err, *compactionErr):
		s.stop(s.checkCorruption(err))
	default:
		s.pause()
	}
}

// onStall is called when a commit starts waiting for a flush or compaction. If the store has already failed, the wait
// may never end, so onStall abandons Pebble. If the store fails during the stall, Store.fail does the same.
func (s *Store) onStall(pebble.WriteStallBeginInfo) {
	s.stalled.Store(true)
	if err := s.Failure(); err != nil {
		s.abandon(err)
	}
}

// enginePause is the delay before Pebble's background work retries a failed read.
const enginePause = time.Second

// pause sleeps for enginePause or until the store starts closing.
func (s *Store) pause() {
	select {
	case <-time.After(enginePause):
	case <-s.closeStarted:
	}
}

// onCorruption fails the store when Pebble finds a damaged file, before the reader gets the error. It replaces Pebble's
// default handler, which calls Fatalf. There is no need to abandon Pebble: the read fails cleanly, any compaction is
// postponed, and Pebble can still be closed.
func (s *Store) onCorruption(info pebble.DataCorruptionInfo) {
	s.fail(corruption(info.Path, info.Details))
	if onEngineGoroutine() {
		s.pause()
	}
}

func corruption(path string, err error) error {
	return fmt.Errorf("%w: %s: %w", kv.ErrDamaged, path, err)
}

// isCorruption reports whether a Pebble error indicates a damaged file. An early EOF counts as truncation, because a
// failing disk returns other errors.
func isCorruption(err error) bool {
	return pebble.IsCorruptionError(err) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// checkCorruption returns err unchanged unless it indicates a damaged file. In that case, it fails the store and
// returns a kv.ErrDamaged that identifies the file.
func (s *Store) checkCorruption(err error) error {
	if !isCorruption(err) {
		return err
	}
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		err = corruption(info.Path, info.Details)
	} else if path := corruptLogLocation(err); path != "" {
		err = corruption(path, err)
	} else {
		err = fmt.Errorf("%w: %w", kv.ErrDamaged, err)
	}
	s.fail(err)
	return err
}

// walLocation matches the file and offset of an unreadable WAL record in Pebble's error details.
var walLocation = regexp.MustCompile(`\((\S.*\.log): (\d+)\)`)

// corruptLogLocation returns the WAL file and record offset that a Pebble error refers to, or "". Pebble provides them only
// as text in the error's details.
func corruptLogLocation(err error) string {
	var detailed interface{ ErrorDetail() string }
	if !errors.As(err, &detailed) {
		return ""
	}
	if m := walLocation.FindStringSubmatch(detailed.ErrorDetail()); m != nil {
		return m[1] + ", record at byte " + m[2]
	}
	return ""
}

// ioError converts a Pebble read error to a kv.Error. Corruption fails the store, and any other error is counted and
// sent to the ReadFaults channel.
func (s *Store) ioError(op string, err error) error {
	e := &kv.Error{Code: kv.CodeIO, Op: op, Cause: s.checkCorruption(err)}
	if !isCorruption(err) {
		s.stats.readFaults.Add(1)
		select {
		case s.readFaults <- e:
		default: // the previous error has not been received yet
		}
	}
	return e
}

// ReadFaults returns a channel of disk read errors, so that they can be reported to an operator. Each error
// identifies the file. The channel buffers one error and drops the rest.
func (s *Store) ReadFaults() <-chan error { return s.readFaults }

// callEngine runs a Pebble call on a separate goroutine and waits for its result. If Pebble is abandoned meanwhile,
// callEngine stops waiting and returns the error that caused it to be abandoned.
func (s *Store) callEngine(call func() error) error {
	done := make(chan error, 1)
	go func() { done <- call() }()
	select {
	case err := <-done:
		if !s.isAbandoned() {
			return err
		}
	case <-s.abandoned:
	}
	return folder.WriteFault(s.abandonErr)
}

// guard must be deferred by functions that call Pebble. If the store has failed, guard recovers a panic, such as one
// from Store.stop or from Pebble's cleanup, and sets *err to the store's failure. In a healthy store, the panic
// propagates.
func (s *Store) guard(err *error) {
	if p := recover(); p != nil {
		*err = s.recovered(p)
	}
}

// guardRead is like guard for transaction reads.
func (s *Store) guardRead(op string, err *error) {
	if p := recover(); p != nil {
		*err = &kv.Error{Code: kv.CodeIO, Op: op, Cause: s.recovered(p)}
	}
}

// recovered returns the store's failure in place of the recovered panic p. If the store is healthy, it panics again.
func (s *Store) recovered(p any) error {
	err := s.Failure()
	if err == nil {
		panic(p)
	}
	return err
}
