package blackbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// load reserves orders until it is stopped.
type load struct {
	mu       sync.Mutex
	answered []string
	end      func()
}

func startLoad(t *testing.T, c *client.Client) *load {
	l := &load{}
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for w := range 4 {
		wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				o := fmt.Sprintf("load-%d-%d", w, n)
				if _, err := c.Reserve(context.WithoutCancel(ctx), &cofferv1.ReserveRequest{
					OrderId: o, BenefitKey: "b", Budget: "B", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
				}); err != nil {
					t.Error(err)
					return
				}
				l.mu.Lock()
				l.answered = append(l.answered, o)
				l.mu.Unlock()
			}
		})
	}
	l.end = func() { stop(); wg.Wait() }
	t.Cleanup(l.end)
	return l
}

// more waits for n more acknowledged orders and returns all orders so far.
func (l *load) more(t *testing.T, n int) (all []string) {
	t.Helper()
	was := -1
	until(t, "orders", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		if was < 0 {
			was = len(l.answered)
		}
		all = slices.Clone(l.answered)
		return len(all) >= was+n || t.Failed()
	})
	return all
}

// A snapshot taken under load contains every acknowledged command and passes the audit. A subscriber that resumes on
// the restored store misses no events and receives none again under a new ID.
func TestSnapshotOfAServer(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	s := serve(t, filepath.Join(top, "store"))
	c := client.New(s.url)
	defer c.Close()
	prepare(t, c, 0)
	l := startLoad(t, c)
	before := l.more(t, 100)
	taken := decode[struct {
		Path  string
		Bytes int64
	}](t, s.cli(t, "store", "snapshot", "--json"))
	l.more(t, 100)
	l.end()
	f := &follower{at: map[uint64]string{}, events: map[string]string{}}
	f.follow(t, c, l.answered)
	s.end(t)
	if filepath.Dir(taken.Path) != filepath.Join(top, "store-snapshots") || taken.Bytes == 0 {
		t.Errorf("the snapshot is %+v", taken)
	}

	copied := filepath.Join(top, "restored")
	contains(t, must(t, "store", "restore", taken.Path, copied, "--audit"), "restored ", "incarnation raised from 1 to ", "coffer cluster live")
	f.resumeOn(t, copied, before)
}

// resumeOn serves a restored store, checks that it has the orders acknowledged before the backup, and resumes reading
// from it.
func (f *follower) resumeOn(t *testing.T, restored string, before []string) {
	t.Helper()
	s := serve(t, restored)
	contains(t, s.log.String(), "the store is a restored copy in standby (quiet)")
	s.cli(t, "cluster", "live")
	checkAudit(t, s.cli(t, "audit"))
	c := client.New(s.url)
	defer c.Close()
	f.follow(t, c, reserve(t, c, "new", 50))
	all := &follower{at: map[uint64]string{}, events: f.events} // a new subscriber
	all.follow(t, c, before)
	ids := map[string]string{}
	for id, is := range f.events {
		if ids[is] != "" {
			t.Errorf("one event has the ids %s and %s: %s", id, ids[is], is)
		}
		ids[is] = id
	}
}

// S42: a snapshot with a missing file is unusable. The list names the file, and a restore writes nothing.
func TestSnapshotWithoutAFile(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	backups := t.TempDir()
	first := strings.TrimSpace(strings.SplitN(must(t, "store", "snapshot", "--store", dir, "--to", backups), "\n", 2)[0])
	must(t, "store", "snapshot", "--store", dir, "--to", backups)
	contains(t, must(t, "store", "snapshots", backups, "--verify"), " complete ", first)
	checkAudit(t, must(t, "audit", "--store", first))
	fails(t, exitFailed, "restore it to a separate directory", "serve", "--store", first, "--listen", "127.0.0.1:0", "--log-level", "error")

	tables, err := filepath.Glob(filepath.Join(first, "data", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatalf("no table: %v", err)
	}
	if err := os.Remove(tables[0]); err != nil {
		t.Fatal(err)
	}
	missing := "data/" + filepath.Base(tables[0]) + " is missing"
	code, out, _ := coffer(t, "store", "snapshots", backups)
	if code != exitFailed || strings.Count(out, " complete ") != 1 || strings.Count(out, " unusable ") != 1 {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	contains(t, out, missing)
	to := filepath.Join(t.TempDir(), "to")
	fails(t, exitFailed, missing, "store", "restore", first, to)
	if _, err := os.Stat(to); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a restore that was refused has written: %v", err)
	}
	fails(t, exitUsage, "fdbbackup", "store", "snapshot", "--store", "fdb:f.cluster")
	fails(t, exitUsage, "fdbrestore", "store", "restore", first, "fdb:f.cluster")
}
