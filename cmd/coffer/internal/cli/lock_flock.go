//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package cli

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// LockFile blocks until it holds an exclusive lock on the named file. The lock is released by calling unlock or when
// the process exits. unlock also removes the file, so after acquiring the lock, LockFile checks that the path still
// refers to the file that it locked.
func LockFile(name string) (unlock func(), err error) {
	for {
		f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, err
		}
		for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
			err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", name, err), f.Close())
		}
		locked, err := f.Stat()
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		if current, err := os.Stat(name); err == nil && os.SameFile(locked, current) {
			return func() {
				_ = os.Remove(name) // a leftover file is harmless
				_ = f.Close()
			}, nil
		}
		_ = f.Close() // the previous holder removed the file; retry
	}
}
