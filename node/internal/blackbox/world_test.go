package blackbox

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/internal/outbound/channels"
	"github.com/coffer-ledger/coffer/node/internal/outbound/regions"
	"github.com/coffer-ledger/coffer/node/relay"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/payments"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

// world is a node's components behind the public API, with a fake clock and scanners that run only when the test
// calls them.
type world struct {
	*testing.T
	store  *storetest.Store
	exec   *shard.Executor
	expiry *scan.Expiry
	facts  *facts.Intake
	work   *scan.Work
	pays   *scan.Work // the payment scanner
	sagas  *sagas.Runner
	client *client.Client
	url    string
	// signals wakes event subscribers, and drivers opens sinks for the relay method.
	signals *relay.Signals
	drivers *relay.Drivers
	leave   func() // begins the drain
	// stopSagas stops the saga runner, as if the node were killed.
	stopSagas func()
}

// onEngine runs a scenario on the configured test engine.
func onEngine(t *testing.T, scenario func(w *world)) {
	t.Run(testengine.Name(), func(t *testing.T) {
		w := newWorld(t, storetest.New(t))
		scenario(w)
		w.audit()
	})
}

func newWorld(t *testing.T, st *storetest.Store, change ...func(*server.Deps)) *world {
	t.Helper()
	w := &world{T: t, store: st}
	chain, err := executors.New(executors.DefaultConfig(), st.Store, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	w.exec, w.facts = chain.Shard, chain.Facts
	if w.expiry, err = scan.New(scan.DefaultConfig(), w.store, w.exec, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	if w.work, err = scan.NewWork(scan.DefaultWorkConfig(), w.store.Due, w.facts, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	pays := payments.New(w.store.Due, w.facts, chain.Orders, channels.New(outbound.Deps{Private: true, Now: w.store.Now}), zerolog.Nop())
	w.expiry.BeforeExpire(pays.ExtendHolds)
	if w.pays, err = scan.NewPayments(scan.DefaultWorkConfig(), w.store.Due, pays.PollDue, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	w.sagas = w.runner()
	w.work.Handle(due.LaneSagas, w.sagas.Due)
	w.work.Handle(due.LaneOrders, chain.Orders.Due)
	w.work.Handle(due.LaneCodes, w.store.Coupons.Expire)
	w.work.Handle(due.LaneCodeBatches, w.store.Coupons.Advance)
	leaving := make(chan struct{})
	w.leave = sync.OnceFunc(func() { close(leaving) })
	w.signals = relay.NewSignals(w.store.Outbox, time.Second, true)
	w.drivers = relay.NewDrivers(outbound.Deps{Private: true})

	deps := bare.Deps(st.Store, chain.Internal)
	deps.Facts, deps.Payments, deps.Sagas = w.facts, pays, w.sagas
	deps.EventSignals, deps.SinkDrivers = w.signals, w.drivers
	deps.Locator = locate.New(st.Store, regions.New("", nil, false))
	deps.Leaving, deps.Log = leaving, zerolog.Nop()
	for _, c := range change {
		c(&deps)
	}
	handler, err := server.NewServer(server.DefaultConfig(), deps)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(handler)
	srv.Config.Protocols = new(http.Protocols)
	srv.Config.Protocols.SetHTTP1(true)
	srv.Config.Protocols.SetUnencryptedHTTP2(true)
	srv.Start()
	w.url = srv.URL
	w.client = client.New(srv.URL, client.WithAttemptTimeout(time.Minute)) // tolerate a loaded machine
	t.Cleanup(func() {
		w.leave()
		w.client.Close()
		srv.Close()
		srv = nil // package testing keeps the cleanups of a parallel test until all tests end, and a handler takes a megabyte
		if err := w.exec.Drain(context.Background()); err != nil {
			t.Error(err)
		}
	})
	w.background(w.signals.Run)
	w.stopSagas = w.background(w.sagas.Run)
	return w
}

// background calls run in a goroutine until the test ends or stop is called.
func (w *world) background(run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := run(ctx); err != nil {
			w.Error(err)
		}
	}()
	stop = func() { cancel(); <-done }
	w.Cleanup(stop)
	return stop
}

// expire advances the clock and runs the expiry scanner.
func (w *world) expire(d time.Duration) {
	w.Helper()
	w.store.Clock.Advance(d)
	if err := w.expiry.Pass(context.Background()); err != nil {
		w.Fatal(err)
	}
}

// audit runs an audit and requires it to pass.
func (w *world) audit() *cofferv1.AuditReport {
	w.Helper()
	r, err := w.client.Audit(context.Background(), nil)
	if err != nil {
		w.Fatal(err)
	}
	for _, c := range r.GetChecks() {
		if c.GetProblems() > 0 {
			w.Errorf("audit: %s: %d problems: %q", c.GetName(), c.GetProblems(), c.GetExamples())
		}
	}
	if !r.GetOk() {
		w.Error("audit: not ok")
	}
	return r
}

// budget creates and funds a budget. It rejects late commits, unless p says otherwise.
func (w *world) budget(name string, buckets uint32, amount int64, p *cofferv1.BudgetPolicy) string {
	w.Helper()
	policy := &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_REJECT}
	proto.Merge(policy, p)

	ctx := context.Background()
	if _, err := w.client.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Buckets: buckets, Policy: policy}); err != nil {
		w.Fatal(err)
	}
	return w.fund(name, amount)
}

// fund adds a budget's initial funds.
func (w *world) fund(name string, amount int64) string {
	w.Helper()
	if _, err := w.client.FundBudget(context.Background(), &cofferv1.FundBudgetRequest{Budget: name, AmountMinor: amount, Currency: "BRL", IdempotencyKey: "fund " + name}); err != nil {
		w.Fatal(err)
	}
	return name
}

func reserve(budget, order string, amount int64) *cofferv1.ReserveRequest {
	return &cofferv1.ReserveRequest{
		OrderId: order, BenefitKey: "coupon:A", Budget: budget, AmountMinor: amount, Currency: "BRL",
		Ttl: durationpb.New(15 * time.Minute),
	}
}

func commit(order string) *cofferv1.CommitRequest {
	return &cofferv1.CommitRequest{OrderId: order, BenefitKey: "coupon:A"}
}

// ok fails the test if a command was rejected.
func (w *world) ok(o *cofferv1.Outcome, err error) *cofferv1.Outcome {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
	return o
}

// refused checks a rejection's code and returns its details.
func (w *world) refused(err error, want ledger.Code) *cofferv1.ErrorDetail {
	w.Helper()
	if got := client.ReasonOf(err); got != want {
		w.Fatalf("got %v, want %s", err, want)
	}
	return rpcDetail(err)
}

func (w *world) balances(budget string) *cofferv1.Balances {
	w.Helper()
	b, err := w.client.GetBudget(context.Background(), budget)
	if err != nil {
		w.Fatal(err)
	}
	return b.GetBudget().GetBalances()
}

// expect checks a budget's balances.
func (w *world) expect(budget string, funded, available, reserved, committed, reversed int64) {
	w.Helper()
	b := w.balances(budget)
	got := [5]int64{b.GetFundedMinor(), b.GetAvailableMinor(), b.GetReservedMinor(), b.GetCommittedMinor(), b.GetReversedMinor()}
	if want := [5]int64{funded, available, reserved, committed, reversed}; got != want {
		w.Errorf("budget %s is %v, want %v (funded, available, reserved, committed, reversed)", budget, got, want)
	}
}

// entries counts a budget's entries by type.
func (w *world) entries(budget string) map[cofferv1.EntryType]int {
	w.Helper()
	out := map[cofferv1.EntryType]int{}
	req := &cofferv1.ListEntriesRequest{Budget: budget, PageSize: 1000}
	for {
		page, err := w.client.ListEntries(context.Background(), req)
		if err != nil {
			w.Fatal(err)
		}
		for _, e := range page.GetEntries() {
			out[e.GetType()]++
		}
		if req.PageToken = page.GetNextPageToken(); req.PageToken == "" {
			return out
		}
	}
}

// together runs n calls concurrently and returns their results in order.
func together(n int, call func(i int) (*cofferv1.Outcome, error)) ([]*cofferv1.Outcome, []error) {
	outs, errs := make([]*cofferv1.Outcome, n), make([]error, n)
	start := make(chan struct{})
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			<-start
			outs[i], errs[i] = call(i)
		})
	}
	close(start)
	wg.Wait()
	return outs, errs
}
