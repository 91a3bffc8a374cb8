//go:build long

package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/bench/fdbserver"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
)

// fakeCluster records how it is controlled. Its counters are the work added by a test, plus 7 reads per second.
// Each read takes 2 ms of CPU time.
type fakeCluster struct {
	mu    sync.Mutex
	start time.Time
	calls []string
	work  fdbserver.Usage
}

func (c *fakeCluster) SetDistance(d time.Duration) { c.calls = append(c.calls, d.String()) }

func (c *fakeCluster) Clear(context.Context) error {
	c.calls = append(c.calls, "clear")
	return nil
}

func (c *fakeCluster) Usage(context.Context) (fdbserver.Usage, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.work
	u.Reads += 7 * time.Since(c.start).Seconds()
	u.CPUSeconds = u.Reads / 500
	return u, nil
}

func (c *fakeCluster) add(reads, writes float64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.work.Reads += reads
	c.work.Writes += writes
}

// The cost per task includes work that follows the load, and excludes the idle rate and earlier work.
func TestStoreCost(t *testing.T) {
	cfg := testConfig(t, "spread", "executor")
	cfg.Nodes = 3
	synctest.Test(t, func(t *testing.T) {
		cluster := &fakeCluster{start: time.Now(), work: fdbserver.Usage{Writes: 1e6}}
		target := &fake{do: func(cmds []ledger.Command) []Reply {
			time.Sleep(time.Millisecond)
			cluster.add(2, 3)
			time.AfterFunc(scannerPeriod, func() { cluster.add(1, 0.5) })
			return make([]Reply, len(cmds))
		}}
		b := &Bench{cfg: cfg, deps: Deps{Cluster: cluster}, target: busyNodes{target, cluster}, metered: true}
		w, err := newWorkload(cfg, 0)
		if err != nil {
			t.Fatal(err)
		}
		r, err := b.measure(t.Context(), unchecked{w})
		if err != nil {
			t.Fatal(err)
		}
		near := func(a, b float64) bool { return math.Abs(a-b) < 1e-6 }
		if c := r.Store; c.Tasks != 200 || !near(c.PerTask.Reads, 3) || !near(c.PerTask.Writes, 3.5) || !near(c.Idle.Reads, 7) || c.Idle.Writes != 0 {
			t.Errorf("cost %+v, want 200 tasks of 3 reads and 3.5 writes, and 7 idle reads per second", c)
		}
		if !near(r.Store.NodeMicros, 3000) {
			t.Errorf("the nodes took %v µs per task, want 3000", r.Store.NodeMicros)
		}
		if cpu := "6000 µs, beyond 0.014 cores when idle"; !strings.Contains(fmt.Sprint(r.Summary()), cpu) {
			t.Errorf("FoundationDB's CPU time of %s is missing from:\n%s", cpu, r.Summary())
		}
		var report bytes.Buffer
		r.Audit = &Audit{OK: true}
		if err := WriteReport(&report, r); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{report.String(), fmt.Sprint(r.Summary())} {
			if !strings.Contains(text, "FoundationDB writes per task") || !strings.Contains(text, "3.50, of 0 bytes") {
				t.Errorf("the writes per task are missing from:\n%s", text)
			}
		}
	})
}

// Of ten checkouts only six hold a cart, so a cost per accepted hold would be 1.67 times too high.
func TestStoreCostCountsEveryTask(t *testing.T) {
	cfg := testConfig(t, "exhaust", "executor")
	synctest.Test(t, func(t *testing.T) {
		cluster := &fakeCluster{start: time.Now()}
		var calls atomic.Int64
		target := &fake{do: func(cmds []ledger.Command) []Reply {
			time.Sleep(time.Millisecond)
			cluster.add(0, 3)

			replies := make([]Reply, len(cmds))
			if holds := calls.Add(1)%10 < 6; !holds {
				replies[0].Code = ledger.InsufficientBudget
			}
			return replies
		}}
		w, err := newWorkload(cfg, 0)
		if err != nil {
			t.Fatal(err)
		}

		b := &Bench{cfg: cfg, deps: Deps{Cluster: cluster}, target: target, metered: true}
		r, err := b.measure(t.Context(), unchecked{w})
		if err != nil {
			t.Fatal(err)
		}
		if c := r.Store; c.Tasks != r.Tasks || c.Tasks != uint64(calls.Load()) || math.Abs(c.PerTask.Writes-3) > 1e-6 {
			t.Errorf("%d tasks cost %+v, want 3 writes for each", r.Tasks, c)
		}
	})
}

// busyNodes is a target that uses a millisecond of CPU time for each read of its cluster.
type busyNodes struct {
	Target
	cluster *fakeCluster
}

func (n busyNodes) Counters(ctx context.Context) (Counters, error) {
	u, err := n.cluster.Usage(ctx)
	return Counters{cpuSeconds: u.Reads / 1000}, err
}

// unchecked is a workload without checks, for targets that keep no balances.
type unchecked struct{ workload }

func (unchecked) check(context.Context, Target, *tally) ([]Check, error) { return nil, nil }

// On a private cluster, every turn starts empty, runs only its load at a distance, and is audited.
func TestCompareOnPrivateCluster(t *testing.T) {
	long.Test(t)
	cluster, deps := &fakeCluster{}, memDeps()
	c := CompareConfig{Base: testConfig(t, "hot", "executor"), Sides: []string{"executor,distance=10ms", "executor"}, Rounds: 2}
	if _, err := Compare(t.Context(), c, deps); !c.Distant() || err == nil || !strings.Contains(err.Error(), "requires a private FoundationDB cluster") {
		t.Errorf("without a cluster: %v", err)
	}
	deps.Cluster = cluster
	got, err := Compare(t.Context(), c, deps)
	if err != nil {
		t.Fatal(err)
	}
	if want := slices.Repeat([]string{"clear", "10ms", "0s", "clear", "0s", "0s"}, 2); !slices.Equal(cluster.calls, want) {
		t.Errorf("calls %v, want %v", cluster.calls, want)
	}
	for _, s := range got.Sides {
		if len(s.Results) != 2 || s.Results[0].Audit == s.Results[1].Audit || s.Results[1].Audit.Reservations != 200 {
			t.Errorf("side %s: %d results, last audit %+v; want 2 with separate audits of 200 reservations", s.Name, len(s.Results), s.Audit)
		}
	}
}

func TestParseUsage(t *testing.T) {
	const status = `{"cluster": {"workload": {
		"transactions": {"started": {"counter": 1, "hz": 0.5}, "committed": {"counter": 2}},
		"operations": {"reads": {"counter": 3}, "writes": {"counter": 6}},
		"keys": {"read": {"counter": 4}}, "bytes": {"read": {"counter": 5}, "written": {"counter": 7}}}}}`
	want := fdbserver.Usage{ReadVersions: 1, Commits: 2, Reads: 3, KeysRead: 4, BytesRead: 5, Writes: 6, BytesWritten: 7}
	if got, err := fdbserver.ParseUsage([]byte(status)); err != nil || got != want {
		t.Errorf("usage %+v, %v; want %+v", got, err, want)
	}
	if got := want.Sub(want.Scale(2)); got != (fdbserver.Usage{}) {
		t.Errorf("subtracting too much leaves %+v, want zeros", got)
	}
	if _, err := fdbserver.ParseUsage([]byte(`{"cluster": {}}`)); err == nil || !strings.Contains(err.Error(), "no counter operations.reads") {
		t.Errorf("status of an unavailable cluster: %v", err)
	}
}

// The proxy keeps data in order, never answers before the distance has passed, and closes its connections.
func TestProxy(t *testing.T) {
	echo, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	go func() {
		if c, err := echo.Accept(); err == nil {
			_, _ = io.Copy(c, c)
			_ = c.Close()
		}
	}()
	p, err := fdbserver.NewProxy("127.0.0.1:0", echo.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	const distance = 20 * time.Millisecond
	p.SetDistance(distance)
	c, err := net.Dial("tcp", p.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var sent []byte
	for i := range 50_000 {
		sent = fmt.Appendln(sent, i)
	}
	start, got := time.Now(), make([]byte, len(sent))
	go func() { _, _ = c.Write(sent) }()
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, sent) || time.Since(start) < distance {
		t.Errorf("echo after %s: equal %t, %v", time.Since(start), bytes.Equal(got, sent), err)
	}
	p.Close()
	if n, err := c.Read(got); n != 0 || err == nil {
		t.Errorf("read %d bytes, %v after the proxy closed", n, err)
	}
}

func TestUsageAfterAWarning(t *testing.T) {
	u, err := fdbserver.ParseUsage([]byte(`
WARNING: Long delay (Ctrl-C to interrupt)
{"cluster": {"workload": {"transactions": {"started": {}, "committed": {"counter": 7}},
"operations": {"reads": {}, "writes": {}}, "keys": {"read": {}}, "bytes": {"read": {}, "written": {}}}}}`))
	if err != nil {
		t.Fatal(err)
	}

	wantEqual(t, "commits", u.Commits, 7)
}
