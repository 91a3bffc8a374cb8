package facts

import (
	"context"
	"fmt"
	"testing"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
)

// A tenant with a huge backlog of pending facts neither prevents other tenants' orders from being watched nor delays
// them.
func TestWatchedOrdersTakeTurns(t *testing.T) {
	in, err := New(DefaultConfig(), storetest.New(t).Due, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	pending, applied := []fact.Row{{State: fact.Pending}}, []fact.Row{{State: fact.Applied}}
	hot := func(i int) order { return order{"hot", fmt.Sprint(i)} }
	for i := range maxWatched {
		in.updateWatch(hot(i), pending)
		in.updateWatch(hot(i), pending) // a duplicate takes no second slot
	}
	if n := len(in.watched); n != maxWatched/2 {
		t.Errorf("%d orders of the hot tenant are watched, want %d", n, maxWatched/2)
	}
	quiet := order{"quiet", "1"}
	in.updateWatch(quiet, pending)
	saw := func(o order) {
		in.onAccepted(&ledger.Command{Op: ledger.OpCommit, Key: ledger.OrderKey{Tenant: o.tenant, Order: o.id}}, 0)
	}
	for o := range in.watched {
		if o != quiet {
			saw(o)
		}
	}
	saw(quiet)
	first, _ := in.queue.take()
	second, _ := in.queue.take()
	if first.tenant != "hot" || second != quiet {
		t.Errorf("first %v, then %v are settled; want an order of each tenant", first, second)
	}
	rest := 0
	for _, ok := in.queue.take(); ok; _, ok = in.queue.take() {
		rest++
	}
	if rest != maxWaiting-1 {
		t.Errorf("%d more wait, want %d", rest, maxWaiting-1)
	}
	for o := range in.watched {
		in.updateWatch(o, applied)
	}
	if n, slots := len(in.watched), in.watchLimit.InUse(); n != 0 || slots != 0 {
		t.Errorf("%d orders are watched, and %d slots taken, when all is applied", n, slots)
	}
}

// Orders settled by another node stay watched here. Only new orders of the same tenant evict them.
func TestWatchedOrdersMakeRoom(t *testing.T) {
	in, err := New(DefaultConfig(), storetest.New(t).Due, nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	pending := []fact.Row{{State: fact.Pending}}
	for i := range maxWatched {
		in.updateWatch(order{"hot", fmt.Sprint(i)}, pending)
	}
	for i := range maxWatched / 8 {
		in.updateWatch(order{"quiet", fmt.Sprint(i)}, pending)
	}
	hot := func() (n int) {
		for o := range in.watched {
			if o.tenant == "hot" {
				n++
			}
		}
		return n
	}
	for i := range 1000 {
		o := order{"hot", fmt.Sprint("new ", i)}
		in.updateWatch(o, pending)
		if _, ok := in.watched[o]; !ok {
			t.Fatalf("new order %d is not watched", i)
		}
	}
	if n := hot(); n != maxWatched/2 {
		t.Errorf("%d orders of the hot tenant are watched, want %d", n, maxWatched/2)
	}
	if n, want := len(in.watched), maxWatched/2+maxWatched/8; n != want || in.watchLimit.InUse() != int64(want) {
		t.Errorf("%d orders are watched and %d slots taken, want %d", n, in.watchLimit.InUse(), want)
	}
	for o := range in.watched {
		in.updateWatch(o, nil)
	}
	if st := in.watchLimit.Stats(); st.Taken != 0 || st.Tenants != 0 {
		t.Errorf("after all: %+v", st)
	}
}

// Commands for facts count against their tenant. If the tenant has no slots, the fact is stored and applied later.
func TestFactsTakePlacesOfTheirTenant(t *testing.T) {
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	cfg := shard.DefaultConfig()
	cfg.TenantRate = 1
	exec, err := shard.New(cfg, b.st.Store)
	if err != nil {
		t.Fatal(err)
	}
	busy, err := New(DefaultConfig(), b.st.Due, exec, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	b.must(hold("o", 1))
	var cmds []ledger.Command
	for i := range 100 { // uses up 100 seconds of the rate limit
		cmds = append(cmds, reserve(fmt.Sprint("o", i), "coupon", 1))
	}
	for _, r := range exec.DoAll(t.Context(), cmds) {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	payment := paid("o", "p1", 499)
	got, err := busy.Submit(context.Background(), []fact.Fact{payment})
	if err != nil || got[0].Err != nil || got[0].State != fact.Pending {
		t.Fatalf("submitted: %+v, %v", got, err)
	}
	if n := exec.Stats().TenantLimited; n == 0 {
		t.Error("the fact's command took no slot of its tenant")
	}
	if err := b.Settle(context.Background(), "t", "o"); err != nil { // as the scan does
		t.Fatal(err)
	}
	b.wantState(payment, fact.Applied, "")
	b.money(899, 100, 1, 0)
	b.st.Audit()
}
