package folder

import (
	"errors"
	"io"
	"os"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const lockName = "LOCK"

// lock acquires a store's lock. A read-only user who cannot write the lock file takes a shared lock instead. On a
// read-only file system, no writer can exist, so lock returns nil.
func lock(fs vfs.FS, name string, readOnly bool) (io.Closer, error) {
	l, err := fs.Lock(name)
	err = LockFault(err)
	switch {
	case !readOnly || !errors.Is(err, ErrReadOnly):
		return l, err
	case errors.Is(err, syscall.EROFS):
		return nil, nil
	}
	return readLock(fs, name)
}

// LockFault classifies a locking error. An error without a path means that another process holds the lock. An error
// with a path means that the lock file could not be created.
func LockFault(err error) error {
	if err == nil {
		return nil
	}
	var pe *os.PathError
	if errors.As(err, &pe) || errors.Is(err, syscall.EROFS) {
		return WriteFault(err)
	}
	return lockedError{err}
}

// lockedError is ErrLocked with a cause. The message omits the cause, which adds no information.
type lockedError struct{ cause error }

// Error returns the message of ErrLocked.
func (lockedError) Error() string { return ErrLocked.Error() }

// Unwrap returns ErrLocked and the cause.
func (e lockedError) Unwrap() []error { return []error{ErrLocked, e.cause} }
