package folder

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// fileID returns an ID that is stable for the life of a file and differs for its copies, or "" if unavailable. It
// includes the creation time because inode numbers are reused.
func fileID(name string) string {
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, name, 0, unix.STATX_INO|unix.STATX_BTIME, &st); err != nil {
		return ""
	}
	return fmt.Sprintf("file %d made at %d.%09d\n", st.Ino, st.Btime.Sec, st.Btime.Nsec)
}
