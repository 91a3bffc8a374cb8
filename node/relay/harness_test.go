package relay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

func TestMain(m *testing.M) {
	testengine.MoreParallel()
	testengine.Main(m)
}

var hook = schema.SinkID{Tenant: "t1", Name: "hook"}

// world is a store with a budget, and a receiver of its events.
type world struct {
	t      testing.TB
	st     *storetest.Store
	to     *receiver
	open   Opener // nil for the test receiver
	relays sync.WaitGroup
}

func newWorld(t testing.TB) *world {
	t.Helper()
	engine, prefix := testengine.Open(t)
	w := &world{t: t, to: newReceiver(), st: storetest.Open(t, engine, store.Options{Prefix: prefix})}
	w.st.Must(storetest.Create("spring", 8, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1<<40))
	return w
}

var budget = storetest.Budget("spring")

// apply runs commands on one bucket and requires them to succeed.
func (w *world) apply(at ledger.BucketID, cmds ...ledger.Command) {
	w.t.Helper()
	for i, r := range w.st.Batch(at, cmds...) {
		if r.Err != nil || r.Reroute != nil {
			w.t.Errorf("%s of %s: %v, %v", cmds[i].Op, cmds[i].Key, r.Err, r.Reroute)
		}
	}
}

// orders reserves and commits n orders, many in one batch.
func (w *world) orders(prefix string, n int) {
	w.t.Helper()
	def, err := w.st.Definition(context.Background(), budget)
	if err != nil {
		w.t.Fatal(err)
	}
	batches := map[ledger.BucketID][]ledger.Command{}
	for i := range n {
		order := fmt.Sprintf("%s-%d", prefix, i)
		b := def.Route(storetest.Order(order))
		batches[b] = append(batches[b], storetest.Reserve("spring", order, 5), storetest.On(ledger.OpCommit, order, "", 0))
	}
	for b, cmds := range batches {
		for batch := range slices.Chunk(cmds, 128) {
			w.apply(b, batch...)
		}
	}
}

// add creates a sink without a filter.
func (w *world) add(id schema.SinkID) {
	w.t.Helper()
	if _, _, err := w.st.Outbox.CreateSink(context.Background(), schema.Sink{SinkID: id, Config: []byte("{}")}, outbox.From{}); err != nil {
		w.t.Fatal(err)
	}
}

// testConfig returns a configuration with short intervals.
func testConfig() Config {
	c := DefaultConfig()
	c.Lease = 2 * time.Second
	return c
}

// slowConfig returns the defaults with infrequent polling, for tests that span days.
func slowConfig() Config {
	c := DefaultConfig()
	c.Lease, c.Poll = 5*time.Minute, time.Minute
	return c
}

// run starts a relay and its signals, and returns a function that stops them.
func (w *world) run(cfg Config, st Store, name string) (r *Relay, stop func()) {
	w.t.Helper()
	signals := NewSignals(st, cfg.Poll, cfg.Watch)
	open := w.open
	if open == nil {
		open = func(_ context.Context, s *schema.Sink) (sink.Sink, error) { return w.to.open(s) }
	}
	r, err := New(cfg, st, signals, open, name, zerolog.New(io.Discard))
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	w.relays.Go(func() {
		if err := errors.Join(r.Run(ctx), nil); err != nil {
			w.t.Error(err)
		}
	})
	w.relays.Go(func() { _ = signals.Run(ctx) })
	return r, cancel
}

// ledgerEvents returns the set of the budget's entries, excluding moves.
func (w *world) ledgerEvents() map[string]bool {
	w.t.Helper()
	all := map[string]bool{}
	for _, en := range w.st.AllEntries(budget) {
		e := event.Event{Bucket: en.Bucket, Entry: en.Entry}
		if !e.Internal() {
			all[fmt.Sprintf("%v/%d", en.Bucket, en.Seq)] = true
		}
	}
	return all
}

// wait blocks until ok returns true, checking after each delivery and periodically.
func (w *world) wait(what string, ok func() bool) {
	w.t.Helper()
	for range 10_000 {
		if ok() {
			return
		}
		select {
		case <-w.to.got:
		case <-time.After(50 * time.Millisecond):
		}
	}
	w.t.Fatalf("%s: never so; the receiver has %d events", what, w.to.count())
}

// receiver is the destination of all test sinks. It deduplicates by event id.
type receiver struct {
	got chan struct{}

	mu        sync.Mutex
	seen      map[string]int            // deliveries by sink and event
	ledger    map[string]bool           // ledger entries of the first deliveries
	order     map[string][]*event.Event // first deliveries by sink and key
	late      []string                  // first deliveries that arrived out of order
	answer    func(e *event.Event) error
	gate      chan struct{} // if not nil, Deliver waits for it
	hasReady  atomic.Int64
	down      atomic.Bool
	opened    int
	closed    int
	delivered int
}

func newReceiver() *receiver {
	return &receiver{
		got: make(chan struct{}, 1), seen: map[string]int{}, ledger: map[string]bool{}, order: map[string][]*event.Event{},
	}
}

func (r *receiver) open(s *schema.Sink) (sink.Sink, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.opened++
	return &driver{to: r, id: s.SinkID}, nil
}

// answers sets the receiver's response to an event; a nil error accepts it.
func (r *receiver) answers(f func(e *event.Event) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = f
}

func (r *receiver) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.seen)
}

// of returns the first deliveries of a sink's key.
func (r *receiver) of(id schema.SinkID, key string) []*event.Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.order[id.String()+" "+key])
}

// deliveries returns the number of deliveries, including duplicates.
func (r *receiver) deliveries() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.delivered
}

// take consumes an event, applying each one once and in order.
func (r *receiver) take(id schema.SinkID, e *event.Event) {
	at := id.String() + " " + e.ID()
	r.delivered++
	if r.seen[at]++; r.seen[at] > 1 {
		return
	}
	r.ledger[fmt.Sprintf("%s %v/%d", id, e.Bucket, e.Entry.Seq)] = true
	k := id.String() + " " + e.Key()
	if had := r.order[k]; len(had) > 0 && had[len(had)-1].Sequence() >= e.Sequence() {
		r.late = append(r.late, fmt.Sprintf("%s: %d after %d", k, e.Sequence(), had[len(had)-1].Sequence()))
	}
	r.order[k] = append(r.order[k], e)
}

// check verifies that the sinks received every ledger event in order, without gaps.
func (w *world) check(ids ...schema.SinkID) {
	w.t.Helper()
	want := w.ledgerEvents()
	w.to.mu.Lock()
	defer w.to.mu.Unlock()
	if len(w.to.late) > 0 {
		w.t.Errorf("%d events overtook others: %v", len(w.to.late), w.to.late[0])
	}
	if len(w.to.ledger) != len(want)*len(ids) {
		w.t.Errorf("effects of %d events, the ledger has %d for %d sinks", len(w.to.ledger), len(want), len(ids))
	}
	for _, id := range ids {
		for e := range want {
			if !w.to.ledger[id.String()+" "+e] {
				w.t.Fatalf("sink %s did not get %s", id, e)
			}
		}
	}
	for k, es := range w.to.order {
		for i := 1; i < len(es); i++ {
			if n := es[i-1].Next(); n != 0 && es[i].Sequence() != n {
				w.t.Errorf("%s: event %d follows event %d", k, es[i].Sequence(), es[i-1].Sequence())
			}
		}
	}
}

// driver is a sink.Sink.
type driver struct {
	to *receiver
	id schema.SinkID
}

func (d *driver) Deliver(_ context.Context, e *event.Event) error {
	d.to.mu.Lock()
	gate := d.to.gate
	d.to.mu.Unlock()
	if gate != nil {
		d.to.hasReady.Add(1)
		<-gate // ignores ctx, like a hung process
		d.to.hasReady.Add(-1)
	}
	d.to.mu.Lock()
	defer d.to.mu.Unlock()
	defer func() {
		select {
		case d.to.got <- struct{}{}:
		default:
		}
	}()
	if d.to.answer != nil {
		if err := d.to.answer(e); err != nil {
			return err
		}
	}
	d.to.take(d.id, e)
	return nil
}

func (*driver) Limits() sink.Limits { return sink.Limits{AtOnce: 1024} }

func (*driver) Ping(context.Context) error { return nil }

func (d *driver) Close() error {
	d.to.mu.Lock()
	defer d.to.mu.Unlock()
	d.to.closed++
	return nil
}

// killableStore is a store whose calls fail once its process is killed.
type killableStore struct {
	Store
	dead atomic.Bool
	// left, if not 0, is the number of cursor updates before the process dies.
	left atomic.Int64
}

var errKilled = errors.New("the process was killed")

func (m *killableStore) ReadHeads(ctx context.Context, partitions []uint64) (outbox.Heads, error) {
	if m.dead.Load() {
		return outbox.Heads{}, errKilled
	}
	return m.Store.ReadHeads(ctx, partitions)
}

func (m *killableStore) BeatRelay(ctx context.Context, b outbox.RelayBeat) ([]schema.RelayLease, error) {
	if m.dead.Load() {
		return nil, errKilled
	}
	return m.Store.BeatRelay(ctx, b)
}

func (m *killableStore) AdvanceSink(ctx context.Context, f outbox.Fence, id schema.SinkID, a outbox.Advance) (schema.Cursor, error) {
	if len(a.Trouble) == 0 && m.left.Add(-1) == 0 {
		m.dead.Store(true)
	}
	if m.dead.Load() {
		return schema.Cursor{}, errKilled
	}
	return m.Store.AdvanceSink(ctx, f, id, a)
}
