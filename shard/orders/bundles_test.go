package orders

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const bundledWallets = ledger.MaxCartBenefits - 1

// bundleShop sells carts with many wallets, and follows their events.
type bundleShop struct {
	*shop
	orders int
	// events holds each partition's untrimmed events, up to its cursor.
	events  [schema.Partitions][]*event.Event
	cursors [schema.Partitions]event.Position
	last    map[ledger.BudgetID]uint64
}

func newBundleShop(t *testing.T) *bundleShop {
	t.Helper()
	s := &bundleShop{shop: openShop(t, storetest.New(t)), last: map[ledger.BudgetID]uint64{}}
	s.budget("A", 1, 100_000)
	for i := range bundledWallets {
		s.wallet(fmt.Sprint("W", i), 100_000)
	}
	for p := range s.cursors {
		s.cursors[p] = outbox.StartOfEvents(uint64(p))
	}
	return s
}

// sell holds a cart with the first few wallets.
func (s *bundleShop) sell(wallets int) {
	cart := []ledger.CartBenefit{from("A", 1)}
	for i := range wallets {
		cart = append(cart, card(fmt.Sprint("W", i), 1))
	}

	s.orders++
	s.Clock.Advance(time.Second)
	s.must(own(fmt.Sprint("o", s.orders), 1, cart...))
}

func (s *bundleShop) bundles() []kv.KeyValue { return s.Rows(s.Keys.Bundles().All()) }

func (s *bundleShop) read(cursor event.Position, blocks int) (events []*event.Event, end event.Position) {
	s.t.Helper()
	for {
		page, err := s.Outbox.ReadEvents(s.t.Context(), cursor, &event.Filter{Tenant: tenant}, blocks)
		s.check(err)
		events, cursor = append(events, page.Events...), page.Next
		if !page.More {
			return events, cursor
		}
	}
}

// catchUp requires each entry once, in order and in its bucket's partition.
func (s *bundleShop) catchUp(blocks int) {
	s.t.Helper()
	unread := s.unread()
	for p, cursor := range s.cursors {
		events, end := s.read(cursor, blocks)
		wantValue(s.t, "unread", unread[p], end != cursor)

		for _, e := range events {
			s.last[e.Bucket.Budget]++
			wantValue(s.t, "entry of "+e.Bucket.String(), e.Entry.Seq, s.last[e.Bucket.Budget])
			wantValue(s.t, "partition", uint64(p), schema.PartitionOf(e.Bucket))
		}
		s.events[p], s.cursors[p] = append(s.events[p], events...), end
	}
}

func (s *bundleShop) unread() (unread []bool) {
	s.Tamper(func(tx kv.Tx) {
		var err error
		unread, err = s.Outbox.Unread(tx, s.cursors[:])
		s.check(err)
	})
	return unread
}

func (s *bundleShop) wantAllEntries() {
	s.t.Helper()
	wantValue(s.t, "budgets with events", len(s.last), 1+bundledWallets)
	for id, last := range s.last {
		wantValue(s.t, "events of "+id.String(), int(last), len(s.AllEntries(id)))
	}
}

func (s *bundleShop) wantAfter(what string, cursor event.Position, want []*event.Event) {
	s.t.Helper()
	got, _ := s.read(cursor, 3)
	if !slices.EqualFunc(got, want, func(a, b *event.Event) bool { return a.At == b.At }) {
		s.t.Fatalf("%d events follow %s at %s, want %d others", len(got), what, cursor, len(want))
	}
}

func since(events []*event.Event, t time.Time) []*event.Event {
	return slices.DeleteFunc(slices.Clone(events), func(e *event.Event) bool { return e.Time.Before(t) })
}

func (s *bundleShop) trim(p uint64, before time.Time) {
	for trimmed := 1; trimmed > 0; {
		var err error
		trimmed, err = s.Outbox.TrimConsumed(s.t.Context(), p, before)
		s.check(err)
	}
	s.events[p] = since(s.events[p], before)
}

// checkCursors reads a partition from each kind of cursor.
func (s *bundleShop) checkCursors(p uint64, t time.Time) {
	s.t.Helper()
	events := s.events[p]
	s.wantAfter("the start", outbox.StartOfEvents(p), events)
	if middle := len(events) / 2; middle > 0 {
		s.wantAfter("an event", events[middle].At, events[middle+1:])
	}

	at, err := s.Outbox.EventsAt(s.t.Context(), p, t)
	s.check(err)
	s.wantAfter("a time", at, since(events, t))

	end, err := s.Outbox.EndOfEvents(s.t.Context(), p)
	s.check(err)
	wantValue(s.t, "end", end, s.cursors[p])
}

func TestBundlesKeepEventsAndCursors(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s, random := newBundleShop(t), rand.New(rand.NewPCG(seed, 0))
			someTime := func() time.Time { return s.Now().Add(-time.Duration(random.IntN(12)-1) * time.Second) }

			for step := range 30 {
				if step%12 == 11 {
					_, _, err := s.Cluster.NextIncarnation(t.Context())
					s.check(err)
				}
				for range random.IntN(4) {
					s.sell(random.IntN(bundledWallets + 1))
				}
				s.catchUp(1 + random.IntN(3))

				for range 4 {
					s.trim(random.Uint64N(schema.Partitions), someTime())
					s.checkCursors(random.Uint64N(schema.Partitions), someTime())
				}
			}
			s.wantAllEntries()
			s.Audit()

			s.sell(bundledWallets)
			for p := range uint64(schema.Partitions) {
				s.trim(p, s.Now().Add(time.Second))
			}
			wantValue(t, "bundles after all partitions are trimmed", len(s.bundles()), 1)
			s.Audit()
		})
	}
}

func TestLargeBatchHasSeveralBundles(t *testing.T) {
	t.Parallel()
	s := newBundleShop(t)
	var cmds []ledger.Command
	for i := range 150 {
		id := fmt.Sprint("X", i)
		s.wallet(id, 10)
		cmds = append(cmds, own(id, 1, from("A", 1), card(id, 1)))
	}
	s.applyTogether("A", cmds)
	wantValue(t, "bundles", len(s.bundles()), 3)

	s.catchUp(1)
	for _, c := range cmds {
		wantValue(t, "events of wallet "+c.Key.Order, s.last[storetest.Budget(c.Key.Order)], 3)
	}
	s.Audit()
}

func TestLostBundleIsFoundAndRestored(t *testing.T) {
	t.Parallel()
	s := newBundleShop(t)
	for range 3 {
		s.sell(bundledWallets)
	}
	lost := s.bundles()[1]

	s.Set(lost.Key, lost.Value[:len(lost.Value)-1])
	s.wantFinding("outbox bundle")
	s.Drop(lost.Key)
	s.wantFinding("outbox_complete")

	const secondHold = 4
	budgets := []string{"A"}
	for i := range bundledWallets {
		budgets = append(budgets, fmt.Sprint("W", i))
	}
	for _, name := range budgets {
		restored, err := s.Outbox.Restore(t.Context(), ledger.BucketID{Budget: storetest.Budget(name)}, secondHold)
		s.check(err)
		wantValue(t, "restored events", restored, 1)
	}
	s.catchUp(2)
	s.wantAllEntries()
	s.Audit()
}

func TestAuditMergesPagesOfBundles(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newBundleShop(t)
	for range 520 {
		s.sell(8)
		s.sell(1)
	}
	s.Audit()

	bundles := s.bundles()
	s.Set(bundles[518].Key, bundles[519].Value)
	s.Set(bundles[519].Key, bundles[518].Value)
	s.wantFinding("comes after the pointer")
}
