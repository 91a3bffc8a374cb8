package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

const poison = "t1/reservations/poison-0/coupon"

// A poison event parks its key while 10,000 others pass. Later events of the key queue behind it, and keep their
// order on release.
func TestPoisonParksItsKeyAlone(t *testing.T) {
	t.Parallel()
	testengine.OnEitherClock(t, func(t *testing.T) {
		w := newWorld(t)
		w.add(hook)
		w.to.answers(func(e *event.Event) error {
			if e.Key() == poison {
				return &outbound.RejectedError{Reason: "unknown order"}
			}
			return nil
		})
		r, stop := w.run(testConfig(), w.st.Outbox, "n1")
		w.orders("early", 2500)
		w.orders("poison", 1)
		w.orders("late", 2500)
		n := len(w.ledgerEvents()) - 2
		if n < 10_000 {
			t.Fatalf("only %d others", n)
		}
		w.wait("all others", func() bool { return w.to.count() >= n })
		w.st.Must(storetest.On(ledger.OpReverse, "poison-0", "r", 2)) // queues behind the parked event
		ctx := context.Background()
		var keys []schema.ParkedKey
		w.wait("the reversal to join", func() bool {
			keys = w.parked(hook)
			return len(keys) == 1 && keys[0].Events == 3 && !keys[0].Retrying
		})
		p := keys[0].Partition
		if keys[0].Key != poison || keys[0].Reason != "unknown order" || keys[0].Tries != 5 {
			t.Errorf("parked: %+v", keys[0])
		}
		if err := w.st.Outbox.RetryParked(ctx, hook, p, poison); err != nil {
			t.Fatal(err)
		}
		w.wait("another refusal", func() bool { keys, _, _ = w.st.Outbox.ParkedKeys(ctx, hook, db.Page{}); return keys[0].Tries == 6 })
		if keys[0].Events != 3 || keys[0].Retrying {
			t.Errorf("refused again: %+v", keys[0])
		}
		w.to.answers(nil)
		if err := w.st.Outbox.RetryParked(ctx, hook, p, poison); err != nil {
			t.Fatal(err)
		}
		w.wait("the release", func() bool {
			c, _, err := w.st.Outbox.Cursor(ctx, hook, p)
			return err == nil && c.Parked == 0 && len(w.to.of(hook, poison)) == 3
		})
		// An event that arrives before the key is released in the store would be parked again.
		w.st.Must(storetest.On(ledger.OpReverse, "poison-0", "s", 2))
		w.wait("the next one", func() bool { return len(w.to.of(hook, poison)) == 4 })
		w.check(hook)
		if st := r.Status(ctx); st.Sinks[0].Parked != 3 || st.Sinks[0].Failed != 6 {
			t.Errorf("%d parked and %d failed, want 3 and 6", st.Sinks[0].Parked, st.Sinks[0].Failed)
		}
		stop()
		w.relays.Wait()
	})
}

// A key with transient failures is retried for hours and then needs manual review. Attempts count only while the sink
// accepts other events.
func TestFailingKeyIsTriedAgain(t *testing.T) {
	long.Test(t)
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.add(hook)
		w.to.answers(func(e *event.Event) error {
			switch {
			case w.to.down.Load():
				return &outbound.TransientError{Err: errors.New("connection refused")}
			case e.Key() == poison:
				return &outbound.TransientError{Err: errors.New("answered 500")}
			}
			return nil
		})
		_, stop := w.run(slowConfig(), w.st.Outbox, "n1")
		w.orders("early", 50)
		w.orders("poison", 1)
		ctx := context.Background()
		parked := func() schema.ParkedKey {
			keys, _, err := w.st.Outbox.ParkedKeys(ctx, hook, db.Page{})
			if err != nil || len(keys) != 1 || keys[0].Key != poison || keys[0].Events != 2 || keys[0].Reason != "answered 500" {
				t.Fatalf("parked: %+v (%v)", keys, err)
			}
			return keys[0]
		}
		time.Sleep(time.Minute)
		w.to.down.Store(true)
		before := parked()
		if before.Tries > 2 || !before.Retrying {
			t.Errorf("after a minute without other events: %+v", before)
		}
		time.Sleep(9 * time.Hour) // longer than all retries take
		if k := parked(); k != before {
			t.Errorf("after nine hours in which the sink took nothing: %+v, want %+v", k, before)
		}
		w.to.down.Store(false)
		hours := 0
		for ; parked().Retrying && hours < 48; hours++ {
			for i := range 12 {
				w.orders(fmt.Sprintf("later-%d-%d", hours, i), 1)
				time.Sleep(5 * time.Minute)
			}
		}
		if k := parked(); hours < 3 || hours > 24 || int(k.Tries) != DefaultConfig().FailingTries {
			t.Errorf("given up after %d hours and %d tries", hours, k.Tries)
		}
		w.to.answers(nil)
		time.Sleep(3 * maxKeyBackoff)
		if n := len(w.to.of(hook, poison)); n != 0 {
			t.Errorf("%d events were delivered that wait for a person", n)
		}
		if err := w.st.Outbox.RetryParked(ctx, hook, parked().Partition, poison); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if n := len(w.to.of(hook, poison)); n != 2 {
			t.Errorf("%d events were delivered when a person asked, want 2", n)
		}
		w.check(hook)
		stop()
		w.relays.Wait()
	})
}

// A skipped event is not delivered, but the events behind it are.
func TestSkippedEvent(t *testing.T) {
	t.Parallel()
	testengine.OnEitherClock(t, func(t *testing.T) {
		w := newWorld(t)
		w.add(hook)
		w.to.answers(func(e *event.Event) error {
			if e.Key() == poison && e.Entry.Type == ledger.EntryReserve {
				return &outbound.RejectedError{Reason: "unknown order"}
			}
			return nil
		})
		_, stop := w.run(testConfig(), w.st.Outbox, "n1")
		w.orders("poison", 1)
		ctx := context.Background()
		var keys []schema.ParkedKey
		w.wait("the key to park", func() bool {
			keys, _, _ = w.st.Outbox.ParkedKeys(ctx, hook, db.Page{})
			return len(keys) == 1 && keys[0].Events == 2
		})
		if _, err := w.st.Outbox.SkipParked(ctx, hook, keys[0].Partition, poison, "not for us", false); err != nil {
			t.Fatal(err)
		}
		w.wait("what waited behind", func() bool { return len(w.to.of(hook, poison)) == 1 })
		if got := w.to.of(hook, poison)[0]; got.Entry.Type != ledger.EntryCommit || got.Sequence() != 2 {
			t.Errorf("delivered %s, number %d", got.Type(), got.Sequence())
		}
		stop()
		w.relays.Wait()
	})
}

// A milestone has no block, so its parked row must hold it.
func TestParkedMilestones(t *testing.T) {
	t.Parallel()
	testengine.OnEitherClock(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		orders := schema.Sink{SinkID: hook, Config: []byte("{}"), Filter: event.Filter{Types: []string{"coffer.order.*"}}}
		if _, _, err := w.st.Outbox.CreateSink(ctx, orders, outbox.From{}); err != nil {
			t.Fatal(err)
		}
		w.to.answers(func(e *event.Event) error {
			if e.Milestone.Revision == 1 {
				return &outbound.RejectedError{Reason: "unknown order"}
			}
			return nil
		})
		_, stop := w.run(testConfig(), w.st.Outbox, "n1")
		order := ledger.OrderKey{Tenant: hook.Tenant, Order: "o"}
		w.apply(ledger.BucketID{Budget: budget}, append(purchase(order, 1), purchase(order, 2)...)...)
		var keys []schema.ParkedKey
		w.wait("the key to park", func() bool {
			keys, _, _ = w.st.Outbox.ParkedKeys(ctx, hook, db.Page{})
			return len(keys) == 1 && keys[0].Events == 2
		})
		key := hook.Tenant + "/orders/o"
		if _, err := w.st.Outbox.SkipParked(ctx, hook, keys[0].Partition, key, "not for us", false); err != nil {
			t.Fatal(err)
		}
		w.wait("what waited behind", func() bool { return len(w.to.of(hook, key)) == 1 })
		if got := w.to.of(hook, key)[0]; got.Milestone.Revision != 2 || got.At.Index != 1 {
			t.Errorf("delivered %+v as %s", got.Milestone, got.ID())
		}
		if skipped, _, err := w.st.Outbox.Skipped(ctx, hook, db.Page{}); len(skipped) != 1 || err != nil {
			t.Errorf("skipped %v, %v", skipped, err)
		}
		stop()
		w.relays.Wait()
		w.st.Audit()
	})
}

// At the parked limit the sink stops and reports why. It resumes without loss when there is room.
func TestTooManyParked(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.add(hook)
		w.to.answers(func(e *event.Event) error {
			if strings.HasPrefix(e.Entry.Order, "bad") {
				return &outbound.RejectedError{Reason: "unknown order"}
			}
			return nil
		})
		cfg := testConfig()
		cfg.Tries, cfg.MaxParked = 1, maxBatch
		ctx := context.Background()
		w.addLone()
		reserve := func(prefix string, n int) {
			var cmds []ledger.Command
			for i := range n {
				cmds = append(cmds, storetest.Reserve("lone", fmt.Sprint(prefix, "-", i), 1))
			}
			w.apply(lone, cmds...)
		}
		for i := range 11 {
			reserve("bad"+string(rune('0'+i)), 100)
		}
		reserve("good", 100)
		_, stop := w.run(cfg, w.st.Outbox, "n1")
		time.Sleep(time.Minute)
		reserve("last", 1) // a success shows that the sink itself is healthy
		var full schema.Cursor
		w.wait("the sink to stand still", func() bool {
			cursors, err := w.st.Outbox.Cursors(ctx, hook)
			if err != nil {
				t.Fatal(err)
			}
			for _, full = range cursors {
				if strings.Contains(full.Trouble, "and more are refused (allowed: 1024)") {
					return true
				}
			}
			return false
		})
		if full.Parked > maxBatch || full.Parked < maxBatch-uint64(cfg.Batch) {
			t.Errorf("%d events are parked", full.Parked)
		}
		w.to.answers(nil)
		p := db.Page{Size: db.MaxPageSize}
		keys, _, err := w.st.Outbox.ParkedKeys(ctx, hook, p)
		if err != nil || uint64(len(keys)) != min(full.Parked, db.MaxPageSize) {
			t.Fatal(len(keys), err)
		}
		for _, k := range keys {
			if _, err := w.st.Outbox.SkipParked(ctx, hook, k.Partition, k.Key, "room", true); err != nil {
				t.Fatal(err)
			}
		}
		goods := func() (n int) {
			w.to.mu.Lock()
			defer w.to.mu.Unlock()
			for k := range w.to.order {
				if strings.Contains(k, "/good") {
					n++
				}
			}
			return n
		}
		w.wait("the good ones", func() bool { return goods() == 100 })
		stop()
		w.relays.Wait()
	})
}

// Retrying parked events also makes room, so a sink at the limit resumes.
func TestRetryWhileFull(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.add(hook)
		w.to.answers(func(e *event.Event) error {
			if strings.HasPrefix(e.Entry.Order, "bad") {
				return &outbound.RejectedError{Reason: "unknown order"}
			}
			return nil
		})
		cfg := testConfig()
		cfg.Tries, cfg.MaxParked, cfg.Batch = 1, maxBatch, 128
		w.addLone()
		for block := range 10 {
			var cmds []ledger.Command
			for i := range 120 {
				cmds = append(cmds, storetest.Reserve("lone", fmt.Sprintf("bad-%d-%d", block, i), 1))
			}
			w.apply(lone, cmds...)
		}
		w.st.Must(storetest.Reserve("lone", "good", 1)) // a success shows that the sink itself is healthy
		_, stop := w.run(cfg, w.st.Outbox, "n1")
		time.Sleep(time.Minute)
		w.st.Must(storetest.Reserve("lone", "last", 1))
		ctx := context.Background()
		w.wait("the sink to stand still", func() bool {
			cursors, err := w.st.Outbox.Cursors(ctx, hook)
			if err != nil {
				t.Fatal(err)
			}
			return slices.ContainsFunc(cursors, func(c schema.Cursor) bool { return strings.Contains(c.Trouble, "and more are refused") })
		})
		keys, _, err := w.st.Outbox.ParkedKeys(ctx, hook, db.Page{Size: db.MaxPageSize})
		if err != nil || len(keys) < 512 {
			t.Fatal(len(keys), err)
		}
		w.to.answers(nil)
		keys = keys[:10*maxConcurrentRetries]
		asked := time.Now()
		for _, k := range keys {
			if err := w.st.Outbox.RetryParked(ctx, hook, k.Partition, k.Key); err != nil {
				t.Fatal(err)
			}
		}
		w.wait("what was tried again", func() bool {
			return !slices.ContainsFunc(keys, func(k schema.ParkedKey) bool { return len(w.to.of(hook, k.Key)) != 1 })
		})
		if took := time.Since(asked); took > 2*time.Minute {
			t.Errorf("%d keys were tried again in %s", len(keys), took)
		}
		stop()
		w.relays.Wait()
	})
}
