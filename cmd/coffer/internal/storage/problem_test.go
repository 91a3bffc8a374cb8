//go:build long

package storage

import (
	"io/fs"
	"syscall"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
)

// Disk errors that a test cannot provoke are classified too.
func TestProblemsOfTheDisk(t *testing.T) {
	l := Location{Kind: "embedded", Path: "/s"}
	for _, tc := range []struct {
		err  error
		want string
	}{
		{
			&kv.Error{Code: kv.CodeIO, Op: "commit", Cause: &fs.PathError{Op: "write", Path: "/s/data/1.log", Err: syscall.ENOSPC}},
			"DISK_FULL: commit: i/o error (1510): write /s/data/1.log: no space left on device; free up space on the disk of /s; nothing is lost",
		},
		{
			&kv.Error{Code: kv.CodeIO, Op: "get", Cause: &fs.PathError{Op: "read", Path: "/s/data/5.sst", Err: syscall.EIO}},
			"DISK: get: i/o error (1510): read /s/data/5.sst: input/output error; check the disk of /s, then try again",
		},
		{
			&kv.Error{Code: kv.CodeIO, Op: "get", Cause: &fs.PathError{Op: "open", Path: "/s/data/5.sst", Err: syscall.EACCES}},
			"PERMISSION: get: i/o error (1510): open /s/data/5.sst: permission denied; run as a user who may read all files in /s",
		},
		{
			&embedded.OpenError{Dir: "/s", Cause: &fs.PathError{Op: "open", Path: "/s/STORE", Err: syscall.EACCES}, Advice: "run as a user who may read all files in /s"},
			"PERMISSION: open store /s: open /s/STORE: permission denied: run as a user who may read all files in /s",
		},
	} {
		if err := l.Explain(tc.err); err.Error() != tc.want || Problem(err)+": " != tc.want[:len(Problem(err))+2] {
			t.Errorf("got  %s %v\nwant %s", Problem(err), err, tc.want)
		}
	}
}
