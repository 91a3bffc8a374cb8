package blobstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/node/internal/backup"
)

// backedUp is an engine whose only state is its version, with a continuous backup in a directory that can fail.
type backedUp struct {
	*testing.T
	localDir
	files  *Snapshots
	stream *backup.Stream
	stop   func()

	version atomic.Int64
	visit   func(previous, version kv.Version, writes []byte)
	// down fails uploads, unanswered fails them after they have landed, and hung makes them wait.
	down, unanswered, hung atomic.Bool
}

func withBackup(t *testing.T, test func(*backedUp)) {
	synctest.Test(t, func(t *testing.T) {
		b := &backedUp{T: t, localDir: localDir(t.TempDir())}
		b.files = &Snapshots{b}
		b.start()
		defer func() { b.stop() }()

		test(b)
	})
}

func (b *backedUp) upload(ctx context.Context, name string, content io.Reader, size int64) error {
	switch {
	case b.hung.Load():
		<-ctx.Done()
		return ctx.Err()
	case b.down.Load():
		return errors.New("down")
	case b.unanswered.Load():
		return errors.Join(b.localDir.upload(ctx, name, content, size), errors.New("no answer"))
	}
	return b.localDir.upload(ctx, name, content, size)
}

func (b *backedUp) Follow(visit func(previous, version kv.Version, writes []byte)) {
	b.visit = visit
	b.commit(0)
}

func (b *backedUp) Snapshot(_ context.Context, dir string, _ func(_, _ int64)) (string, int64, error) {
	return dir, 0, os.CopyFS(dir, fstest.MapFS{sumsName: {Data: fmt.Append(nil, b.version.Load())}})
}

// commit writes the low byte of the next version, followed by padding.
func (b *backedUp) commit(padding int) {
	version := kv.Version(b.version.Add(1))
	writes := make([]byte, 1+padding)
	writes[0] = byte(version)
	b.visit(version-1, version, writes)
}

// sell commits once a second.
func (b *backedUp) sell(seconds int) {
	for range seconds {
		b.commit(0)
		time.Sleep(time.Second)
	}
}

// start returns halfway between two uploads.
func (b *backedUp) start() {
	b.stream = backup.NewStream(b)
	b.stream.Commits = b.files.Commits(ownStore)
	schedule := &backup.Schedule{
		Engine: b, History: wholeHistory{}, Files: b.files, Stream: b.stream, Store: ownStore, Snapshots: b.TempDir(), Interval: time.Hour, Keep: 3,
	}

	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	running.Go(func() { b.stream.Run(ctx) })
	running.Go(func() { schedule.Run(ctx) })
	b.stop = func() { cancel(); running.Wait() }
	time.Sleep(1500 * time.Millisecond)
}

func (b *backedUp) crash() {
	b.down.Store(true)
	b.commit(0)
	b.stop()
	b.down.Store(false)
}

func (b *backedUp) snapshots() []Upload {
	uploads, err := b.files.List(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return uploads
}

// restore returns the version that a snapshot and its commits reach.
func (b *backedUp) restore(u Upload, until time.Time) (version int64, err error) {
	text, _ := os.ReadFile(b.join(u.Name + "/" + sumsName))
	version, _ = strconv.ParseInt(string(text), 10, 64)

	_, err = b.files.Commits(ownStore).Replay(b.Context(), kv.Version(version), u.Taken, until, func(writes []byte) error {
		if version++; writes[0] != byte(version) {
			b.Errorf("commit %d was applied as number %d", writes[0], version)
		}
		return nil
	})
	return version, err
}

func (b *backedUp) wantLag(seconds float64) {
	b.Helper()
	if got := b.stream.LagSeconds(); got != seconds {
		b.Errorf("the lag is %v, want %v", got, seconds)
	}
}

// wantComplete checks that the newest of the given number of snapshots restores every commit.
func (b *backedUp) wantComplete(snapshots int) {
	b.Helper()
	b.wantLag(0)

	uploads := b.snapshots()
	if len(uploads) != snapshots {
		b.Fatalf("%d snapshots, want %d", len(uploads), snapshots)
	}
	if got, err := b.restore(uploads[0], time.Time{}); err != nil || got != b.version.Load() {
		b.Errorf("the restore reaches version %d of %d: %v", got, b.version.Load(), err)
	}
}

func (b *backedUp) pieces() []string {
	names, _ := filepath.Glob(b.join("commits/" + ownStore + "/0*"))
	return names
}

func TestChainSurvivesOutagesAndRestarts(t *testing.T) {
	withBackup(t, func(b *backedUp) {
		for _, fault := range []*atomic.Bool{&b.down, &b.unanswered, &b.hung} {
			fault.Store(true)
			b.sell(20)
			b.wantLag(20)

			fault.Store(false)
			time.Sleep(3 * time.Minute)
			b.wantComplete(1)
		}

		b.commit(0)
		b.stop()
		b.wantComplete(1)

		b.start()
		b.sell(2)
		b.wantComplete(1)
	})
}

func TestBrokenChainStartsAgain(t *testing.T) {
	long.Test(t)
	for name, breakChain := range map[string]func(*backedUp){
		"crash": func(b *backedUp) {
			b.crash()
			b.down.Store(true)
			b.start()
			b.wantLag(math.Inf(1))
		},
		"stop before the snapshot after a crash": func(b *backedUp) {
			b.crash()
			b.down.Store(true)
			b.start()
			b.down.Store(false)
			b.stop()
			b.start()
		},
		"full backlog": func(b *backedUp) {
			b.down.Store(true)
			for range 129 {
				b.commit(1 << 20)
			}
			time.Sleep(10 * time.Minute)
			b.wantLag(600)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBackup(t, func(b *backedUp) {
				b.sell(2)
				breakChain(b)

				b.down.Store(false)
				time.Sleep(2 * time.Minute)
				b.sell(2)
				b.wantComplete(2)

				if _, err := b.restore(b.snapshots()[1], time.Time{}); !strings.Contains(fmt.Sprint(err), "is missing") {
					t.Errorf("a restore across the gap: %v", err)
				}
			})
		})
	}
}

func TestEmptiedDestinationGetsASnapshot(t *testing.T) {
	withBackup(t, func(b *backedUp) {
		os.RemoveAll(string(b.localDir))
		b.sell(2)
		time.Sleep(time.Minute)
		b.wantComplete(1)
	})
}

func TestReplayNamesWhatItCannotApply(t *testing.T) {
	long.Test(t)
	withBackup(t, func(b *backedUp) {
		third := time.Now().Add(time.Second) // when version 3 is committed
		b.sell(5)
		snapshot, fourth := b.snapshots()[0], b.pieces()[3]
		if got, err := b.restore(snapshot, third.Add(999*time.Millisecond)); err != nil || got != 3 {
			t.Errorf("the restore to a time reaches version %d, %v; want 3", got, err)
		}

		check := func(fault, words string) {
			_, err := b.restore(snapshot, time.Time{})
			for _, want := range []string{words, "--until " + third.UTC().Format(time.RFC3339Nano)} {
				if !strings.Contains(fmt.Sprint(err), want) {
					t.Errorf("%s: the error lacks %q: %v", fault, want, err)
				}
			}
			if got, err := b.restore(snapshot, third); err != nil || got != 3 {
				t.Errorf("%s: the advised restore reaches version %d, %v; want 3", fault, got, err)
			}
		}

		whole, _ := os.ReadFile(fourth)
		for i := range whole {
			os.WriteFile(fourth, whole[:i], 0o600)
			check(fmt.Sprint("cut at ", i), filepath.Base(fourth)+" is damaged")

			whole[i] ^= 0xFF
			os.WriteFile(fourth, whole, 0o600)
			whole[i] ^= 0xFF
			check(fmt.Sprint("altered at ", i), filepath.Base(fourth)+" is damaged")
		}

		os.Remove(fourth)
		check("deleted", "00000000000000000004-* is missing")
	})
}

func TestCommitsLastAsLongAsTheirSnapshots(t *testing.T) {
	withBackup(t, func(b *backedUp) {
		for range 4 {
			b.sell(3)
			time.Sleep(time.Hour)
		}
		if got := len(b.pieces()); got != 6 {
			t.Errorf("%d pieces remain, want those of two hours", got)
		}
		if got, err := b.restore(b.snapshots()[2], time.Time{}); err != nil || got != 13 {
			t.Errorf("the oldest snapshot reaches version %d, %v; want 13", got, err)
		}

		// The snapshots after crashes displace one another.
		for range 5 {
			b.crash()
			b.start()
		}
		b.wantComplete(3)
		wantUploads(b.T, b.files, "a04/2 a04/2 a03/2")
	})
}

func TestCommitsInABucket(t *testing.T) {
	s, err := NewSnapshots("s3://ledger/a", newS3(t, true))
	if err != nil {
		t.Fatal(err)
	}
	ctx, own := t.Context(), s.Commits(ownStore)

	err = errors.Join(own.Put(ctx, "1", nil), own.Put(ctx, "2", []byte("two")), s.Commits(otherStore).Put(ctx, "3", nil), own.Delete(ctx, "1"))
	if err != nil {
		t.Fatal(err)
	}
	if names, err := own.List(ctx); err != nil || fmt.Sprint(names) != "[2]" {
		t.Errorf("the files are %v, %v", names, err)
	}
	if content, err := own.Get(ctx, "2"); err != nil || string(content) != "two" {
		t.Errorf("the file has %q, %v", content, err)
	}
	if _, err := own.Get(ctx, "1"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a deleted file: %v", err)
	}
}
