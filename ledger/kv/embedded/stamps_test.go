package embedded

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A copy continues above all stamps that the original issued after it was copied.
func TestOlderCopyGivesNoStampAgain(t *testing.T) {
	top := t.TempDir()
	dir, backup := filepath.Join(top, "store"), filepath.Join(top, "backup")
	write := func(n int) (first, last kv.Version) {
		t.Helper()
		s, err := Open(Options{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		for range n {
			tx, err := s.Begin(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			tx.Set([]byte("k"), nil)
			stamp, err := tx.Commit(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if last = stamp.Version(); first == 0 {
				first = last
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		return first, last
	}
	write(1)
	if err := os.CopyFS(backup, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	_, lost := write(100)
	if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(backup))); err != nil {
		t.Fatal(err)
	}
	if next, _ := write(1); next <= lost {
		t.Errorf("the copy goes on with version %d, the store had given those up to %d", next, lost)
	}
}
