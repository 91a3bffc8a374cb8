package blackbox

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// farBench is a store whose round trips are counted.
type farBench struct {
	*bench
	far *distant.Store
}

func newFarBench(t *testing.T) *farBench {
	t.Helper()
	s := storetest.New(t)
	far := testengine.Distant(t, s.Engine, 0)
	return &farBench{&bench{Store: s.OpenPeer(far, store.Options{Archive: &storetest.Files{}})}, far}
}

// costs checks that call returns the number of items wanted within the given number of round trips.
func (b *farBench) costs(name string, trips, want int, call func() (int, error)) {
	b.Helper()
	var got int
	var err error
	counts := b.far.Measure(func() { got, err = call() })
	if err != nil || got != want || counts.Trips() > trips {
		b.Errorf("%s: %d items with %+v, %s; want %d in %d trips", name, got, counts, storetest.Causes(err), want, trips)
	}
}

// history creates a budget with one bucket and reserves n orders in a block each, one a second.
func (b *farBench) history(budget string, n int) {
	b.Helper()
	b.Must(create(budget, 1, ledger.Policy{}), onBudget(ledger.OpFund, budget, budget+"-f", 1_000_000))
	for i := range n {
		b.Clock.Advance(time.Second)
		b.Batch(ledger.BucketID{Budget: budgetID(budget)}, reserve(budget, fmt.Sprint(budget, "-", i), 1))
	}
}

func TestRoundTripsOfLedgerReads(t *testing.T) {
	t.Parallel()
	b, ctx := newFarBench(t), t.Context()
	b.history("long", 300)
	id, p := budgetID("long"), schema.PartitionOf(ledger.BucketID{Budget: budgetID("long")})
	second := func(n int) time.Time { return storetest.Start.Add(time.Duration(n) * time.Second) }
	b.costs("entries", 6, 302, func() (int, error) {
		all, _, err := b.Entries(ctx, id, nil, db.Page{Size: db.MaxPageSize})
		return len(all), err
	})
	b.costs("spending", 11, 100, func() (right int, err error) {
		at := make([]time.Time, 100)
		for i := range at {
			at[i] = second(3 * i)
		}
		_, balances, err := b.Spending(ctx, id, at)
		for i := range balances {
			if balances[i].Reserved == int64(3*i) {
				right++
			}
		}
		return right, err
	})
	var from event.Position
	b.costs("events at a time", 23, 0, func() (_ int, err error) {
		from, err = b.Outbox.EventsAt(ctx, p, second(251))
		return 0, err
	})
	b.costs("events", 5, 50, func() (int, error) {
		page, err := b.Outbox.ReadEvents(ctx, from, &event.Filter{Tenant: "t1"}, outbox.MaxEventBlocks)
		return len(page.Events), err
	})
	b.costs("blocks", 6, 50, func() (int, error) {
		page, err := b.Outbox.ReadBlocks(ctx, from, 400)
		return len(page.Blocks), err
	})
	b.costs("trim", 11, 101, func() (int, error) { return b.Outbox.TrimConsumed(ctx, p, second(100)) })
}

// A large first block must not make the reader fetch the small ones after it a few at a time.
func TestRoundTripsOfUnevenBlocks(t *testing.T) {
	t.Parallel()
	b, bucket := newFarBench(t), ledger.BucketID{Budget: budgetID("uneven")}
	b.history("uneven", 0)
	from, err := b.Outbox.EndOfEvents(t.Context(), schema.PartitionOf(bucket))
	if err != nil {
		t.Fatal(err)
	}
	large := make([]ledger.Command, 300)
	for i := range large {
		large[i] = reserve("uneven", fmt.Sprint("large-", i), 1)
	}
	b.Batch(bucket, large...)
	for i := range 60 {
		b.Batch(bucket, reserve("uneven", fmt.Sprint("small-", i), 1))
	}
	b.costs("blocks", 10, 61, func() (int, error) {
		page, err := b.Outbox.ReadBlocks(t.Context(), from, 360)
		return len(page.Blocks), err
	})
}

func TestRoundTripsOfReconciliation(t *testing.T) {
	t.Parallel()
	b, ctx := newFarBench(t), t.Context()
	b.history("spring", 0)
	for i := range reconciler.MaxOrders {
		inSpring(b.Store, holdOrder(fmt.Sprint("o", i), "coupon"))
	}
	var orders []reconciler.Key
	b.costs("all orders", 4, reconciler.MaxOrders, func() (_ int, err error) {
		orders, _, err = b.Reconciler.All(ctx, "t1", db.Page{Size: db.MaxPageSize})
		return len(orders), err
	})
	cancelled := reconciler.Look{Files: map[reconciler.Key]*difference.Line{}}
	for _, k := range orders {
		cancelled.Files[k] = &difference.Line{State: difference.Cancelled}
	}
	compare := func() (n int, err error) {
		results, _, err := b.Reconciler.Orders(ctx, orders, cancelled)
		for _, r := range results {
			n += len(r.Differences)
		}
		return n, err
	}

	// One round of each comparison finds out which of the budgets are wallets.
	b.costs("new differences", 4+5*len(orders), len(orders), compare)
	b.costs("known differences", 6, len(orders), compare)
	b.costs("orders with open cases", 3, len(orders), func() (int, error) {
		open, _, err := b.Reconciler.Open(ctx, nil)
		return len(open), err
	})
}

// The audit and the archiver take no round trip for each order or bucket.
func TestRoundTripsOfAuditAndArchive(t *testing.T) {
	t.Parallel()
	b, ctx := newFarBench(t), t.Context()
	const orders = 100
	b.Must(create("wide", 64, ledger.Policy{}), onBudget(ledger.OpFund, "wide", "f", 1_000_000))
	for i := range orders {
		c := reserve("wide", fmt.Sprint("o-", i), 100)
		c.Quote = &ledger.Quote{Lines: []ledger.QuoteLine{{ID: "hat", Quantity: 1, Amount: 100}}}
		b.Must(c, on(ledger.OpCommit, c.Key.Order, "", 0))
	}
	b.costs("audit", 132, orders, func() (int, error) { return int(checkOf(b.Audit(), "refund_lines").Checked), nil })
	b.Clock.Advance(time.Hour)
	a := b.Archiver()
	if err := a.Trim(ctx, b.Now(), archiver.Followers{}); err != nil {
		t.Fatal(err)
	}
	var plan *archiver.Plan
	b.costs("plan", 10, 64, func() (_ int, err error) {
		if plan, err = a.Plan(ctx, budgetID("wide"), b.Now(), true); err != nil {
			return 0, err
		}
		return len(plan.Cuts), nil
	})
	f, err := a.Start(ctx, plan)
	if err == nil {
		err = a.Write(ctx, f, atOnce)
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.Must(ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest))
	b.costs("cut", 7, 0, func() (int, error) { return 0, a.Cut(ctx, f) })
	b.costs("clear", 15, 0, func() (int, error) { return 0, a.Clear(ctx, f, atOnce) })
	if left := b.Audit().Reservations; left != 0 {
		t.Errorf("%d reservations are left in the store", left)
	}
}

// A parked event needs its block, even if the bucket's last block has several entries and is trimmed.
func TestArchiveKeepsParkedEventsOfATrimmedBucket(t *testing.T) {
	t.Parallel()
	b, ctx := newFarBench(t), t.Context()
	b.history("spring", 2)
	b.Clock.Advance(time.Second)
	b.Batch(ledger.BucketID{Budget: budgetID("spring")}, on(ledger.OpCommit, "spring-0", "", 0), on(ledger.OpCommit, "spring-1", "", 0))
	b.newSink()
	_, parked := b.parkAll(b.take("r1"))
	b.Clock.Advance(time.Hour)
	if err := b.Archiver().Trim(ctx, b.Now(), archiver.Followers{}); err != nil {
		t.Fatal(err)
	}
	plan, err := b.Archiver().Plan(ctx, budgetID("spring"), b.Now(), true)
	if err != nil || !plan.Until.Equal(parked[0].Time) || !strings.Contains(plan.Waits, "parked events") {
		t.Errorf("plan %+v, %v; want it to end at %s because of parked events", plan, err, parked[0].Time)
	}
}

// A batch takes no round trip for each case that it opens or each bucket that it creates.
func TestRoundTripsOfUnusualBatches(t *testing.T) {
	t.Parallel()
	b := newFarBench(t)
	const n = 30
	at := ledger.BucketID{Budget: budgetID("spring")}
	b.Must(create("spring", 1, ledger.Policy{LateCommit: ledger.LateCase}), onBudget(ledger.OpFund, "spring", "f", 1000))
	each := func(command func(order string) ledger.Command, want ledger.Code) (matching int, _ error) {
		cmds := make([]ledger.Command, n)
		for i := range cmds {
			cmds[i] = command(fmt.Sprint("o-", i))
		}
		for _, got := range b.Batch(at, cmds...) {
			if got.Err == nil && want == "" || errors.Is(got.Err, &ledger.Rejection{Code: want}) {
				matching++
			}
		}
		return matching, nil
	}
	each(func(order string) ledger.Command { return reserve("spring", order, 1) }, "")
	b.Clock.Advance(time.Hour)
	each(func(order string) ledger.Command { return withAttempt(on(ledger.OpExpire, order, "", 0), 1) }, "")
	b.costs("late commits", 4, n, func() (int, error) {
		return each(func(order string) ledger.Command { return on(ledger.OpCommit, order, "", 0) }, ledger.LateCommitCase)
	})
	if _, err := b.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpReclaim}}}, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	b.costs("approval requests", 6, n, func() (int, error) {
		return each(func(order string) ledger.Command { return on(ledger.OpReclaim, order, "", 0) }, ledger.ApprovalRequired)
	})
	b.costs("reshard", 7, 0, func() (int, error) {
		return 0, b.Do(ledger.Command{Op: ledger.OpReshard, Budget: at.Budget, ID: "r", Buckets: ledger.MaxBuckets}).Err
	})
}
