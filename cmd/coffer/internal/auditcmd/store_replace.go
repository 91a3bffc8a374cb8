package auditcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// replaceStore has build create a store beside dir, and then puts that store in the place of dir. It returns the
// directory to which it has moved the old store, if there was one. If build fails, dir is unchanged.
func replaceStore(dir string, build func(staging string) error) (old string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		dir = target
	}

	lock, err := folder.Open(vfs.Default, dir, true)
	switch {
	case err == nil:
		defer lock.Close() //nolint:errcheck // it has written nothing
	case errors.Is(err, folder.ErrLocked):
		return "", fmt.Errorf("cannot replace %s: a node has it open; stop the node first", dir)
	case errors.Is(err, folder.ErrNoStore), errors.Is(err, folder.ErrDataMissing), errors.Is(err, kv.ErrDamaged):
		// There is no store on which a node could start.
	default:
		return "", fmt.Errorf("cannot replace %s: %w", dir, err)
	}

	// The name is fixed, so that a repeat frees the space of an attempt that was killed.
	staging := filepath.Join(filepath.Dir(dir), ".coffer-restore-"+filepath.Base(dir))
	if err := os.RemoveAll(staging); err != nil {
		return "", err
	}
	defer os.RemoveAll(staging) //nolint:errcheck // a temporary directory

	if err := build(staging); err != nil {
		return "", err
	}
	return swapIn(staging, dir)
}

// swapIn renames staging to dir, after it has moved an existing dir aside.
func swapIn(staging, dir string) (old string, err error) {
	old = dir + "-replaced-" + time.Now().UTC().Format("2006-01-02T15-04-05.000Z")
	if err := os.Rename(dir, old); errors.Is(err, os.ErrNotExist) {
		old = ""
	} else if err != nil {
		return "", fmt.Errorf("%w; move the contents of %s away, and restore without --replace", err, dir)
	}

	if err := os.Rename(staging, dir); err != nil {
		return "", fmt.Errorf("%w; start no node until this command has succeeded", err)
	}
	return old, folder.Sync(vfs.Default, filepath.Dir(dir))
}
