package blobstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/node/internal/backup"
)

// RoundTrip serves a request without a network, and so in fake time.
func (s *fakeS3) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Result(), nil
}

func snapshotsIn(t *testing.T, server *fakeS3) *Snapshots {
	server.objects = map[string][]byte{}
	client, err := minio.New("127.0.0.1:1", &minio.Options{Creds: credentials.NewStaticV4("id", "secret", ""), Region: "here", Transport: server})
	if err != nil {
		t.Fatal(err)
	}
	return &Snapshots{&bucket{client: client, name: "ledger", prefix: "a"}}
}

func TestDeniedDeleteFailsEachPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &backup.Schedule{
			Engine: &treeEngine{tree: writeTree(t, snapshotFiles)}, Files: snapshotsIn(t, &fakeS3{deniesDeletes: true}),
			History: wholeHistory{}, Store: ownStore, Snapshots: t.TempDir(), Interval: time.Hour, Keep: 1,
		}
		go s.Run(t.Context())

		time.Sleep(time.Minute)
		for hour := range uint64(24) {
			if got := s.Failures(); got != hour {
				t.Fatalf("%d failures, want %d", got, hour)
			}
			if got := s.AgeSeconds(); got != 60 {
				t.Fatalf("in hour %d, the snapshot is %v seconds old, want 60", hour, got)
			}
			time.Sleep(time.Hour)
		}
	})
}

// A store that went live too early, beside the owner, may have served the customers since.
func TestRestoreAsksAboutAStoreThatRunsAlone(t *testing.T) {
	long.Test(t)
	synctest.Test(t, func(t *testing.T) {
		s := snapshotsIn(t, &fakeS3{})
		start := func(id string, restored bool) (stop func()) {
			if err := s.Add(t.Context(), id, time.Now(), writeTree(t, snapshotFiles)); err != nil {
				t.Fatal(err)
			}

			live := time.Now().Add(time.Second)
			p := backup.NewPresence()
			p.Location, p.Schedule = s.Location(), &backup.Schedule{Store: id, History: wholeHistory{}}
			p.Standby = func(context.Context) (bool, error) { return restored && time.Now().Before(live), nil }

			ctx, stop := context.WithCancel(t.Context())
			go p.Run(ctx)
			time.Sleep(2 * time.Minute)
			return stop
		}
		wantAfter := func(wait time.Duration, want string) {
			time.Sleep(wait)
			stores, err := s.Location().Stores(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got := stores.Role(ownStore); got != want {
				t.Errorf("the original is the %s, want %s", got, want)
			}
		}

		stopOriginal := start(ownStore, false)
		start(otherStore, true)
		stopOriginal()
		wantAfter(59*time.Minute, "owner")
		wantAfter(2*time.Minute, "contender")
	})
}

func TestChooseASnapshotBeforeAMoment(t *testing.T) {
	ctx, s, tree := t.Context(), snapshotsIn(t, &fakeS3{}), writeTree(t, snapshotFiles)
	at := func(hour int) time.Time { return time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC) }
	err := errors.Join(s.Add(ctx, ownStore, at(2), tree), s.Add(ctx, ownStore, at(4), tree), s.Location().Records.Put(ctx, ownStore, []byte("damaged")))
	if err != nil {
		t.Fatal(err)
	}
	stores, err := s.Location().Stores(ctx)
	if err != nil {
		t.Fatal(err)
	}

	for until, want := range map[time.Time]string{{}: "T04-00", at(3): "T02-00", at(1): "no snapshot from before"} {
		if got := fmt.Sprint(stores.Choose("", until)); !strings.Contains(got, want) {
			t.Errorf("until %s: got %s, want %s", until, got, want)
		}
	}
}

func TestLacksEndInABucket(t *testing.T) {
	ctx, s := t.Context(), snapshotsIn(t, &fakeS3{})
	for _, step := range []struct {
		file string
		want bool
	}{
		{"00000000000000000008-2026-01-01T00-00-00.000Z", false},
		{"END", true},
		{"00000000000000000009-2026-01-01T00-00-01.000Z", false},
	} {
		if err := s.Commits(ownStore).Put(ctx, step.file, []byte("9\n")); err != nil {
			t.Fatal(err)
		}
		if got, err := s.Location().LacksEnd(ctx, ownStore, 7); err != nil || got != step.want {
			t.Errorf("after %s: got %t, %v; want %t", step.file, got, err, step.want)
		}
	}
}
