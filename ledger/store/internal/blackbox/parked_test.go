package blackbox

import (
	"context"
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Retrying a skip with an unknown outcome does not skip a second event.
func TestSkipWithUnknownOutcome(t *testing.T) {
	t.Parallel()
	for _, fate := range []embedded.FaultKind{embedded.FaultUnknownLanded, embedded.FaultUnknownLost} {
		b := newBench(t)
		b.spring("a", 8)
		b.newSink()
		f := b.take("r1")
		name, events := b.parkAll(f)
		if len(events) != 2 {
			t.Fatalf("%d events are parked, want 2", len(events))
		}
		p := events[0].At.Partition
		b.NextCommits(fate)
		got, err := b.Outbox.SkipParked(context.Background(), hook, p, name, "not for us", false)
		if err != nil || len(got) != 1 || got[0] != events[0].At {
			t.Errorf("%v: skipped %v, want %s (%v)", fate, got, events[0].At, storetest.Causes(err))
		}
		k, left, err := b.Outbox.ParkedEvents(context.Background(), hook, p, name, 10)
		if err != nil || len(left) != 1 || left[0].At != events[1].At || k.Events != 1 || b.cursor(p).Parked != 1 {
			t.Errorf("%v: %+v is left with %d events (%v)", fate, k, len(left), storetest.Causes(err))
		}
	}
}

// A skip that specifies an event skips only that event, at most once, even with retries and unknown outcomes.
func TestSkipOfANamedEvent(t *testing.T) {
	t.Parallel()
	for _, fate := range []embedded.FaultKind{embedded.FaultNone, embedded.FaultUnknownLanded, embedded.FaultUnknownLost} {
		b := newBench(t)
		b.spring("a", 8)
		b.newSink()
		name, events := b.parkAll(b.take("r1"))
		first, second := events[0].At, events[1].At
		refused := func(err error) {
			t.Helper()
			var r *ledger.Rejection
			if !errors.As(err, &r) || r.Code != ledger.ParkedNotFound || r.Field != "event_id" || r.Value != second.String() || r.Limit != first.String() {
				t.Errorf("%v: the second event: %v", fate, storetest.Causes(err))
			}
		}
		refused(b.Outbox.SkipEvent(t.Context(), hook, name, "not for us", second))
		for range 2 {
			b.NextCommits(fate)
			if err := b.Outbox.SkipEvent(t.Context(), hook, name, "not for us", first); err != nil {
				t.Fatalf("%v: %v", fate, storetest.Causes(err))
			}
		}
		k, left, err := b.Outbox.ParkedEvents(t.Context(), hook, first.Partition, name, 10)
		if err != nil || len(left) != 1 || left[0].At != second || k.Events != 1 {
			t.Errorf("%v: %+v is left with %d events (%v)", fate, k, len(left), storetest.Causes(err))
		}
		if err := b.Outbox.SkipEvent(t.Context(), hook, name, "not for us", second); err != nil {
			t.Errorf("%v: once it is the first: %v", fate, storetest.Causes(err))
		}
		wantCode(t, ledger.ParkedNotFound, b.Outbox.SkipEvent(t.Context(), hook, name+"x", "not for us", first))
	}
}
