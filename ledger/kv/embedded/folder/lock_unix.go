//go:build unix

package folder

import (
	"errors"
	"io"
	"os"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// readLock takes a shared lock that excludes writers, for users who cannot write the lock file. It returns nil if
// there is no lock file, in which case no process has the store open.
func readLock(fs vfs.FS, name string) (io.Closer, error) {
	f, err := fs.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	err = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_RDLCK, Whence: io.SeekStart})
	if err == nil {
		return f, nil
	}
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		err = lockedError{err}
	}
	return nil, errors.Join(err, f.Close())
}
