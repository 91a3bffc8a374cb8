package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	factstore "github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// roundsBench is a bench that counts rounds of reads.
type roundsBench struct {
	*bench
	engine *distant.Store
}

func newRoundsBench(t *testing.T) roundsBench {
	t.Parallel()
	near := storetest.New(t)
	engine := distant.New(near.Engine, distant.Options{Timeout: time.Minute, IgnoreRecent: true})
	return roundsBench{&bench{Store: near.OpenPeer(engine, store.Options{})}, engine}
}

// takes checks that call handles n items in the given number of read rounds.
func (b roundsBench) takes(what string, n, rounds int, call func() (int, error)) {
	b.Helper()
	var got int
	var err error
	if c := b.engine.Measure(func() { got, err = call() }); err != nil || got != n || c.Rounds != rounds {
		b.Errorf("%s: %d items in %d rounds (%v), want %d in %d", what, got, c.Rounds, storetest.Causes(err), n, rounds)
	}
}

func length[T any](items []T, err error) (int, error) { return len(items), err }

func pageLength[T any](items []T, _ string, err error) (int, error) { return len(items), err }

var largestPage = db.Page{Size: db.MaxPageSize}

func TestReadRoundsOfDeadLetters(t *testing.T) {
	b, ctx := newRoundsBench(t), t.Context()
	for batch := range 10 {
		reqs := make([]queue.Request, queue.MaxBatch)
		for i := range reqs {
			reqs[i] = queue.Request{Key: taskKey(fmt.Sprint(batch, "-", i)), Policy: queue.Policy{MaxAttempts: 1}}.Normalize()
		}
		b.enqueue(reqs...)
		b.takes("lease", 100, 4, func() (int, error) { return length(b.Due.Lease(ctx, mail, 100, time.Second, "w")) })
		b.Clock.Advance(time.Minute)
		b.takes("lapse", 100, 4+min(batch, 1), func() (int, error) { return b.Due.LapseTasks(ctx, mail, 100) })
	}
	b.takes("dead letters", 1000, 4, func() (int, error) { return pageLength(b.Due.DeadTasks(ctx, mail, largestPage)) })
	b.takes("default page", 100, 2, func() (int, error) { return pageLength(b.Due.DeadTasks(ctx, mail, db.Page{})) })
	b.takes("filtered list", 0, 3, func() (int, error) { return pageLength(b.Due.ListTasks(ctx, mail, queue.Ready, db.Page{})) })
}

func TestReadRoundsOfManyQueues(t *testing.T) {
	b, ctx := newRoundsBench(t), t.Context()
	place := func(i int) queue.Place { return queue.Place{Tenant: "t1", Queue: fmt.Sprintf("q%02d", i)} }
	for i := range 50 {
		b.enqueue(queue.Request{Key: queue.Key{Tenant: "t1", Queue: place(i).Queue, ID: "j"}}.Normalize())
		if _, err := b.Due.Lease(ctx, place(i), 1, time.Duration(100-i)*time.Second, "w"); err != nil {
			t.Fatal(err)
		}
	}
	b.takes("queues", 50, 2, func() (int, error) { return pageLength(b.Due.Queues(ctx, "t1", largestPage)) })

	// Only the last queue is due. Each call examines 20 queues, and the next continues where it stopped.
	b.Clock.Advance(51 * time.Second)
	for call, want := range [][]queue.Place{nil, nil, {place(49)}} {
		owners, err := b.Due.DueOwners(ctx, due.LaneLeased, queue.Place{}, 5)
		if err != nil || !slices.EqualFunc(owners, want, func(o due.Owner, p queue.Place) bool { return o.Place == p }) {
			t.Errorf("call %d: %v (%v), want %v", call, owners, err, want)
		}
	}
	b.Clock.Advance(time.Minute)
	b.takes("owners", 50, 4, func() (int, error) { return length(b.Due.DueOwners(ctx, due.LaneLeased, queue.Place{}, 64)) })
}

func TestReadRoundsOfFactsAndCases(t *testing.T) {
	b, ctx := newRoundsBench(t), t.Context()
	facts := make([]fact.Fact, fact.MaxBatch)
	for i := range facts { // 32 of one order, and one each of others
		facts[i] = fact.Fact{ID: factID(fmt.Sprint(i)), Kind: fact.PaymentSucceeded, Order: fmt.Sprint("o", max(i, 31)), Ref: "p"}.Normalize()
	}
	var stored []factstore.Submitted
	submit := func() (_ int, err error) {
		stored, err = b.Due.SubmitFacts(ctx, facts, fact.DefaultSchedule())
		return len(stored), err
	}
	b.takes("new facts", 100, 1, submit)
	b.takes("duplicates", 100, 2, submit)
	b.takes("list", 100, 2, func() (int, error) { return pageLength(b.Due.Facts(ctx, "t1", fact.Pending, largestPage)) })
	b.takes("gauges", 100, 4, func() (int, error) { g, err := b.Due.FactGauges(ctx); return int(g.Pending), err })
	var verdicts []fact.Verdict
	for _, f := range stored[:32] {
		verdicts = append(verdicts, fact.Verdict{ID: f.ID, Version: f.Version, State: fact.Exception, Reason: "in vain"})
	}
	b.takes("exceptions", 32, 2, func() (int, error) { return b.Due.MarkFacts(ctx, "o31", verdicts, fact.DefaultSchedule()) })
	b.takes("cases", 32, 2, func() (int, error) { return pageLength(b.Cases.List(ctx, cases.Query{Tenant: "t1"}, largestPage)) })
	for _, v := range verdicts {
		if _, _, err := b.Due.ResolveFact(ctx, v.ID, "by hand"); err != nil {
			t.Fatal(err)
		}
	}
	b.takes("endings", 1, 2, func() (int, error) { return length(b.Cases.Endings(ctx, "t1", casefile.FactException)) })
}

func TestReadRoundsOfPayments(t *testing.T) {
	b, ctx := newRoundsBench(t), t.Context()
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f", 1_000_000))
	holds := make([]schema.DueKey, 50)
	for i := range holds {
		order := fmt.Sprint("o", i)
		inSpring(b.Store, holdOrder(order, "coupon"))
		holds[i] = schema.DueKey{OrderKey: orderKey(order), Attempt: 1}
		r := payment.Request{Tenant: "t1", ID: "p" + order, Order: order, Revision: 1, Amount: 100, Currency: "BRL", Channel: "acme"}.Normalize()
		if _, err := b.Due.StartPayment(ctx, r); err != nil {
			t.Fatal(err)
		}
	}
	b.Clock.Advance(time.Hour)
	b.takes("holds", 50, 3, func() (int, error) { return length(b.Due.HoldsAwaitingPayment(ctx, holds)) })
	b.takes("due", 50, 3, func() (int, error) { return length(b.Due.DuePayments(ctx, "t1", 100)) })
	b.takes("list", 50, 2, func() (int, error) {
		return pageLength(b.Due.Payments(ctx, "t1", payments.Query{Status: payment.Processing}, largestPage))
	})
	day := storetest.Start.Truncate(24 * time.Hour)
	st := payment.Statement{Tenant: "t1", Channel: "acme", ID: "s", From: day.AddDate(0, 0, -1), To: day.AddDate(0, 3, 0)}
	if err := b.Due.PutStatement(ctx, st); err != nil {
		t.Fatal(err)
	}
	b.takes("missing", 50, 4, func() (int, error) { return pageLength(b.Due.MissingPayments(ctx, &st, "")) })
}

func TestReadRoundsOfSagas(t *testing.T) {
	b, ctx := newRoundsBench(t), t.Context()
	sample := sampleSaga(t)
	for i := range 20 {
		k := saga.Key{Tenant: "t1", ID: fmt.Sprint(i)}
		_, _, err := b.Due.ChangeSaga(ctx, k, func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection) {
			next, _, r := saga.Start(now, cur, saga.Request{Key: k, Definition: sample.Definition, Input: sample.Input, Signer: sample.Signer})
			return next, r
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	b.takes("list", 20, 2, func() (int, error) { return pageLength(b.Due.Sagas(ctx, "t1", saga.Running, largestPage)) })
	b.takes("gauges", 20, 1, func() (int, error) { g, err := b.Due.SagaGauges(ctx); return int(g.Count[saga.Running]), err })
}
