package relay

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// While one event fails in any way, more than a window of other events in its partition arrive within two seconds of
// their commit, with default settings. The failing key's events arrive in order once the receiver accepts them.
func TestOneFailingEventHoldsUpNoOther(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for i, f := range failures {
		orders := DefaultConfig().Batch * 2 / 3 // two events each; a tenth come before the failing event
		if i == 0 {
			orders = maxWindow * 2 / 3
		}
		t.Run(f.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				w := newWorld(t)
				w.addLone()
				s, end := w.openShop()
				s.failOn("poison", f.handle, f.instead)
				_, stop := w.run(DefaultConfig(), w.st.Outbox, "n1")
				time.Sleep(time.Second) // wait for the leases
				s.set(func() { s.delay = 0 })
				w.pace("early", orders/10)
				w.spend("poison", 0, 1)
				w.pace("late", orders-orders/10)
				time.Sleep(2 * time.Second)
				if n := s.orders(t, "early") + s.orders(t, "late"); n != 2*orders {
					t.Errorf("%d of %d other events arrived within 2 s of the last commit", n, 2*orders)
				}
				if delay, key := s.latest(); delay > 2*time.Second {
					t.Errorf("an event of %s arrived %s after its commit, want at most 2 s", key, delay)
				}
				s.failOn("none", nil, nil)
				if f.refused {
					w.retryAll(webhookID)
				}
				time.Sleep(time.Minute)
				if n := s.orders(t, "poison"); n != 2 {
					t.Errorf("%d events of the failing key arrived, want 2", n)
				}
				stop()
				w.relays.Wait()
				end()
				synctest.Wait()
			})
		})
	}
}

// More than a batch of consecutive failing keys at the head of a partition does not block the sink. Their events
// arrive once the receiver accepts them, even after a relay restart.
func TestManyFailingKeysHoldUpNoOther(t *testing.T) {
	long.Test(t)
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		const failing, orders = 600, 600
		w := newWorld(t)
		w.addLone()
		s, end := w.openShop()
		s.failOn("poison", func() error { return errors.New("no such order") }, nil)
		_, stop := w.run(DefaultConfig(), w.st.Outbox, "n1")
		time.Sleep(time.Second)
		s.set(func() { s.delay = 0 })
		for i := 0; i < failing; i += 50 {
			w.spend("poison", i, i+50)
		}
		w.pace("other", orders)
		time.Sleep(2 * time.Second)
		delay, _ := s.latest()
		if n := s.orders(t, "other"); n != 2*orders || delay > 2*time.Second {
			t.Errorf("%d of %d other events arrived, the latest %s after its commit, want at most 2 s", n, 2*orders, delay)
		}
		if n := len(w.parked(webhookID)); n != failing {
			t.Errorf("%d keys are parked, want %d", n, failing)
		}
		stop()
		w.relays.Wait()
		s.failOn("none", nil, nil)
		w.spend("other", orders, orders+1)
		_, stop = w.run(DefaultConfig(), w.st.Outbox, "n2")
		time.Sleep(10 * time.Second)
		if n := s.orders(t, ""); n != 2*(failing+orders+1) {
			t.Errorf("%d events of orders arrived, want %d", n, 2*(failing+orders+1))
		}
		if n := len(w.parked(webhookID)); n != 0 {
			t.Errorf("%d keys are parked after their events arrived", n)
		}
		stop()
		w.relays.Wait()
		end()
	})
}

// A sink that accepts nothing backs off and is probed. Nothing is parked, and after recovery all events arrive in
// order, for any kind of failure and even after a relay restart.
func TestFailingSinkRests(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, f := range failures {
		t.Run(f.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				w := newWorld(t)
				w.addLone()
				s, end := w.openShop()
				_, stop := w.run(DefaultConfig(), w.st.Outbox, "n1")
				w.pace("early", 100)
				time.Sleep(2 * tick) // a success after the first failure would rightly park its key
				s.failOn("", f.handle, f.instead)
				w.pace("late", 300)
				time.Sleep(2 * time.Minute)
				stop()
				w.relays.Wait()
				_, stop = w.run(slowConfig(), w.st.Outbox, "n2")
				s.set(func() { s.calls = 0 })
				time.Sleep(20 * time.Minute)
				if n := s.requests(); n > 680 { // each pending event once, then one probe at most every 15 s
					t.Errorf("%d requests in 20 minutes in which the sink took nothing", n)
				}
				if keys := w.parked(webhookID); len(keys) > 0 {
					t.Errorf("%d keys are parked: %+v", len(keys), keys[0])
				}
				s.failOn("none", nil, nil)
				time.Sleep(time.Minute)
				if n := s.orders(t, ""); n != 2*400 {
					t.Errorf("%d events of orders arrived, want %d", n, 2*400)
				}
				stop()
				w.relays.Wait()
				end()
			})
		})
	}
}

// Keys parked by an earlier version still need manual review. Later events queue behind them in order.
func TestKeysParkedByAnEarlierVersion(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		ctx := context.Background()
		w := newWorld(t)
		w.addLone()
		w.add(hook)
		w.spend("poison", 0, 1)
		view, err := w.st.Outbox.RelayView(ctx)
		if err != nil {
			t.Fatal(err)
		}
		held, err := w.st.Outbox.BeatRelay(ctx, outbox.RelayBeat{Token: "old", Take: view.Leases})
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range held { // as the earlier version did: the rejected event first, with no retry flag
			page, err := w.st.Outbox.ReadEvents(ctx, outbox.StartOfEvents(l.Partition), &event.Filter{Tenant: "t1"}, outbox.MaxEventBlocks)
			if err != nil {
				t.Fatal(err)
			}
			a := outbox.Advance{To: page.Next}
			for _, e := range page.Events {
				if e.Entry.Order == "poison-0" {
					a.Park = append(a.Park, outbox.Park{Event: e, First: len(a.Park) == 0, Reason: "unknown order", Tries: 5})
				}
			}
			if a.From, _, err = w.st.Outbox.Cursor(ctx, hook, l.Partition); err != nil {
				t.Fatal(err)
			}
			if _, err := w.st.Outbox.AdvanceSink(ctx, outbox.Fence{Partition: l.Partition, Token: "old", Epoch: l.Epoch}, hook, a); err != nil {
				t.Fatal(err)
			}
		}
		_, stop := w.run(slowConfig(), w.st.Outbox, "n1")
		time.Sleep(time.Minute)
		w.st.Must(storetest.On(ledger.OpReverse, "poison-0", "r", 2))
		time.Sleep(3 * maxKeyBackoff)
		keys := w.parked(hook)
		if len(keys) != 1 || keys[0].Events != 3 || keys[0].Retrying || keys[0].Tries != 5 || len(w.to.of(hook, poison)) != 0 {
			t.Fatalf("parked: %+v, %d events delivered", keys, len(w.to.of(hook, poison)))
		}
		w.retryAll(hook)
		time.Sleep(time.Minute)
		var got []uint64
		for _, e := range w.to.of(hook, poison) {
			got = append(got, e.Sequence())
		}
		if !slices.Equal(got, []uint64{1, 2, 3}) || len(w.parked(hook)) != 0 {
			t.Errorf("delivered are events %v, want 1, 2 and 3", got)
		}
		stop()
		w.relays.Wait()
	})
}
