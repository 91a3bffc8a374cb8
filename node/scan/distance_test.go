package scan

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/payments"
)

const farWallets = 200

// farLedger is a node's executors on a store whose distance a test sets once its data is in place.
type farLedger struct {
	*storetest.Store
	engine   *distant.Store
	exec     Executor
	payments *payments.Payments
}

// newFarLedger returns a ledger with the budget "hot" and farWallets funded wallets.
func newFarLedger(t *testing.T) *farLedger {
	engine := testengine.Distant(t, testengine.Embedded(t, vfs.NewMem(), nil), 0)
	st := storetest.Open(t, engine, store.Options{})
	chain, err := executors.New(executors.DefaultConfig(), st.Store, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { chain.Shard.Drain(context.Background()) })
	l := &farLedger{st, engine, chain.Internal, payments.New(st.Due, chain.Facts, chain.Internal, nil, zerolog.Nop())}
	st.Must(storetest.Create("hot", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "hot", "hot", 1e6))
	l.each(func(w string) ledger.Command {
		return ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: storetest.Budget(w), Currency: "BRL"}
	})
	l.each(func(w string) ledger.Command { return storetest.OnBudget(ledger.OpFund, w, w, 100) })
	return l
}

// each runs one command for each wallet.
func (l *farLedger) each(command func(wallet string) ledger.Command) {
	l.Helper()
	var cmds []ledger.Command
	for i := range farWallets {
		cmds = append(cmds, command(fmt.Sprint("w", i)))
	}
	for _, r := range l.exec.DoAll(context.Background(), cmds) {
		if r.Err != nil {
			l.Fatal(r.Err)
		}
	}
}

// trips returns how many successive round trips a pass waits for.
func (l *farLedger) trips(pass func(context.Context) error) int {
	l.Helper()
	const trip = 50 * time.Millisecond
	l.engine.SetRoundTrip(trip)
	defer l.engine.SetRoundTrip(0)
	start := time.Now()
	if err := pass(db.WithRemoteStore(context.Background())); err != nil {
		l.Fatal(err)
	}
	return int(time.Since(start) / trip)
}

func holdWallet(w string) ledger.Command {
	key := ledger.OrderKey{Tenant: "t1", Order: w, Benefit: ledger.ChargeBenefit}
	return ledger.Command{Op: ledger.OpHold, Key: key, Budget: storetest.Budget(w), Amount: 5, Currency: "BRL", TTL: time.Minute}
}

func holdCart(w string) ledger.Command {
	cart := &ledger.OrderCommand{Revision: 1, Benefits: []ledger.CartBenefit{
		{Key: "card", Budget: storetest.Budget(w), Amount: 5, Currency: "BRL", Wallet: true},
		{Key: "coupon", Budget: storetest.Budget("hot"), Amount: 5, Currency: "BRL"},
	}}
	cart.Lines, cart.Total, cart.Currency = []ledger.PricedLine{{ID: "hat", Quantity: 1, Price: 100}}, new(int64(100)), "BRL"
	return ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: "t1", Order: w}, Order: cart, TTL: time.Minute}
}

func subscribe(w string) ledger.Command {
	c := storetest.OnBudget(ledger.OpSetPlan, w, "plan-"+w, 7)
	c.Currency, c.Terms = "BRL", &ledger.Terms{Name: "pro", Per: ledger.PerDay}
	c.Terms.Starts = time.Now().Add(time.Minute - 24*time.Hour).Truncate(time.Second)
	return c
}

func extendHold(w string) ledger.Command {
	return ledger.Command{Op: ledger.OpExtend, Key: holdWallet(w).Key, ID: "more", TTL: 10 * time.Minute}
}

// One pass finishes what 200 wallets have due. At 50 ms, 40 round trips are two seconds.
func TestExpiryKeepsUpAtADistance(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	type commands = []func(string) ledger.Command
	for name, c := range map[string]struct {
		commands         commands
		due              time.Duration
		expired, skipped uint64
		maxTrips         int
	}{
		"holds":    {commands{holdWallet}, time.Minute, farWallets, 0, 40},
		"carts":    {commands{holdCart}, time.Minute, 2 * farWallets, 0, 40},
		"renewals": {commands{subscribe}, time.Minute + ledger.RenewalSpread, farWallets, 0, 40},
		"extended": {commands{holdWallet, extendHold}, time.Minute, 0, farWallets, 60},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				l := newFarLedger(t)
				for _, command := range c.commands {
					l.each(command)
				}
				e, err := New(DefaultConfig(), l.Store, l.exec, zerolog.Nop())
				if err != nil {
					t.Fatal(err)
				}
				e.BeforeExpire(l.payments.ExtendHolds)
				time.Sleep(c.due + time.Second)
				trips := l.trips(e.Pass)
				t.Logf("%d round trips", trips)
				s := e.Status(t.Context())
				if trips > c.maxTrips || s.Expired != c.expired || s.Skipped != c.skipped || s.OldestOverdue != 0 {
					t.Errorf("%d round trips, want at most %d; %+v", trips, c.maxTrips, s)
				}
				l.Audit()
			})
		})
	}
}

// A revision leaves its predecessor's index row behind. That row must not expire a hold that falls due after the
// scanner has looked for its payment.
func TestOutdatedRowExpiresNothing(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newFarLedger(t)
		l.each(holdCart)
		time.Sleep(30 * time.Second)
		l.each(func(wallet string) ledger.Command {
			c := holdCart(wallet)
			c.Order.Revision = 2
			return c
		})
		e, err := New(DefaultConfig(), l.Store, l.exec, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		e.BeforeExpire(func(context.Context, []schema.DueKey) error {
			time.Sleep(time.Minute)
			return nil
		})
		time.Sleep(35 * time.Second)
		var outdated []schema.DueBlock
		for slot := range uint64(schema.ExpirySlots) {
			blocks, err := l.DueBlocks(t.Context(), slot, schema.DueBlock{}, 2*farWallets)
			if err != nil {
				t.Fatal(err)
			}
			outdated = append(outdated, blocks...)
		}
		err = e.expire(t.Context(), outdated)
		if s := e.Status(t.Context()); err != nil || s.Expired != 0 || s.Skipped != 2*farWallets {
			t.Errorf("%v: %+v", err, s)
		}
		l.Audit()
	})
}

// A pass may take longer than stall_after, as long as holds return.
func TestScannerThatMakesProgressIsReady(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	for _, rate := range []int{DefaultConfig().Rate, 2} {
		synctest.Test(t, func(t *testing.T) {
			l := newFarLedger(t)
			l.each(holdWallet)
			cfg := DefaultConfig()
			cfg.Rate, cfg.CatchUpRate = rate, rate
			e, err := New(cfg, l.Store, l.exec, zerolog.Nop())
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
			l.engine.SetRoundTrip(70 * time.Millisecond)
			go e.Run(t.Context())
			for second := range 120 {
				time.Sleep(time.Second)
				if err := e.Ready(); err != nil {
					t.Fatalf("at rate %d, after %d s: %v", rate, second, err)
				}
			}
			if s := e.Status(t.Context()); s.Expired != farWallets {
				t.Errorf("at rate %d: %+v", rate, s)
			}
		})
	}
}

// The other scanners overlap their tenants, buckets and partitions too. One after another, each would take at least
// three round trips.
func TestOtherScannersAtADistance(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const tenants = 32
		l, log := newFarLedger(t), zerolog.Nop()
		lists, _ := NewLists(DefaultListsConfig(), l.Lists, log)
		reconcile, _ := NewReconcile(DefaultReconcileConfig(), l.Reconciler, log)
		integrity, _ := NewIntegrity(DefaultIntegrityConfig(), l.Auditor(), l.Reconciler, l.exec, log)
		polls, _ := NewPayments(DefaultWorkConfig(), l.Due, l.payments.PollDue, log)
		for more := true; more; {
			_, more, _ = l.Lists.Follow(t.Context())
		}
		l.each(holdWallet)
		for i := range tenants {
			r := payment.Request{Tenant: fmt.Sprint("shop", i), ID: "p", Order: "o", Amount: 1, Currency: "BRL", Channel: "acme"}
			if _, err := l.Due.StartPayment(t.Context(), r.Normalize()); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Hour)
		for _, c := range []struct {
			loop  *loop
			items int
		}{
			{&lists.loop, schema.Partitions},
			{&reconcile.loop, schema.Partitions},
			{&integrity.incremental.loop, farWallets},
			{&polls.loop, tenants},
		} {
			trips := l.trips(c.loop.once)
			t.Logf("%s: %d round trips", c.loop.name, trips)
			if trips < 10 || trips >= 3*c.items {
				t.Errorf("%s: %d round trips for %d items", c.loop.name, trips, c.items)
			}
		}
	})
}

// A row that fails the group of a round keeps no other slot's hold from expiring.
func TestFailureIsConfinedToItsSlot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		for slot := range uint64(schema.ExpirySlots) {
			w.hold(slot, time.Now(), fmt.Sprint(slot))
		}
		w.panics = []string{"17"}
		err := w.expiry(t, DefaultConfig()).Pass(t.Context())
		if fmt.Sprint(err) != "expiry slot 17: panic: a fault" || w.left() != 1 {
			t.Errorf("%d rows left; %v", w.left(), err)
		}
	})
}
