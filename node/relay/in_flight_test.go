package relay

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// overlapDriver delays each event, ignoring its context, and counts overlapping deliveries of the same key.
type overlapDriver struct {
	mu       sync.Mutex
	inFlight map[string]bool
	twice    int
	accepted int
	refuses  string // the order whose events are rejected, if any
}

func (d *overlapDriver) Deliver(_ context.Context, e *event.Event) error {
	d.mu.Lock()
	if d.inFlight[e.Key()] {
		d.twice++
	}
	d.inFlight[e.Key()] = true
	d.mu.Unlock()
	time.Sleep(10 * time.Second)
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.inFlight, e.Key())
	if d.refuses != "" && strings.Contains(e.Key(), d.refuses) {
		return errors.New("no such order")
	}
	d.accepted++
	return nil
}

func (*overlapDriver) Limits() sink.Limits        { return sink.Limits{AtOnce: 64} }
func (*overlapDriver) Ping(context.Context) error { return nil }
func (*overlapDriver) Close() error               { return nil }

// An operator moves a sink's cursor and changes its configuration during deliveries. Later events wait for those in
// flight.
func TestChangedSinkWaitsForWhatIsInFlight(t *testing.T) {
	t.Parallel()
	changes := map[string]func(w *world) error{
		"rewound": func(w *world) error { return w.st.Outbox.RewindSink(context.Background(), hook, outbox.From{}) },
		"configured anew": func(w *world) error {
			_, err := w.st.Outbox.ChangeSink(context.Background(), hook, 0, func(s *schema.Sink) { s.Config = []byte("{ }") })
			return err
		},
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				w := newWorld(t)
				d := &overlapDriver{inFlight: map[string]bool{}}
				w.open = func(context.Context, *schema.Sink) (sink.Sink, error) { return d, nil }
				w.add(hook)
				_, stop := w.run(testConfig(), w.st.Outbox, "n1")
				time.Sleep(15 * time.Second)
				w.orders("a", 20)
				time.Sleep(5 * time.Second)
				if err := change(w); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Minute)
				d.mu.Lock()
				if n := len(w.ledgerEvents()); d.accepted < n || d.twice > 0 {
					t.Errorf("%d of %d events were taken, %d of them while another one of their key was in flight", d.accepted, n, d.twice)
				}
				d.mu.Unlock()
				stop()
				w.relays.Wait()
			})
		})
	}
}

// An operator requests a retry of a key that is being retried. The second retry runs after the first, not
// concurrently.
func TestAskedForWhileTriedAgain(t *testing.T) {
	long.Test(t)
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		d := &overlapDriver{inFlight: map[string]bool{}, refuses: "a-0"}
		w.open = func(context.Context, *schema.Sink) (sink.Sink, error) { return d, nil }
		w.add(hook)
		_, stop := w.run(testConfig(), w.st.Outbox, "n1")
		w.orders("a", 20)
		asked := 0
		for range 600 {
			time.Sleep(time.Second)
			d.mu.Lock()
			again := len(d.inFlight) > 0
			d.mu.Unlock()
			if again && len(w.parked(hook)) > 0 {
				w.retryAll(hook)
				asked++
			}
		}
		d.mu.Lock()
		if asked == 0 || d.twice > 0 {
			t.Errorf("asked %d times during a try, and %d events were sent beside another one of their key", asked, d.twice)
		}
		d.refuses = ""
		d.mu.Unlock()
		w.retryAll(hook)
		time.Sleep(time.Minute)
		if n := len(w.parked(hook)); n != 0 {
			t.Errorf("%d keys are parked after their events arrived", n)
		}
		stop()
		w.relays.Wait()
	})
}
