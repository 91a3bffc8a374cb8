package blackbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

var hook = schema.SinkID{Tenant: "t1", Name: "hook"}

// newSink adds the sink "hook", starting at the first event.
func (b *bench) newSink() schema.Sink {
	b.Helper()
	s, _, err := b.Outbox.CreateSink(context.Background(), schema.Sink{SinkID: hook, Config: []byte("{}")}, outbox.From{})
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return s
}

// take leases all partitions to a relay.
func (b *bench) take(token string) []outbox.Fence {
	b.Helper()
	v, err := b.Outbox.RelayView(context.Background())
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	held, err := b.Outbox.BeatRelay(context.Background(), outbox.RelayBeat{Token: token, Node: "n1", Take: v.Leases})
	if err != nil || len(held) != schema.Partitions {
		b.Fatalf("%d leases (%v)", len(held), err)
	}
	var out []outbox.Fence
	for _, l := range held {
		out = append(out, outbox.Fence{Partition: l.Partition, Token: l.Token, Epoch: l.Epoch})
	}
	return out
}

func (b *bench) cursor(p uint64) schema.Cursor {
	b.Helper()
	c, ok, err := b.Outbox.Cursor(context.Background(), hook, p)
	if err != nil || !ok {
		b.Fatalf("cursor of partition %d: %v %v", p, ok, err)
	}
	return c
}

// A relay that lost its lease cannot advance cursors, park or trim.
func TestAdvanceChecksTheLease(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.spring("a", 6)
	b.newSink()
	ctx := context.Background()
	first := b.take("r1")
	second := b.take("r2")
	p := b.everything(ofT1)[0].At.Partition
	events, end := b.readAll(outbox.StartOfEvents(p), ofT1, 64)
	adv := outbox.Advance{From: b.cursor(p), To: end, Delivered: 3, Park: []outbox.Park{{Event: events[0], First: true}}}
	if _, err := b.Outbox.AdvanceSink(ctx, first[p], hook, adv); !errors.Is(err, outbox.ErrLeaseLost) {
		t.Fatalf("a relay without its lease: %v", err)
	}
	if err := b.Outbox.ReleaseParked(ctx, first[p], hook, outbox.Released{Retry: outbox.Retry{Key: events[0].Key()}}); !errors.Is(err, outbox.ErrLeaseLost) {
		t.Fatalf("a relay without its lease: %v", err)
	}
	if _, err := b.Outbox.TrimOutbox(ctx, first[p], b.Now().Add(time.Hour)); !errors.Is(err, outbox.ErrLeaseLost) {
		t.Fatalf("a relay without its lease: %v", err)
	}
	if c := b.cursor(p); c != adv.From {
		t.Fatalf("the cursor is %+v, want %+v", c, adv.From)
	}
	c, err := b.Outbox.AdvanceSink(ctx, second[p], hook, adv)
	if err != nil || c.At != end || c.Delivered != 3 || c.Parked != 1 || b.cursor(p) != c {
		t.Fatalf("the cursor is %+v (%v)", c, err)
	}
	if _, err := b.Outbox.AdvanceSink(ctx, second[p], hook, adv); !errors.Is(err, outbox.ErrCursorMoved) {
		t.Fatalf("the same step again: %v", err)
	}
	held, err := b.Outbox.BeatRelay(ctx, outbox.RelayBeat{Token: "r1", Keep: []uint64{0, 1}})
	if err != nil || len(held) != 0 {
		t.Errorf("r1 keeps %v (%v)", held, err)
	}
	held, err = b.Outbox.BeatRelay(ctx, outbox.RelayBeat{Token: "r2", Keep: []uint64{0, 1}, Drop: []uint64{2}})
	if err != nil || len(held) != 2 || held[0].Beat != 1 || held[0].Epoch != 2 {
		t.Errorf("r2 keeps %v (%v)", held, err)
	}
}

// A lease that changed since it was read cannot be acquired.
func TestLeaseTakenOnceOnly(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	ctx := context.Background()
	v, err := b.Outbox.RelayView(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for i, token := range []string{"r1", "r2"} {
		held, err := b.Outbox.BeatRelay(ctx, outbox.RelayBeat{Token: token, Node: token, Take: v.Leases[:4]})
		if want := 4 - 4*i; err != nil || len(held) != want {
			t.Errorf("%s takes %d, want %d (%v)", token, len(held), want, err)
		}
	}
	if v, err = b.Outbox.RelayView(ctx); err != nil || len(v.Members) != 2 || v.Leases[0].Token != "r1" || v.Leases[4].Token != "" {
		t.Errorf("view is %+v (%v)", v, err)
	}
	if _, err := b.Outbox.BeatRelay(ctx, outbox.RelayBeat{Token: "r1", Gone: true, Drop: []uint64{0, 1, 2, 3}, Forget: v.Members}); err != nil {
		t.Fatal(err)
	}
	if v, err = b.Outbox.RelayView(ctx); err != nil || len(v.Members) != 0 || v.Leases[0].Token != "" || v.Leases[0].Epoch != 1 {
		t.Errorf("view is %+v (%v)", v, err)
	}
}

// parkAll parks a partition's first key with all its events.
func (b *bench) parkAll(f []outbox.Fence) (name string, events []*event.Event) {
	b.Helper()
	p := b.everything(&event.Filter{Tenant: "t1", Types: []string{"coffer.reservation.committed.v1"}})[0].At.Partition
	all, end := b.readAll(outbox.StartOfEvents(p), &event.Filter{Tenant: "t1", Types: []string{"coffer.reservation.*"}}, 64)
	name = all[0].Key()
	var parks []outbox.Park
	for _, e := range all {
		if e.Key() == name {
			events = append(events, e)
			parks = append(parks, outbox.Park{Event: e, First: len(parks) == 0, Reason: "no such order", Tries: 5})
		}
	}
	if _, err := b.Outbox.AdvanceSink(context.Background(), f[p], hook, outbox.Advance{From: b.cursor(p), To: end, Park: parks}); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return name, events
}

func TestParkedKeys(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.spring("a", 8)
	b.newSink()
	f := b.take("r1")
	ctx := context.Background()
	name, events := b.parkAll(f)
	p := events[0].At.Partition
	keys, next, err := b.Outbox.ParkedKeys(ctx, hook, db.Page{})
	if err != nil || next != "" || len(keys) != 1 || keys[0].Key != name || keys[0].Reason != "no such order" || keys[0].Tries != 5 || keys[0].Events != 2 || keys[0].Retrying {
		t.Fatalf("parked keys are %+v (%v)", keys, err)
	}
	_, got, err := b.Outbox.ParkedEvents(ctx, hook, p, name, 10)
	if err != nil || len(got) != 2 || got[0].At != events[0].At || got[1].At != events[1].At || got[1].Entry.Type != ledger.EntryCommit {
		t.Fatalf("parked events are %v (%v)", got, err)
	}
	if in, err := b.Outbox.ParkedIn(ctx, hook, name); err != nil || len(in) != 1 || in[0] != p {
		t.Fatalf("parked in %v (%v)", in, err)
	}
	if err := b.Outbox.RetryParked(ctx, hook, p, name); err != nil {
		t.Fatal(err)
	}
	if again, err := b.Outbox.ParkedRetries(ctx, hook, p, 4); err != nil || len(again) != 1 || again[0] != (outbox.Retry{Key: name, Asked: 1}) {
		t.Fatalf("to be tried again: %v (%v)", again, err)
	}
	if err := b.Outbox.RetryParked(ctx, hook, p, name); err != nil { // while the first is in flight
		t.Fatal(err)
	}
	if err := b.Outbox.ReleaseParked(ctx, f[p], hook, outbox.Released{Retry: outbox.Retry{Key: name, Asked: 1}, Failed: true, GiveUp: true}); err != nil {
		t.Fatal(err)
	}
	if again, err := b.Outbox.ParkedRetries(ctx, hook, p, 4); err != nil || len(again) != 1 || again[0] != (outbox.Retry{Key: name, Asked: 2}) {
		t.Fatalf("to be tried once more: %v (%v)", again, err)
	}
	rel := outbox.Released{Retry: outbox.Retry{Key: name, Asked: 2}, Delivered: []event.Position{events[0].At}, Failed: true, GiveUp: true, Reason: "still not"}
	if err := b.Outbox.ReleaseParked(ctx, f[p], hook, rel); err != nil {
		t.Fatal(err)
	}
	keys, _, _ = b.Outbox.ParkedKeys(ctx, hook, db.Page{})
	if len(keys) != 1 || keys[0].Events != 1 || keys[0].Tries != 7 || keys[0].Reason != "still not" || keys[0].Retrying {
		t.Fatalf("parked keys are %+v", keys)
	}
	skipped, err := b.Outbox.SkipParked(ctx, hook, p, name, "known to be wrong", false)
	if err != nil || len(skipped) != 1 || skipped[0] != events[1].At {
		t.Fatalf("skipped %v (%v)", skipped, err)
	}
	record, _, err := b.Outbox.Skipped(ctx, hook, db.Page{})
	if err != nil || len(record) != 1 || record[0].At != events[1].At || record[0].Reason != "known to be wrong" || record[0].Key != name {
		t.Fatalf("the record is %+v (%v)", record, err)
	}
	if c := b.cursor(p); c.Parked != 0 || c.Delivered != 1 {
		t.Fatalf("the cursor is %+v", c)
	}
	wantCode(t, ledger.ParkedNotFound, b.Outbox.RetryParked(ctx, hook, p, name))
	_, err = b.Outbox.SkipParked(ctx, hook, p, name, "again", true)
	wantCode(t, ledger.ParkedNotFound, err)
}

// An event is parked behind its key only while the key is parked, and the cursor stops at the parking limit.
func TestParkingIsChecked(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.spring("a", 8)
	b.newSink()
	f := b.take("r1")
	ctx := context.Background()
	e := b.everything(&event.Filter{Tenant: "t1"})[0]
	p := e.At.Partition
	from := b.cursor(p)
	adv := outbox.Advance{From: from, To: e.At, Park: []outbox.Park{{Event: e}}}
	if _, err := b.Outbox.AdvanceSink(ctx, f[p], hook, adv); !errors.Is(err, outbox.ErrParkedChanged) {
		t.Errorf("joining a key that is not parked: %v", err)
	}
	adv.Park = nil
	for i := range outbox.MaxParked + 1 {
		other := *e
		other.At.Index = uint32(i)
		adv.Park = append(adv.Park, outbox.Park{Event: &other, First: true})
	}
	if _, err := b.Outbox.AdvanceSink(ctx, f[p], hook, adv); !errors.Is(err, outbox.ErrParkedFull) {
		t.Errorf("parking too much: %v", err)
	}
	if c := b.cursor(p); c != from {
		t.Errorf("the cursor is %+v", c)
	}
}

func TestTrimOutbox(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("a", 1, ledger.Policy{}), onBudget(ledger.OpFund, "a", "f", 1_000_000))
	b.orders("a", "o", 300)
	ctx := context.Background()
	p := schema.PartitionOf(ledger.BucketID{Budget: budgetID("a")})
	f := b.take("r1")
	soon := b.Now().Add(time.Second)
	trim := func(before time.Time, want int) {
		t.Helper()
		if n, err := b.Outbox.TrimOutbox(ctx, f[p], before); err != nil || n != want {
			t.Fatalf("trimmed %d, want %d (%v)", n, want, err)
		}
	}
	trim(soon, 0) // no sink
	b.newSink()
	slow, _, err := b.Outbox.CreateSink(ctx, schema.Sink{SinkID: schema.SinkID{Tenant: "t2", Name: "slow"}}, outbox.From{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.Outbox.ChangeSink(ctx, slow.SinkID, 0, func(s *schema.Sink) { s.State = schema.SinkPaused }); err != nil {
		t.Fatal(err)
	}
	all, end := b.readAll(outbox.StartOfEvents(p), ofT1, 64)
	if _, err := b.Outbox.AdvanceSink(ctx, f[p], hook, outbox.Advance{From: b.cursor(p), To: end}); err != nil {
		t.Fatal(err)
	}
	trim(soon, 0) // the paused sink counts
	if err := b.Outbox.RewindSink(ctx, slow.SinkID, outbox.From{Cursors: []event.Position{all[300].At}}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	trim(b.Now(), 0) // too recent
	trim(soon, 256)
	trim(soon, 0) // the slow sink has not passed the next page
	if rest, _ := b.readAll(outbox.StartOfEvents(p), ofT1, 64); len(rest) != len(all)-256 || rest[0].At != all[256].At {
		t.Fatalf("%d events are left", len(rest))
	}
	if rest, _ := b.readAll(all[255].At, ofT1, 64); len(rest) != len(all)-256 {
		t.Fatalf("%d events after the last that was trimmed", len(rest))
	}
	_, err = b.Outbox.ReadEvents(ctx, all[254].At, ofT1, 64)
	wantCode(t, ledger.EventsTrimmed, err)
	wantCode(t, ledger.EventsTrimmed, b.Outbox.RewindSink(ctx, hook, outbox.From{Cursors: []event.Position{all[10].At}}))
	b.Audit()
	id := ledger.BucketID{Budget: budgetID("a")}
	b.Tamper(func(tx kv.Tx) { // delete a pointer that was not trimmed
		rows, _, err := tx.Range(b.Keys.PointersOf(1, p).All(), kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(rows) != 1 {
			t.Errorf("%d pointers (%v)", len(rows), err)
			return
		}
		tx.Clear(rows[0].Key)
	})
	rep, err := b.Auditor().Audit(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	if c := checkOf(rep, "outbox_complete"); c.Problems != 1 || c.Examples[0] != fmt.Sprintf("block 257 of bucket %s has no outbox pointer", id) {
		t.Errorf("the audit says %+v", c)
	}
}

// An audit does not report concurrently trimmed pointers as lost.
func TestAuditWhileTrimming(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("a", 1, ledger.Policy{}), onBudget(ledger.OpFund, "a", "f", 1_000_000))
	b.orders("a", "o", 400)
	b.newSink()
	ctx := context.Background()
	p := schema.PartitionOf(ledger.BucketID{Budget: budgetID("a")})
	f := b.take("r1")
	_, end := b.readAll(outbox.StartOfEvents(p), ofT1, 64)
	if _, err := b.Outbox.AdvanceSink(ctx, f[p], hook, outbox.Advance{From: b.cursor(p), To: end}); err != nil {
		t.Fatal(err)
	}
	trimmed := 0
	rep, err := b.Auditor().Audit(ctx, func(phase string, _ uint64) {
		if phase == "reservations" {
			n, err := b.Outbox.TrimOutbox(ctx, f[p], b.Now().Add(time.Hour))
			if err != nil {
				t.Error(err)
			}
			trimmed += n
		}
	})
	if err != nil || trimmed < 256 {
		t.Fatalf("trimmed %d (%v)", trimmed, err)
	}
	for _, c := range rep.Checks {
		if c.Problems > 0 {
			t.Errorf("%s: %v", c.Name, c.Examples)
		}
	}
	b.Tamper(func(tx kv.Tx) { // move a sink's cursor before the trim mark
		c := schema.Cursor{At: event.Position{Incarnation: 1, Partition: p}}
		tx.Set(b.Keys.Cursor(hook, p), schema.EncodeCursor(&c))
	})
	rep, err = b.Auditor().Audit(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	if c := checkOf(rep, "sinks_complete"); c.Problems != 1 {
		t.Errorf("the audit says %+v", c)
	}
}

// A fully trimmed partition begins at its trim mark, where readers and sinks wait for new events.
func TestBeginningOfATrimmedPartition(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("a", 1, ledger.Policy{}), onBudget(ledger.OpFund, "a", "f", 1_000_000))
	ctx := context.Background()
	p := schema.PartitionOf(ledger.BucketID{Budget: budgetID("a")})
	all, _ := b.readAll(outbox.StartOfEvents(p), ofT1, 64)
	for i := len(all); i < outbox.TrimPage; i++ {
		b.Must(reserve("a", fmt.Sprintf("o-%d", i), 100))
	}
	b.newSink()
	f := b.take("r1")
	all, end := b.readAll(outbox.StartOfEvents(p), ofT1, 64)
	if len(all) != outbox.TrimPage {
		t.Fatalf("%d events, want %d, each in a block of its own", len(all), outbox.TrimPage)
	}
	if _, err := b.Outbox.AdvanceSink(ctx, f[p], hook, outbox.Advance{From: b.cursor(p), To: end}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if n, err := b.Outbox.TrimOutbox(ctx, f[p], b.Now().Add(time.Hour)); err != nil || n != outbox.TrimPage {
		t.Fatalf("trimmed %d (%v)", n, err)
	}
	if _, _, err := b.Outbox.CreateSink(ctx, schema.Sink{SinkID: schema.SinkID{Tenant: "t1", Name: "new"}, Config: []byte("{}")}, outbox.From{}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.Audit() // a new sink does not start before the trim mark
	page, err := b.Outbox.ReadEvents(ctx, outbox.StartOfEvents(p), ofT1, 64)
	if err != nil || len(page.Events) != 0 {
		t.Fatalf("%d events of a trimmed partition (%v)", len(page.Events), storetest.Causes(err))
	}
	if lag, err := b.Outbox.Lag(ctx, page.Next, 10); err != nil || lag.Blocks != 0 {
		t.Fatalf("%d blocks behind %s (%v)", lag.Blocks, page.Next, storetest.Causes(err))
	}
	b.Must(reserve("a", "later", 100))
	if page, err = b.Outbox.ReadEvents(ctx, page.Next, ofT1, 64); err != nil || len(page.Events) != 1 || page.Events[0].Entry.Order != "later" {
		t.Fatalf("%d events after it (%v)", len(page.Events), storetest.Causes(err))
	}
}

// A relay of a deleted sink cannot advance the cursor of a new sink with the same name.
func TestAdvanceOfADeletedSink(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.spring("a", 6)
	b.newSink()
	ctx := context.Background()
	f := b.take("r1")
	p := b.everything(ofT1)[0].At.Partition
	events, end := b.readAll(outbox.StartOfEvents(p), ofT1, 64)
	late := outbox.Advance{From: b.cursor(p), To: end, Delivered: len(events)}
	if err := b.Outbox.DeleteSink(ctx, hook); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.newSink()
	if _, err := b.Outbox.AdvanceSink(ctx, f[p], hook, late); !errors.Is(err, outbox.ErrCursorMoved) {
		t.Errorf("a delivery to the sink before it: %v, want %v", err, outbox.ErrCursorMoved)
	}
	if c := b.cursor(p); c.At != outbox.StartOfEvents(p) || c.Delivered != 0 {
		t.Errorf("the new sink is at %s with %d delivered, and got nothing", c.At, c.Delivered)
	}
}
