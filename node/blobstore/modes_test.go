package blobstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// groupAccess returns the access that the process's umask leaves to the group.
func groupAccess(t *testing.T) fs.FileMode {
	t.Helper()
	probe := filepath.Join(t.TempDir(), "probe")
	if err := os.Mkdir(probe, 0o070); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(probe)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}

func TestOnlyTheOwnerAndItsGroupReadFiles(t *testing.T) {
	if groupAccess(t)&0o050 != 0o050 {
		t.Skip("the umask denies the group")
	}
	ctx, dir := t.Context(), localDir(filepath.Join(t.TempDir(), "location"))

	archived, err := dir.temp()
	if err != nil {
		t.Fatal(err)
	}
	backups := &Snapshots{dir}
	err = errors.Join(
		dir.put(ctx, "tenant/budget/1", archived), archived.Close(),
		backups.Add(ctx, ownStore, time.Now(), writeTree(t, snapshotFiles)),
		backups.Commits(ownStore).Put(ctx, "END", nil),
		backups.Location().Records.Put(ctx, ownStore, nil),
	)
	if err != nil {
		t.Fatal(err)
	}

	err = filepath.Walk(string(dir), func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}

		want := fs.FileMode(0o640)
		if info.IsDir() {
			want = 0o750
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has the mode %o, want %o", path, got, want)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
