package sink

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log" //nolint:depguard // http.Server.ErrorLog is one
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink/sinktest"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// story returns n events for each of the given number of reservations, interleaved.
func story(keys, n int) []*event.Event {
	var out []*event.Event
	for seq := 1; seq <= n; seq++ {
		for k := range keys {
			var at event.Position
			at.Incarnation, at.Partition, at.Index = 1, 3, uint32(k)
			binary.BigEndian.PutUint64(at.Stamp[:], uint64(seq))
			t := ledger.EntryCommit
			if seq == 1 {
				t = ledger.EntryReserve
			}
			out = append(out, &event.Event{
				At: at, Bucket: ledger.BucketID{Budget: ledger.BudgetID{Tenant: "t.1 ä", Key: "B"}, Index: 2}, Currency: "BRL",
				Time: time.Date(2026, 11, 29, 16, 33, 40, 0, time.UTC),
				Entry: ledger.Entry{
					Seq: uint64(seq*keys + k), Type: t, Order: fmt.Sprintf("o-%d", k), Benefit: "c", Attempt: 1, EventSeq: uint32(seq),
					Delta: ledger.Balances{Available: -1, Reserved: 1}, Correlation: "cart ü 7",
				},
			})
		}
	}
	return out
}

// inbox records the received events by key.
type inbox struct {
	mu    sync.Mutex
	seen  map[string][]uint64 // sequence numbers in arrival order, without duplicates
	ids   map[string]int
	total int
}

func newInbox() *inbox { return &inbox{seen: map[string][]uint64{}, ids: map[string]int{}} }

func (in *inbox) add(e *event.Event) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.total++
	in.ids[e.ID()]++
	if in.ids[e.ID()] == 1 {
		in.seen[e.Key()] = append(in.seen[e.Key()], e.Sequence())
	}
}

// check requires that every event arrived, in order per key.
func (in *inbox) check(t *testing.T, events []*event.Event) {
	t.Helper()
	in.mu.Lock()
	defer in.mu.Unlock()
	want := map[string][]uint64{}
	for _, e := range events {
		want[e.Key()] = append(want[e.Key()], e.Sequence())
	}
	if len(in.seen) != len(want) || len(in.ids) != len(events) {
		t.Errorf("%d keys and %d events arrived, want %d and %d", len(in.seen), len(in.ids), len(want), len(events))
	}
	for k, w := range want {
		if !slices.Equal(in.seen[k], w) {
			t.Errorf("key %s: sequences %v arrived, want %v", k, in.seen[k], w)
		}
	}
}

// errHeld marks an event that deliver skipped because an earlier event of its key failed.
var errHeld = errors.New("held")

// deliver sends events like a relay: keys concurrently, and each key's events in order until one fails.
func deliver(ctx context.Context, s Sink, events []*event.Event) []error {
	errs := make([]error, len(events))
	keys := map[string][]int{}
	for i, e := range events {
		keys[e.Key()] = append(keys[e.Key()], i)
	}
	slots := make(chan struct{}, s.Limits().AtOnce)
	var wg sync.WaitGroup
	for _, of := range keys {
		wg.Go(func() {
			failed := false
			for _, i := range of {
				if errs[i] = errHeld; !failed {
					slots <- struct{}{}
					errs[i] = s.Deliver(ctx, events[i])
					<-slots
					failed = errs[i] != nil
				}
			}
		})
	}
	wg.Wait()
	return errs
}

// relay retries until every event is delivered or rejected, and returns the rejected ones. A rejection stops its key.
func relay(t *testing.T, s Sink, events []*event.Event) (refused []*event.Event) {
	t.Helper()
	for round := 0; len(events) > 0; round++ {
		if round > 200 {
			t.Fatalf("%d events are left after %d rounds", len(events), round)
		}
		var left []*event.Event
		parked := map[string]bool{}
		for i, err := range deliver(t.Context(), s, events) {
			var r *outbound.RejectedError
			if errors.As(err, &r) {
				refused = append(refused, events[i])
				parked[events[i].Key()] = true
			}
			if err != nil && !parked[events[i].Key()] {
				left = append(left, events[i])
			}
		}
		events = left
	}
	return refused
}

func errorsOf(errs []error) string {
	out := make([]string, len(errs))
	for i, err := range errs {
		var r *outbound.RejectedError
		var tr *outbound.TransientError
		switch {
		case err == nil:
			out[i] = "ok"
		case errors.Is(err, errHeld):
			out[i] = "held"
		case errors.As(err, &r):
			out[i] = "refused"
		case errors.As(err, &tr):
			out[i] = "trouble"
		default:
			out[i] = err.Error()
		}
	}
	return strings.Join(out, " ")
}

// hook opens a webhook to h. The returned function closes both.
func hook(t *testing.T, h http.Handler, change func(*Webhook)) (Sink, func()) {
	t.Helper()
	srv := sinktest.Serve(h)
	w := &Webhook{URL: "http://shop.example/hook", Insecure: true, Keys: []Key{{ID: "k2", Secret: secretTwo}, {ID: "k1", Secret: secretOne}}}
	if change != nil {
		change(w)
	}
	s, err := Open(Config{Kind: KindWebhook, Webhook: w}, outbound.Deps{Dial: srv.Dial})
	if err != nil {
		t.Fatal(err)
	}
	return s, func() {
		_ = s.Close()
		srv.Close()
	}
}

var secretOne, secretTwo = Secret(receiver.NewSecret()), Secret(receiver.NewSecret())

func verifier(t *testing.T) *receiver.Verifier {
	t.Helper()
	one, err1 := receiver.ParseKey("k1", string(secretOne))
	two, err2 := receiver.ParseKey("k2", string(secretTwo))
	v, err3 := receiver.NewVerifier(0, one, two)
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	return v
}

// quiet discards a server's logs of failed handshakes.
var quiet = log.New(io.Discard, "", 0)
