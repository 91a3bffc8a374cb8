//go:build unix

package nodecmd

import (
	"io/fs"
	"os"
	"syscall"
)

// keepOwner gives f the owner and group of the file that f will replace. prev describes that file.
func keepOwner(f *os.File, prev fs.FileInfo) error {
	current, err := f.Stat()
	if err != nil {
		return err
	}
	want, ok := prev.Sys().(*syscall.Stat_t)
	have, haveOK := current.Sys().(*syscall.Stat_t)
	if !ok || !haveOK || (want.Uid == have.Uid && want.Gid == have.Gid) {
		return nil
	}
	return f.Chown(int(want.Uid), int(want.Gid))
}
