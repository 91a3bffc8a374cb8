package folder

import (
	"errors"
	"os"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// PrivateMode is the mode of the directories of a store and of a snapshot. The engine creates its files with the
// process's umask, so these directories are what keeps other users from reading codes and personal data.
const PrivateMode os.FileMode = 0o700

const (
	// parentMode is the mode of missing parents, which may come to hold what a group reads, such as an archive.
	parentMode os.FileMode = 0o755
	// othersAccess is the access of everybody but the owner.
	othersAccess os.FileMode = 0o077
)

// DefaultSnapshots returns the directory for the snapshots of the store in dir, unless another one is chosen.
func DefaultSnapshots(dir string) string { return strings.TrimRight(dir, `/\`) + "-snapshots" }

// Restrict takes other users' access to the store and to its [DefaultSnapshots] away. After an error, the store still
// works. The engine's directory has its own mode, because the store's may be a volume that another user owns.
func (f *Folder) Restrict() error {
	return errors.Join(restrict(f.fs, f.dir), restrict(f.fs, f.Data()), restrict(f.fs, DefaultSnapshots(f.dir)))
}

// restrict leaves access to a directory only to its owner. The directory need not exist.
func restrict(fs vfs.FS, dir string) error {
	if vfs.Root(fs) != vfs.Default { // a simulated file system has no users
		return nil
	}

	info, err := os.Stat(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	if info.Mode()&othersAccess == 0 {
		return nil
	}
	return os.Chmod(dir, info.Mode()&^othersAccess)
}
