//go:build unix

package blackbox

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// The token file keeps its owner when another user adds a token, so that the node can still read it.
func TestTokenFileKeepsItsOwner(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	newToken(t, file, "a", "shop", "service")
	_ = os.Chown(file, 7420, 7421) // without permission, the current user stays the owner
	owner := func() [2]uint32 {
		info, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		s, ok := info.Sys().(*syscall.Stat_t)
		if !ok {
			t.Fatalf("%T", info.Sys())
		}
		return [2]uint32{s.Uid, s.Gid}
	}
	before := owner()
	newToken(t, file, "b", "shop", "service")
	if after := owner(); after != before {
		t.Errorf("owner and group were %d and are %d", before, after)
	}
}

// A path that is not a regular file is never replaced.
func TestTokenGoesIntoNoPipe(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	fails(t, exitFailed, "not a regular file", "token", "new", "--id", "a", "--tenant", "shop", "--role", "service", "--file", pipe)
	if info, err := os.Lstat(pipe); err != nil || info.Mode().IsRegular() {
		t.Errorf("%v, %v", info, err)
	}
}

// Concurrent additions to one token file, through any path, lose no tokens and leave no temporary files. A stale lock
// file blocks nobody.
func TestTokensAtOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file, link := filepath.Join(dir, "tokens.yaml"), filepath.Join(t.TempDir(), "link.yaml")
	if err := errors.Join(os.Symlink(file, link), os.WriteFile(file+".lock", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	const n = 24
	newToken(t, file, "first", "shop", "service")
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			at := []string{file, link}[i%2]
			if code, _, errs := coffer(t, "token", "new", "--id", fmt.Sprint("t", i), "--tenant", "shop", "--role", "service", "--file", at); code != exitOK {
				t.Errorf("token %d: exit code %d\n%s", i, code, errs)
			}
		})
	}
	all.Wait()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	set, err := access.Parse(raw)
	if err != nil {
		t.Fatal(err)
	}
	if got := len(set.Entries()); got != n+1 {
		t.Errorf("%d entries, want %d", got, n+1)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("beside the file there is %v, %v", left, err)
	}
}
