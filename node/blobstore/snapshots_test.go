package blobstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/node/internal/backup"
)

const ownStore, otherStore = "00000000000a", "00000000000b"

var snapshotFiles = map[string]string{"SNAPSHOT": "s", "data/1.sst": "table", "data/2.log": "", sumsName: "sums"}

func wantUploads(t *testing.T, s *Snapshots, want string) []Upload {
	t.Helper()
	uploads, err := s.List(t.Context())
	var got []string
	for _, u := range uploads {
		got = append(got, fmt.Sprintf("%s%s/%d", u.store[11:], u.Taken.Format("15"), u.Bytes))
	}
	if err != nil || strings.Join(got, " ") != want {
		t.Fatalf("uploads (store, hour, bytes) %v, %v; want %s", got, err, want)
	}
	return uploads
}

// Pruning spares other stores, and a partial upload neither counts as a snapshot nor displaces one.
func TestSnapshots(t *testing.T) {
	for _, location := range []string{filepath.Join(t.TempDir(), "new"), "s3://ledger", "s3://ledger/a/b/"} {
		ctx, whole := t.Context(), writeTree(t, snapshotFiles)
		s, err := NewSnapshots(location, newS3(t, true))
		if err != nil {
			t.Fatal(err)
		}
		wantUploads(t, s, "")
		at := func(hour int) time.Time { return time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC) }
		for hour, store := range []string{otherStore, ownStore, ownStore, ownStore} {
			if err := s.Add(ctx, store, at(hour), whole); err != nil {
				t.Fatal(err)
			}
		}
		os.Symlink("missing", filepath.Join(whole, "data", "3.sst"))
		if s.Add(ctx, ownStore, at(4), whole) == nil {
			t.Error("an unreadable file was uploaded")
		}
		uploads := wantUploads(t, s, "a04/6 a03/10 a02/10 a01/10 b00/10")
		if newest, err := s.Newest(ctx, ownStore); err != nil || !newest.Equal(at(3)) {
			t.Errorf("the newest is of %s, %v", newest, err)
		}
		to := t.TempDir()
		if s.Download(ctx, uploads[0].Name, to) == nil {
			t.Error("a partial upload was downloaded")
		}
		if err := errors.Join(s.Prune(ctx, ownStore, 2), s.Download(ctx, uploads[2].Name, to)); err != nil {
			t.Error(err)
		}
		wantUploads(t, s, "a03/10 a02/10 b00/10")
		for name, want := range snapshotFiles {
			if got, err := os.ReadFile(filepath.Join(to, name)); err != nil || string(got) != want {
				t.Errorf("%s of %s is %q, %v", name, location, got, err)
			}
		}
	}
}

// treeEngine takes snapshots by copying a directory.
type treeEngine struct {
	tree   string
	broken atomic.Bool
}

func (e *treeEngine) Snapshot(_ context.Context, dir string, _ func(_, _ int64)) (string, int64, error) {
	if e.broken.Load() {
		return "", 0, errors.New("the disk is full")
	}
	return dir, 0, os.CopyFS(dir, os.DirFS(e.tree))
}

// wholeHistory is an engine that lacks no commit.
type wholeHistory struct{}

func (wholeHistory) LastCommit() kv.Version         { return 0 }
func (wholeHistory) Lacks(kv.Version) (bool, error) { return false, nil }

func TestSnapshotSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, engine := &Snapshots{localDir(t.TempDir())}, &treeEngine{tree: writeTree(t, snapshotFiles)}
		snapshots := t.TempDir()
		staging := filepath.Join(snapshots, ".uploading-"+ownStore)
		if err := os.CopyFS(staging, os.DirFS(engine.tree)); err != nil { // as after a crash
			t.Fatal(err)
		}

		runFor := func(d time.Duration) *backup.Schedule {
			ctx, cancel := context.WithTimeout(t.Context(), d)
			defer cancel()
			s := &backup.Schedule{
				Engine: engine, History: wholeHistory{}, Files: files, Store: ownStore, Snapshots: snapshots, Interval: time.Hour, Keep: 2,
			}
			s.Run(ctx)
			return s
		}
		if age := runFor(0).AgeSeconds(); !math.IsInf(age, 1) {
			t.Errorf("without a snapshot, the age is %v", age)
		}
		if s := runFor(150 * time.Minute); s.AgeSeconds() != 30*60 || s.Failures() > 0 {
			t.Errorf("age %v, %d failures", s.AgeSeconds(), s.Failures())
		}
		if age := runFor(10 * time.Minute).AgeSeconds(); age != 40*60 {
			t.Errorf("after a restart, the age is %v", age)
		}
		wantUploads(t, files, "a02/10 a01/10")

		engine.broken.Store(true)
		if s := runFor(140 * time.Minute); s.AgeSeconds() != 3*3600 || s.Failures() < 5 {
			t.Errorf("while failing: age %v, %d failures", s.AgeSeconds(), s.Failures())
		}
		wantUploads(t, files, "a02/10 a01/10")
		time.AfterFunc(time.Minute, func() { engine.broken.Store(false) })
		runFor(10 * time.Minute)
		wantUploads(t, files, "a05/10 a02/10")
		if _, err := os.Stat(staging); !os.IsNotExist(err) {
			t.Errorf("the local snapshot remains: %v", err)
		}
	})
}
