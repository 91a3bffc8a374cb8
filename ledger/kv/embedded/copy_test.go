package embedded

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// A copy is detected exactly once, and a renamed directory is not a copy.
func TestSettle(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("copies are not told from stores here")
	}
	top := t.TempDir()
	at := func(name string) string { return filepath.Join(top, name) }
	settle := func(name string, answer error) (copied bool) {
		t.Helper()
		s, err := Open(Options{Dir: at(name)})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Settle(func() error { copied = true; return answer }); !errors.Is(err, answer) {
			t.Errorf("settle %s: %v, want %v", name, err, answer)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		return copied
	}
	copyStore := func(from, to string) {
		t.Helper()
		if err := errors.Join(os.RemoveAll(at(to)), os.CopyFS(at(to), os.DirFS(at(from)))); err != nil {
			t.Fatal(err)
		}
	}
	for start := range 2 {
		if settle("store", nil) {
			t.Errorf("a store is a copy of itself at start %d", start)
		}
	}
	copyStore("store", "backup")
	if settle("store", nil) {
		t.Error("a store that was copied is a copy")
	}
	copyStore("backup", "store")
	failed := errors.New("no new incarnation")
	if !settle("store", failed) || !settle("store", nil) {
		t.Error("a backup in the place of the store is no copy")
	}
	if settle("store", nil) {
		t.Error("a copy that has settled is one still")
	}
	if err := os.Rename(at("store"), at("moved")); err != nil {
		t.Fatal(err)
	}
	if settle("moved", nil) {
		t.Error("a store that was renamed is a copy")
	}
}
