package blackbox

import (
	"context"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestSinkLifecycle(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.spring("a", 4)
	ctx := context.Background()
	in := schema.Sink{SinkID: hook, Config: []byte(`{"url":1}`), Filter: event.Filter{Types: []string{"coffer.reservation.*"}, Budgets: []ledger.BudgetID{budgetID("a")}}}
	s, replayed, err := b.Outbox.CreateSink(ctx, in, outbox.From{Now: true})
	if err != nil || replayed || s.State != schema.SinkRunning || s.Version != 1 || !s.Created.Equal(storetest.Start) {
		t.Fatalf("created %+v, %v (%v)", s, replayed, err)
	}
	if again, replayed, err := b.Outbox.CreateSink(ctx, in, outbox.From{}); err != nil || !replayed || !reflect.DeepEqual(again, s) {
		t.Errorf("created again: %+v, %v (%v)", again, replayed, err)
	}
	other := in
	other.Config, other.Filter.Internal = []byte("{}"), true
	_, _, err = b.Outbox.CreateSink(ctx, other, outbox.From{})
	if r := wantCode(t, ledger.IdempotencyConflict, err); fmt.Sprint(r.Fields) != "[config internal]" {
		t.Errorf("differing fields are %v", r.Fields)
	}
	if got, err := b.Outbox.Sink(ctx, hook); err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("read %+v (%v)", got, err)
	}
	_, err = b.Outbox.Sink(ctx, schema.SinkID{Tenant: "t2", Name: "hook"})
	wantCode(t, ledger.SinkNotFound, err)
	if all, err := b.Outbox.Sinks(ctx, "t2"); err != nil || len(all) != 0 {
		t.Errorf("t2 has %v (%v)", all, err)
	}
	paused, err := b.Outbox.ChangeSink(ctx, hook, 1, func(s *schema.Sink) { s.State, s.Reason = schema.SinkPaused, "maintenance" })
	if err != nil || paused.Version != 2 || paused.State != schema.SinkPaused || paused.Reason != "maintenance" {
		t.Errorf("paused: %+v (%v)", paused, err)
	}
	_, err = b.Outbox.ChangeSink(ctx, hook, 1, func(s *schema.Sink) { s.State = schema.SinkRunning })
	wantCode(t, ledger.SinkChanged, err)
	cursors, err := b.Outbox.Cursors(ctx, hook)
	if err != nil || len(cursors) != schema.Partitions {
		t.Fatalf("%d cursors (%v)", len(cursors), err)
	}
	for _, c := range cursors {
		if rest, _ := b.readAll(c.At, ofT1, 64); len(rest) != 0 {
			t.Errorf("a sink from now on has %d events before it", len(rest))
		}
	}
	b.Clock.Advance(time.Minute)
	b.orders("a", "later", 2)
	count := func(want int) {
		t.Helper()
		cursors, _ := b.Outbox.Cursors(ctx, hook)
		n := 0
		for _, c := range cursors {
			rest, _ := b.readAll(c.At, &paused.Filter, 64)
			n += len(rest)
		}
		if n != want {
			t.Errorf("%d events are before the sink, want %d", n, want)
		}
	}
	count(3)
	if err := b.Outbox.RewindSink(ctx, hook, outbox.From{}); err != nil {
		t.Fatal(err)
	}
	count(9)
	if err := b.Outbox.RewindSink(ctx, hook, outbox.From{Time: storetest.Start.Add(time.Second)}); err != nil {
		t.Fatal(err)
	}
	count(3)
	if c := b.cursor(3); c.Moves != 2 {
		t.Errorf("moved %d times, want 2", c.Moves)
	}
	b.Audit()
	if err := b.Outbox.DeleteSink(ctx, hook); err != nil {
		t.Fatal(err)
	}
	wantCode(t, ledger.SinkNotFound, b.Outbox.DeleteSink(ctx, hook))
	wantCode(t, ledger.SinkNotFound, b.Outbox.RewindSink(ctx, hook, outbox.From{}))
	if _, ok, err := b.Outbox.Cursor(ctx, hook, 0); ok || err != nil {
		t.Errorf("a cursor is left (%v)", err)
	}
}

func TestSinkBounds(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	ctx := context.Background()
	for i := range outbox.MaxSinks {
		if _, _, err := b.Outbox.CreateSink(ctx, schema.Sink{SinkID: schema.SinkID{Tenant: "t1", Name: fmt.Sprint("s", i)}}, outbox.From{}); err != nil {
			t.Fatal(err)
		}
	}
	_, _, err := b.Outbox.CreateSink(ctx, schema.Sink{SinkID: hook}, outbox.From{})
	wantCode(t, ledger.SinkLimit, err)
	for _, bad := range []schema.Sink{
		{SinkID: schema.SinkID{Tenant: "t2", Name: ""}},
		{SinkID: schema.SinkID{Tenant: "t2", Name: "s"}, Config: make([]byte, outbox.MaxSinkConfig+1)},
		{SinkID: schema.SinkID{Tenant: "t2", Name: "s"}, Filter: event.Filter{Types: []string{"coffer.nothing.*"}}},
		{SinkID: schema.SinkID{Tenant: "t2", Name: "s"}, Filter: event.Filter{Budgets: make([]ledger.BudgetID, event.MaxFilterBudgets+1)}},
	} {
		_, _, err := b.Outbox.CreateSink(ctx, bad, outbox.From{})
		wantCode(t, ledger.InvalidArgument, err)
	}
	_, _, err = b.Outbox.CreateSink(ctx, schema.Sink{SinkID: schema.SinkID{Tenant: "t2", Name: "s"}}, outbox.From{Cursors: []event.Position{{Incarnation: 9}}})
	wantCode(t, ledger.BadCursor, err)
}
