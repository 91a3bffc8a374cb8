package relay

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	"github.com/coffer-ledger/coffer/shard"
)

// disk is an executor on an on-disk store with fsync.
type disk struct {
	st   *store.Store
	exec *shard.Executor
}

func newDisk(b *testing.B) *disk {
	b.Helper()
	engine, err := embedded.Open(embedded.Options{Dir: b.TempDir(), FS: vfs.Default})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := engine.Close(); err != nil {
			b.Error(err)
		}
	})
	d := &disk{st: storetest.Open(b, engine, store.Options{}).Store}
	if d.exec, err = shard.New(shard.DefaultConfig(), d.st); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = d.exec.Drain(context.Background()) })
	d.do(b, storetest.Create("spring", 16, ledger.Policy{}))
	d.do(b, storetest.OnBudget(ledger.OpFund, "spring", "f", 1<<40))
	return d
}

func (d *disk) do(b *testing.B, c ledger.Command) {
	b.Helper()
	if _, err := d.exec.Do(context.Background(), c); err != nil {
		b.Error(err)
	}
}

// transitions reserves and commits n/2 orders, concurrently and in batches of 100.
func (d *disk) transitions(b *testing.B, run string, n int) {
	b.Helper()
	var wg sync.WaitGroup
	callers := 8
	for caller := range callers {
		wg.Go(func() {
			for batch := range n / 200 / callers {
				var reserves, commits []ledger.Command
				for i := range 100 {
					order := fmt.Sprintf("%s-%d-%d-%d", run, caller, batch, i)
					reserves = append(reserves, storetest.Reserve("spring", order, 5))
					commits = append(commits, storetest.On(ledger.OpCommit, order, "", 0))
				}
				for _, cmds := range [][]ledger.Command{reserves, commits} {
					for _, r := range d.exec.DoAll(context.Background(), cmds) {
						if r.Err != nil {
							b.Error(r.Err)
							return
						}
					}
				}
			}
		})
	}
	wg.Wait()
}

// measure is a sink that accepts everything and records the delivery times.
type measure struct {
	mu    sync.Mutex
	n     int
	want  int
	done  chan struct{}
	delay []time.Duration
}

func (m *measure) Deliver(_ context.Context, e *event.Event) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.delay != nil {
		m.delay = append(m.delay, time.Since(e.Time))
	}
	if m.n++; m.n >= m.want && m.done != nil {
		close(m.done)
		m.done = nil
	}
	return nil
}

func (*measure) Limits() sink.Limits        { return sink.Limits{AtOnce: 4096} }
func (*measure) Ping(context.Context) error { return nil }
func (*measure) Close() error               { return nil }

// relay runs a relay with the sink until the benchmark ends.
func (d *disk) relay(b *testing.B, cfg Config, m *measure) {
	b.Helper()
	if _, _, err := d.st.Outbox.CreateSink(context.Background(), schema.Sink{SinkID: hook}, outbox.From{}); err != nil {
		b.Fatal(err)
	}
	signals := NewSignals(d.st.Outbox, cfg.Poll, cfg.Watch)
	r, err := New(cfg, d.st.Outbox, signals, func(context.Context, *schema.Sink) (sink.Sink, error) { return m, nil }, "n1", zerolog.New(io.Discard))
	if err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { _ = r.Run(ctx) })
	wg.Go(func() { _ = signals.Run(ctx) })
	b.Cleanup(func() { cancel(); wg.Wait() })
}

// BenchmarkThroughput compares the executor's command rate with the relay's delivery rate, measured in turn on the
// same disk. The ratio must exceed 1.5 for the relay to keep up and catch up.
func BenchmarkThroughput(b *testing.B) {
	const n = 96_000
	for b.Loop() {
		d := newDisk(b)
		start := time.Now()
		d.transitions(b, "o", n)
		commands := float64(n) / time.Since(start).Seconds()
		m := &measure{want: n + 17, done: make(chan struct{})}
		done := m.done
		runtime.GC()
		start = time.Now()
		d.relay(b, DefaultConfig(), m)
		<-done
		events := float64(n) / time.Since(start).Seconds()
		b.ReportMetric(commands, "commands/s")
		b.ReportMetric(events, "events/s")
		b.ReportMetric(events/commands, "ratio")
	}
}

// BenchmarkDelay measures the time from an event's ledger timestamp, taken before the commit, to its delivery, at one
// command every two milliseconds.
func BenchmarkDelay(b *testing.B) {
	for _, watch := range []bool{true, false} {
		b.Run(fmt.Sprintf("watch=%v", watch), func(b *testing.B) {
			for b.Loop() {
				const n = 2000
				d := newDisk(b)
				m := &measure{want: n + 17, done: make(chan struct{}), delay: []time.Duration{}}
				done := m.done
				cfg := DefaultConfig()
				cfg.Watch = watch
				d.relay(b, cfg, m)
				time.Sleep(2 * time.Second) // wait for the leases and the first deliveries
				m.mu.Lock()
				m.delay = []time.Duration{}
				m.mu.Unlock()
				tick := time.NewTicker(2 * time.Millisecond)
				var wg sync.WaitGroup
				for i := range n {
					<-tick.C
					wg.Go(func() { d.do(b, storetest.Reserve("spring", fmt.Sprint("o-", i), 5)) })
				}
				wg.Wait()
				tick.Stop()
				<-done
				m.mu.Lock()
				slices.Sort(m.delay)
				b.ReportMetric(float64(m.delay[len(m.delay)/2].Microseconds())/1000, "p50-ms")
				b.ReportMetric(float64(m.delay[len(m.delay)*99/100].Microseconds())/1000, "p99-ms")
				m.mu.Unlock()
			}
		})
	}
}
