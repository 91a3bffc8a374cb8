package relay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	"github.com/coffer-ledger/coffer/node/relay/sink/sinktest"
	signed "github.com/coffer-ledger/coffer/rpc/receiver"
)

// shop is a realistic webhook receiver: the rpc/receiver handler, behind a hook that may respond instead.
type shop struct {
	in      *signed.Receiver
	instead func(w http.ResponseWriter, r *http.Request) bool // responds instead of the receiver
	handle  func(e *event.Event) error                        // nil accepts everything

	mu    sync.Mutex
	took  map[string][]*event.Event // by key, without duplicates
	ids   map[string]bool
	delay time.Duration // longest time from commit to arrival
	last  string        // key of the event with that delay
	calls int
}

// openShop starts a shop and points the world's relays at it, as a webhook with default settings.
func (w *world) openShop() (s *shop, end func()) {
	w.t.Helper()
	secret := signed.NewSecret()
	key, err := signed.ParseKey("1", secret)
	if err != nil {
		w.t.Fatal(err)
	}
	s = &shop{took: map[string][]*event.Event{}, ids: map[string]bool{}}
	if s.in, err = signed.New(signed.Config{Keys: []signed.Key{key}, Handle: s.take}); err != nil {
		w.t.Fatal(err)
	}
	srv := sinktest.Serve(s)
	w.open = NewDrivers(outbound.Deps{Dial: srv.Dial}).Open
	w.create(sink.Config{Kind: sink.KindWebhook, Webhook: &sink.Webhook{
		URL: "http://shop.example/hook", Insecure: true, Keys: []sink.Key{{ID: "1", Secret: sink.Secret(secret)}},
	}})
	return s, srv.Close
}

func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.calls++
	instead := s.instead
	s.mu.Unlock()
	if instead == nil || !instead(w, r) {
		s.in.ServeHTTP(w, r)
	}
}

func (s *shop) take(_ context.Context, e *event.Event) error {
	s.mu.Lock()
	handle := s.handle
	s.mu.Unlock()
	if handle != nil {
		if err := handle(e); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ids[e.ID()] {
		s.ids[e.ID()] = true
		s.took[e.Key()] = append(s.took[e.Key()], e)
		if d := time.Since(e.Time); d > s.delay {
			s.delay, s.last = d, e.Key()
		}
	}
	return nil
}

// latest returns the longest time from commit to arrival, and that event's key.
func (s *shop) latest() (delay time.Duration, key string) {
	s.set(func() { delay, key = s.delay, s.last })
	return delay, key
}

// requests returns the number of requests since the last reset.
func (s *shop) requests() (n int) {
	s.set(func() { n = s.calls })
	return n
}

// set changes the shop's behavior.
func (s *shop) set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// orders counts the received events of orders with a prefix, and checks that each order's events arrived in order
// without gaps.
func (s *shop) orders(t *testing.T, prefix string) (n int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, es := range s.took {
		if o := es[0].Entry.Order; o == "" || !strings.HasPrefix(o, prefix) {
			continue
		}
		n += len(es)
		for i, e := range es {
			if e.Sequence() != uint64(i+1) {
				t.Errorf("%s: event %d came as number %d", k, e.Sequence(), i+1)
			}
		}
	}
	return n
}

var webhookID = schema.SinkID{Tenant: "t1", Name: string(sink.KindWebhook)}

// parked lists the parked keys of a sink.
func (w *world) parked(id schema.SinkID) (all []schema.ParkedKey) {
	w.t.Helper()
	for p := (db.Page{Size: db.MaxPageSize}); ; {
		keys, next, err := w.st.Outbox.ParkedKeys(context.Background(), id, p)
		if err != nil {
			w.t.Fatal(err)
		}
		all = append(all, keys...)
		if p.Token = next; next == "" {
			return all
		}
	}
}

// retryAll requests a retry of all parked keys, as an operator would.
func (w *world) retryAll(id schema.SinkID) {
	w.t.Helper()
	for _, k := range w.parked(id) {
		if err := w.st.Outbox.RetryParked(context.Background(), id, k.Partition, k.Key); err != nil {
			w.t.Fatal(err)
		}
	}
}

// lone is a single-bucket budget, so all its events are in one partition.
var lone = ledger.BucketID{Budget: storetest.Budget("lone")}

func (w *world) addLone() {
	w.t.Helper()
	w.st.Must(storetest.Create("lone", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "lone", "f2", 1<<40))
}

// spend reserves and commits orders of the lone budget: two events each.
func (w *world) spend(prefix string, from, to int) {
	w.t.Helper()
	var cmds []ledger.Command
	for i := from; i < to; i++ {
		order := fmt.Sprintf("%s-%d", prefix, i)
		cmds = append(cmds, storetest.Reserve("lone", order, 5), storetest.On(ledger.OpCommit, order, "", 0))
	}
	w.apply(lone, cmds...)
}

// pace spends n orders, at 500 events a second.
func (w *world) pace(prefix string, n int) {
	w.t.Helper()
	const batch = 5
	for i := 0; i < n; i += batch {
		w.spend(prefix, i, min(i+batch, n))
		time.Sleep(2 * batch * 2 * time.Millisecond)
	}
}

// failures lists the ways a receiver can fail: in the handler, or by a response that bypasses it.
var failures = []struct {
	name    string
	handle  func() error
	instead http.HandlerFunc
	refused bool // permanent; needs manual review
}{
	{name: "an ordinary error, 500", handle: func() error { return errors.New("no such order") }},
	{name: "a handler that panics", handle: func() error { panic("no such order") }},
	{name: "422", handle: func() error { return signed.ErrRefused }, refused: true},
	{name: "429", instead: func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "30")
		w.WriteHeader(http.StatusTooManyRequests)
	}},
	{name: "503", instead: func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "30")
		w.WriteHeader(http.StatusServiceUnavailable)
	}},
	{name: "302", instead: func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) }},
	{name: "401", instead: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }},
	{name: "a cut connection", instead: func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }},
	{name: "no answer until the timeout", instead: func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }},
}

// failOn makes the shop fail on the events of orders with a prefix.
func (s *shop) failOn(prefix string, handle func() error, instead http.HandlerFunc) {
	bad := func(order string) bool { return strings.HasPrefix(order, prefix) }
	s.set(func() {
		s.handle, s.instead = nil, nil
		if handle != nil {
			s.handle = func(e *event.Event) error {
				if bad(e.Entry.Order) {
					return handle()
				}
				return nil
			}
		}
		if instead != nil {
			s.instead = func(w http.ResponseWriter, r *http.Request) bool {
				body, err := io.ReadAll(r.Body)
				if err != nil {
					return true // the relay disconnected
				}
				r.Body = io.NopCloser(strings.NewReader(string(body)))
				e, err := event.Parse(body)
				if err != nil || !bad(e.Entry.Order) {
					return false
				}
				instead(w, r)
				return true
			}
		}
	})
}
