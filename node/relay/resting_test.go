package relay

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// Failing keys with no other traffic look like a failing sink. The first event of another key waits only for the
// current backoff, not for retries of all failed keys.
func TestFailingKeysBeforeAQuietTime(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, failing := range []int{5, 50, 600} {
		t.Run(fmt.Sprint(failing), func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				w := newWorld(t)
				w.addLone()
				s, end := w.openShop()
				s.failOn("poison", func() error { return errors.New("no such order") }, nil)
				_, stop := w.run(DefaultConfig(), w.st.Outbox, "n1")
				for i := 0; i < failing; i += 50 {
					w.spend("poison", i, min(i+50, failing))
				}
				time.Sleep(3 * time.Minute)
				w.spend("first", 0, 1)
				time.Sleep(DefaultConfig().MaxBackoff + time.Second)
				if n := s.orders(t, "first"); n != 2 {
					t.Errorf("%d events of another key arrived within the longest rest, want 2", n)
				}
				s.set(func() { s.delay = 0 })
				w.pace("next", 100)
				time.Sleep(2 * time.Second)
				delay, _ := s.latest()
				if n := s.orders(t, "next"); n != 200 || delay > 2*time.Second {
					t.Errorf("%d of 200 events after it arrived, the latest %s after its commit, want at most 2 s", n, delay)
				}
				stop()
				w.relays.Wait()
				end()
			})
		})
	}
}

// The backoff honors the receiver's Retry-After.
func TestRestIsAsLongAsTheReceiverAsks(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.addLone()
		s, end := w.openShop()
		s.failOn("", nil, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "600")
			w.WriteHeader(http.StatusTooManyRequests)
		})
		_, stop := w.run(slowConfig(), w.st.Outbox, "n1")
		w.spend("order", 0, 50)
		time.Sleep(5 * time.Second)
		s.set(func() { s.calls = 0 })
		time.Sleep(9 * time.Minute)
		if n := s.requests(); n > 0 {
			t.Errorf("%d requests within the ten minutes that the receiver asked for", n)
		}
		s.failOn("none", nil, nil)
		time.Sleep(2 * time.Minute)
		if n := s.orders(t, ""); n != 100 {
			t.Errorf("%d events arrived after them, want 100", n)
		}
		stop()
		w.relays.Wait()
		end()
	})
}

// A slow receiver is not treated as stalled: no key is parked, even one with many queued events.
func TestSlowReceiverParksNothing(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.addLone()
		s, end := w.openShop()
		s.set(func() { s.handle = func(*event.Event) error { time.Sleep(200 * time.Millisecond); return nil } })
		w.spend("long", 0, 1)
		for i := range 5 {
			w.st.Must(storetest.On(ledger.OpReverse, "long-0", fmt.Sprint("r", i), 1))
		}
		for i := 0; i < 2000; i += 50 {
			w.spend("order", i, i+50)
		}
		r, stop := w.run(DefaultConfig(), w.st.Outbox, "n1")
		time.Sleep(time.Minute)
		if n := s.orders(t, ""); n != 7+4000 {
			t.Errorf("%d events arrived, want %d", n, 7+4000)
		}
		if n := r.Status(t.Context()).Sinks[0].Parked; n != 0 {
			t.Errorf("%d events were parked", n)
		}
		stop()
		w.relays.Wait()
		end()
	})
}

// slowDriver accepts every event after a delay.
type slowDriver struct {
	sink.Sink
	time time.Duration
}

func (d slowDriver) Deliver(ctx context.Context, e *event.Event) error {
	time.Sleep(d.time)
	return d.Sink.Deliver(ctx, e)
}

// The backlog of failing sinks leaves enough memory for other sinks.
func TestFailingSinksHoldUpNoOther(t *testing.T) {
	long.Test(t)
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.addLone()
		w.open = func(_ context.Context, s *schema.Sink) (sink.Sink, error) {
			if s.SinkID != hook {
				return brokenDriver{errors.New("connection refused")}, nil
			}
			d, err := w.to.open(s)
			return slowDriver{d, 50 * time.Millisecond}, err
		}
		for i := range 10 {
			w.add(schema.SinkID{Tenant: "t1", Name: fmt.Sprint("failing-", i)})
		}
		w.orders("early", 2000)
		for i := 0; i < 2500; i += 50 { // in total, more events than each sink's share
			w.spend("lone", i, i+50)
		}
		_, stop := w.run(DefaultConfig(), w.st.Outbox, "n1")
		time.Sleep(10 * time.Second)
		if _, _, err := w.st.Outbox.CreateSink(t.Context(), schema.Sink{SinkID: hook, Config: []byte("{}")}, outbox.From{Now: true}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		w.pace("late", 2000)
		time.Sleep(2 * time.Second)
		if n := w.to.count(); n != 4000 {
			t.Errorf("%d of 4000 events arrived within 2 s of the last commit", n)
		}
		stop()
		w.relays.Wait()
	})
}
