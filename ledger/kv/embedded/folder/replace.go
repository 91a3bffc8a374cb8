package folder

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// replacedInfix separates a store's name from the time at which it was replaced.
	replacedInfix = "-replaced-"
	// replacedReason is the identity of a replaced store, until a node serves it again.
	replacedReason = "replaced by a restore"
)

// Replace has build create a store beside dir, and then puts that store in the place of dir. It returns the directory
// to which it has moved the old store, or "" if dir was empty or absent. If build fails, the old store stays as it is.
func Replace(dir string, build func(staging string) error) (old string, err error) {
	if dir, err = resolve(dir); err != nil {
		return "", err
	}
	occupied, err := holdsStore(dir)
	if err != nil {
		return "", err
	}

	if occupied {
		held, err := lock(vfs.Default, filepath.Join(dir, lockName), false)
		if err != nil {
			return "", err
		}
		defer held.Close() //nolint:errcheck // the file has no content
	}

	staging, err := stage(dir)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(staging) //nolint:errcheck // a temporary directory

	if err := build(staging); err != nil {
		return "", err
	}

	if occupied {
		old, err = moveAside(dir)
	} else if err = os.Remove(dir); errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	if err != nil {
		return "", err
	}

	if err := os.Rename(staging, dir); err != nil {
		return "", err
	}
	return old, Sync(vfs.Default, filepath.Dir(dir))
}

// resolve returns the absolute path to which dir leads. A dangling link is an error, because its disk may be unmounted.
func resolve(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if _, err := os.Lstat(dir); errors.Is(err, os.ErrNotExist) {
		return dir, nil
	}
	return filepath.EvalSymlinks(dir)
}

// holdsStore reports whether dir has a store, which may be damaged. Any other content, such as a snapshot, is an error.
func holdsStore(dir string) (bool, error) {
	names, err := vfs.Default.List(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return false, nil
	case err != nil, len(names) == 0:
		return false, err
	case slices.Contains(names, markerName), slices.Contains(names, identityName):
		return true, nil
	}
	return false, fmt.Errorf("replace %s: %w: it contains %q and no %s file", dir, ErrNotAStore, names[0], markerName)
}

// stage creates an empty directory beside dir. Its name is fixed, so that a repeat frees the space of an attempt that was
// killed.
func stage(dir string) (staging string, err error) {
	staging = filepath.Join(filepath.Dir(dir), ".coffer-restore-"+filepath.Base(dir))
	if err := os.RemoveAll(staging); err != nil {
		return "", err
	}
	return staging, makeDir(vfs.Default, staging)
}

// moveAside renames a store, and marks it as a copy: it will lack what its successor spends, so it must start in standby.
func moveAside(dir string) (old string, err error) {
	old = dir + replacedInfix + time.Now().UTC().Format(nameLayout)
	if err := os.Rename(dir, old); err != nil {
		return "", err
	}

	// The successor must take its place even if these fail. A copy without a record is listed, and never deleted.
	_ = restrict(vfs.Default, old)
	_ = RecordOldCopy(dir, old)

	return old, errors.Join(markAsCopy(vfs.Default, old, replacedReason), Sync(vfs.Default, old))
}
