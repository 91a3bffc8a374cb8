package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	releasedStores = "testdata/released"
	storyPrefix    = "coffer"
	// storyEnd is the time from storetest.Start to the story's last write.
	storyEnd = 72 * time.Hour
	// storyURL is the address of the sink and of the other region. Nothing calls it.
	storyURL  = "https://shop.invalid"
	parkedKey = "t1/reservations/quoted/coupon:A"
)

// rowKinds lists the tables and sub-tables that the story must populate (see schema/keys*.go).
const rowKinds = `A B C D E E1 F F0 F1 G0 G1 G2 G3 H0 H1 I J J0 K L M N O P Q0 Q1 Q2 R S T0 T1 T2 T3 U V0 V1 W0 W1 W2 W3 W4 W5 W6 W7 W8 W9
	X Y0 Y1 Z0 Z1 Z2 Z3 a a0 a1 c d0 d1 d2 e0 e1 e2 f0 f1 f2 f3 f4 f5 g g0 g1 h k0 k1 k2 k3 k4 k5 k6
	l l1 l2 l3 m0 m1 m2 m3 m4 m5 m6 m7 n0 n1 n2 o p q r0 r2 r3 r4 s u v0 v1 v2 v3 v4 x`

// The story is a fixed workload that leaves every kind of row, and work in flight. COFFER_TEST_SNAPSHOT=VERSION saves
// the result as that release's store. The 0.1.0 store has only that release's features: orders, facts, work, events
// and nodes. The 0.2.0 store lacks codes, plans and carts. Totals and voids begin with 0.6.0, priced lines and
// credits with 0.7.0, checkouts and packs with 0.8.0, promotions and model calls with 0.9.0, and write-offs, cards, the
// logs of codes and renewals with 0.10.0. Up to that release, the facts, payments, totals and carts have no lines.
func TestReleasedStory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	w := storyWorld(t, storyEngine(t), dir)
	w.storyOfPacks()
	w.storyOfArchive()
	w.storyOfWriteOffs()
	w.storyOfOrders()
	w.storyOfCampaigns()
	w.storyOfCodes()
	w.storyOfPlans()
	w.storyOfVoids()
	w.storyOfPrices()
	w.storyOfScanners()
	w.storyOfWork()
	w.storyOfEvents()
	w.storyOfNodes()
	w.storyOfPayments()
	w.storyOfTotals()
	w.storyOfLines()
	w.storyOfCheckouts()
	w.storyOfPromotions()
	w.storyOfModelCalls()
	w.storyOfCards()
	w.storyOfCodeLogs()
	w.storyOfRenewals()
	w.storyOfCarts()
	w.storyOfFacts()
	w.storyOfApprovals()
	if at := w.store.Now().Sub(storetest.Start); at > storyEnd || at < storyEnd-time.Minute {
		t.Errorf("the story ends after %s, want %s", at, storyEnd)
	}
	var rows []kv.KeyValue
	w.must(w.store.Auditor().Audit(t.Context(), func(string, uint64) { // a running audit has its own row
		if rows == nil {
			rows = w.store.Rows(schema.Key(storyPrefix).All())
		}
	}))
	w.audit()

	missing := strings.Fields(rowKinds)
	for _, row := range rows {
		key := w.store.Keys.Relative(row.Key)
		missing = slices.DeleteFunc(missing, func(kind string) bool { return isKind(key, kind) })
	}
	if len(missing) > 0 {
		t.Fatalf("the story leaves no rows of the kinds %v", missing)
	}
	w.must(nil, os.WriteFile(filepath.Join(dir, "rows.txt"), w.formatRows(rows), 0o600))
	if version := os.Getenv("COFFER_TEST_SNAPSHOT"); version != "" {
		w.must(nil, os.CopyFS(filepath.Join(releasedStores, version), os.DirFS(dir))) // CopyFS never overwrites
	}

	t.Run("continues", func(t *testing.T) {
		long.Test(t)
		testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
		storyWorldAt(t, loadRows(t, dir), dir, storetest.Start.Add(storyEnd+time.Second)).finishStory(schema.MaxFormat, false)
	})
}

func storyEngine(t *testing.T) kv.Store {
	t.Helper()
	// Event stamps come from the engine's clock. Fix it, so that stamps added by later tests are higher regardless of
	// the date.
	engine, err := embedded.Open(embedded.Options{Dir: "store", FS: vfs.NewMem(), Clock: func() time.Time { return time.Unix(1, 0) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = engine.Close() })
	return engine
}

// formatRows returns the text that loadRows reads.
func (w release) formatRows(rows []kv.KeyValue) (text []byte) {
	for _, row := range rows {
		text = fmt.Appendln(text, strings.TrimSpace(fmt.Sprintf("%x %x", w.store.Keys.Relative(row.Key), row.Value)))
	}
	return text
}

// isKind reports whether key belongs to kind's table and, if kind names one, its sub-table.
func isKind(key []byte, kind string) bool {
	rest := key[3:]
	for len(rest) > 0 && rest[0] == 0x02 { // skip string elements
		rest = rest[slices.Index(rest, 0)+1:]
	}
	if len(kind) == 1 || key[1] != kind[0] {
		return key[1] == kind[0]
	}
	return strings.HasPrefix(string(rest), string(schema.Key{}.Uint(uint64(kind[1]-'0'))))
}

// release is a world of tenant t1 in which the story is written or continued.
type release struct{ *world }

// storyWorld opens a store whose archive is below dir.
func storyWorld(t *testing.T, engine kv.Store, dir string) release {
	t.Helper()
	return storyWorldAt(t, engine, dir, storetest.Start)
}

// storyWorldAt opens the store at a time, and migrates it if it is old.
func storyWorldAt(t *testing.T, engine kv.Store, dir string, now time.Time) release {
	t.Helper()
	archive, err := blobstore.New(filepath.Join(dir, "archive"), func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	clock := &storetest.Clock{}
	clock.Advance(now.Sub(storetest.Start))
	st := storetest.Open(t, engine, store.Options{
		Prefix: []byte(storyPrefix), Now: clock.Now, Archive: archive, Migration: migrate.Options{Offline: true},
	})
	st.Clock = clock
	w := newWorld(t, st)
	w.client = w.client.ForTenant("t1")
	return release{w}
}

// must ends the test if a call has failed.
func (w release) must(_ any, err error) {
	w.Helper()
	if err != nil {
		w.Fatal(storetest.Causes(err))
	}
}

func (w release) spend(r *cofferv1.ReserveRequest) {
	w.Helper()
	w.ok(w.client.Reserve(w.Context(), r))
	w.ok(w.client.Commit(w.Context(), commit(r.GetOrderId())))
}

func (w release) storyOfArchive() {
	ctx := w.Context()
	_, _, err := w.store.Cluster.NextIncarnation(ctx)
	w.must(nil, err)
	w.must(w.store.Cluster.GoLive(ctx))
	w.budget("OLD", 1, 1000, nil)
	w.spend(reserve("OLD", "archived", 100))
	w.refused(lastError(w.client.Reserve(ctx, reserve("OLD", "refused", 5000))), ledger.InsufficientBudget)
	w.store.Clock.Advance(storyEnd - time.Hour)
	w.must(w.store.Archiver().CheckClock(ctx, time.Hour))
	w.store.ArchiveBudget("OLD", 24*time.Hour)
	_, _, err = w.store.Archiver().Sweep(ctx, nil, func(*ledger.Budget) time.Time { return w.store.Now() }) // finds the rejected order
	w.must(nil, err)

	w.budget("CLOCK", 1, 2, nil)
	w.store.Clock.Advance(24 * time.Hour) // a clock that is wrong for a while
	w.spend(reserve("CLOCK", "ahead", 1))
	w.store.Clock.Advance(-24 * time.Hour)
	w.spend(reserve("CLOCK", "rewound", 1))
	w.store.Clock.Advance(time.Hour - 30*time.Second)
}

func (w release) storyOfOrders() {
	ctx := w.Context()
	w.budget("SPRING", 2, 100000, nil)
	w.ok(w.client.Reserve(ctx, reserve("SPRING", "held", 500)))
	quoted := reserve("SPRING", "quoted", 2500)
	quoted.CorrelationId, quoted.Quote = "cart-7", &cofferv1.Quote{
		QuoteId: "q-1", Funders: []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 3}, {FunderId: "shop", Weight: 1}},
		Lines: []*cofferv1.QuoteLine{{LineId: "shoes", Quantity: 1, AmountMinor: 1000}, {LineId: "socks", Quantity: 5, AmountMinor: 1500}},
	}
	w.spend(quoted)
	w.ok(w.client.Reverse(ctx, &cofferv1.ReverseRequest{
		OrderId: "quoted", BenefitKey: "coupon:A", RefundId: "r-1", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 2}},
	}))
	w.ok(w.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "cancelled", BenefitKey: "coupon:A"}))

	late := reserve(w.budget("LATE", 1, 1000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_CASE}), "late", 40)
	late.Ttl = durationpb.New(time.Second)
	w.ok(w.client.Reserve(ctx, late))
	w.expire(5 * time.Second)
	w.refused(lastError(w.client.Commit(ctx, commit("late"))), ledger.LateCommitCase)

	w.createWallet(nil)
	w.give("invoice-1", 100, 1000*time.Hour, 1)
	w.ok(w.client.Charge(ctx, charge("charged", 30)))
}

func (w release) storyOfCampaigns() {
	ctx := w.Context()
	w.limited("LIMITED", 1, &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}, &cofferv1.Limit{Limit: "first", Max: new(int64(1000))})
	w.spend(reserveFor("LIMITED", "first", 10, "customer", "c-1"))
	w.must(w.client.CreateLimit(ctx, &cofferv1.Limit{Limit: "gone", Max: new(int64(1))}))
	w.must(nil, w.client.DeleteLimit(ctx, "gone"))

	w.budget("SHARED", 1, 1000, &cofferv1.BudgetPolicy{Region: "eu"})
	w.must(w.client.SetRegion(ctx, "us", storyURL))
	w.must(nil, w.store.Regions.Heard(ctx, storetest.Budget("SHARED"), region.Share{Region: "us", Currency: "BRL", State: ledger.BudgetOpen, At: w.store.Now()}))
	w.must(w.client.SendShare(ctx, &cofferv1.SendShareRequest{Budget: "SHARED", ToRegion: "us", AmountMinor: 300, IdempotencyKey: "by-hand"}))
	w.must(nil, w.store.Regions.GiveLimit(ctx, "t1", "first", "us", 100))

	w.budget("SAGA", 1, 1000, nil)
	w.begin("checkout", "", `{"name":"benefit","command":"reserve","confirm":true,"with":{"benefit_key":"coupon:A","budget":"SAGA","amount_minor":70,
		"currency":"BRL","ttl":"24h"}},{"name":"ship","queue":"shipments","timeout":"1h"}`)
	w.becomes("checkout", func(*cofferv1.Saga) bool {
		queued, err := w.client.ListJobs(ctx, &cofferv1.ListJobsRequest{Queue: "shipments"})
		return err == nil && len(queued.GetJobs()) == 1
	})
	w.stopSagas()
}

// storyOfScanners writes the rows of the scanners that follow the ledger.
func (w release) storyOfScanners() {
	ctx := w.Context()
	w.holdMugs(w.budget("FILE", 1, 1000, nil), "orphan", 10)
	w.store.Clock.Advance(5 * time.Second)
	w.followLedger()
	integrity, err := scan.NewIntegrity(scan.DefaultIntegrityConfig(), w.store.Auditor(), w.store.Reconciler, w.exec, zerolog.Nop())
	w.must(nil, err)
	w.must(nil, integrity.Pass(ctx))
	for partition := range uint64(schema.Partitions) {
		part, err := w.store.Reconciler.Entries(ctx, partition, w.store.Now())
		w.must(nil, err)
		w.must(nil, w.store.Reconciler.Done(ctx, &part))
	}
	w.must(w.client.Reconcile(ctx, &cofferv1.ReconcileRequest{
		Grace: durationpb.New(0), Orders: []*cofferv1.OrderLine{{OrderId: "orphan", State: cofferv1.OrderState_ORDER_STATE_CANCELLED}},
	}))
	w.must(nil, w.store.Calls.Add(ctx, []schema.Calls{{
		CallKey: schema.CallKey{OrderKey: ledger.OrderKey{Tenant: "t1", Order: "held", Benefit: "coupon:A"}, Attempt: 1, Op: ledger.OpReserve},
		Count:   2, First: w.store.Now(), Last: w.store.Now(), Correlations: []string{"retry-1"},
	}}))
}

func (w release) storyOfWork() {
	ctx := w.Context()
	for _, id := range []string{"done", "dead", "leased", "ready"} {
		w.must(w.client.Enqueue(ctx, "mail", &cofferv1.NewJob{JobId: id, Payload: []byte("to " + id)}))
		if id == "ready" {
			return
		}
		leased, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "mail", Worker: "w-1", Lease: durationpb.New(time.Minute)})
		w.must(nil, err)
		switch token := leased[0].GetLeaseToken(); id {
		case "done":
			w.must(w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "mail", JobId: id, LeaseToken: token}))
		case "dead":
			w.must(w.client.Fail(ctx, &cofferv1.FailRequest{Queue: "mail", JobId: id, LeaseToken: token, Error: "no such address", Permanent: true}))
		}
	}
}

// eventsOf reads the events of an order in a partition.
func (w release) eventsOf(partition uint64, order string) []*event.Event {
	w.Helper()
	from, err := w.store.Outbox.EventsAt(w.Context(), partition, storetest.Start.Add(storyEnd-time.Hour/2))
	w.must(nil, err)
	page, err := w.store.Outbox.ReadEvents(w.Context(), from, &event.Filter{Tenant: "t1"}, 100)
	w.must(nil, err)
	return slices.DeleteFunc(page.Events, func(e *event.Event) bool { return e.Key() != "t1/reservations/"+order+"/coupon:A" })
}

// storyOfEvents simulates a relay whose receiver rejects an order's three events. An operator skips the first.
func (w release) storyOfEvents() {
	ctx, id := w.Context(), schema.SinkID{Tenant: "t1", Name: "shop"}
	hook := &cofferv1.WebhookSink{Url: storyURL, Keys: []*cofferv1.WebhookKey{{Id: "1", Secret: "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"}}}
	w.must(w.client.CreateSink(ctx, &cofferv1.CreateSinkRequest{
		Name: id.Name, Config: &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: hook}}, Start: fromBeginning(),
	}))
	for partition := range uint64(schema.Partitions) {
		refused := w.eventsOf(partition, "quoted")
		if len(refused) == 0 {
			continue
		}
		leases, err := w.store.Outbox.BeatRelay(ctx, outbox.RelayBeat{Token: "relay-1", Node: "n1", Take: []schema.RelayLease{{Partition: partition}}})
		w.must(nil, err)
		var advance outbox.Advance
		advance.From, _, err = w.store.Outbox.Cursor(ctx, id, partition)
		w.must(nil, err)
		for i, e := range refused {
			advance.To, advance.Room = e.At, 100
			advance.Park = append(advance.Park, outbox.Park{Event: e, First: i == 0, Reason: "status 422", Tries: 5})
		}
		w.must(w.store.Outbox.AdvanceSink(ctx, outbox.Fence{Partition: partition, Token: "relay-1", Epoch: leases[0].Epoch}, id, advance))
	}
	w.must(w.client.SkipParked(ctx, &cofferv1.SkipParkedRequest{Sink: id.Name, Key: parkedKey, Reason: "the shop has it"}))
}

func (w release) storyOfNodes() {
	ctx, nodes := w.Context(), w.store.Cluster
	term, err := nodes.ClaimNext(ctx, "n1")
	w.must(nil, err)
	w.must(nil, nodes.Beat(db.WithTerm(ctx, term)))
	w.must(nodes.Heartbeat(ctx, schema.Member{Node: "n1", Run: 7, Beat: 1, Term: term}, schema.Member{}))
	w.must(nil, nodes.MarkDrain(ctx, "n1", true))
	w.must(nil, w.store.Reports().Record(ctx, &report.Activity{
		Tenant: "t1", Time: w.store.Now(), ID: "a-1", Actor: "ops", Action: "ClusterService/DrainNode", Outcome: report.Succeeded,
	}))
	w.must(nil, nodes.OpenSession(ctx, [32]byte{1}, schema.Session{Token: "ops", Sum: [32]byte{2}, Ends: w.store.Now().Add(time.Hour)}))
}

// storyOfPayments leaves a payment in each state, named after its order.
func (w release) storyOfPayments() {
	ctx := w.Context()
	w.budget("PAY", 1, 10000, nil)
	w.must(w.client.SetChannel(ctx, &cofferv1.Channel{Channel: "acme", Statements: true}))
	for i, order := range []string{"pending", "unknown", "lost", "unapplied", "settled"} {
		w.holdMugs("PAY", order, 100<<i)
		w.pay(order, order)
	}
	for _, id := range []string{"unknown", "lost", "settled"} {
		w.report(id, "", unknown)
	}
	w.report("settled", "", succeeded)
	w.must(w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: "settled", RefundId: "r-1", AmountMinor: new(int64(2000))}))
	w.must(w.client.CloseStatement(ctx, &cofferv1.Statement{Channel: "acme", StatementId: "s-1", Name: "march-1.csv", FromDate: "2026-03-01", ToDate: "2026-03-01"}))

	// The node stops after it has stored the success, and before it has applied the fact.
	w.must(w.store.Due.ReportPayment(ctx, payments.Key{Tenant: "t1", ID: "unapplied"}, payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller}))
	w.expect("PAY", 10000, 6900, 1500, 1600, 0)
}

// storyOfFacts leaves a reversal that came before its payment, a payment that came before its order, and a fact that was stored
// just before the node stopped.
func (w release) storyOfFacts() {
	w.budget("FACTS", 1, 10000, nil)
	w.holdMugs("FACTS", "stored", 100)
	w.holdMugs("FACTS", "refund-first", 200)
	w.submit(saysReversed("refund-first", "p-1", "r-1"), saysPaid("paid-first", "p-1"))
	stored := fact.Fact{ID: fact.ID{Tenant: "t1", Source: "shop", Event: says(paid, "stored", "p-1").GetEventId()}, Kind: fact.PaymentSucceeded, Order: "stored", Ref: "p-1"}
	stored.Revision, stored.Amount, stored.Currency = 1, new(int64(usualDue)), "BRL"
	w.must(w.store.Due.SubmitFacts(w.Context(), []fact.Fact{stored.Normalize()}, fact.DefaultSchedule()))
}

// storyOfApprovals leaves a funding that needed no approval, and a refund that waits for one.
func (w release) storyOfApprovals() {
	w.budget("BIG", 1, 100000, nil)
	w.spend(reserve("BIG", "big", 50000))
	w.must(w.store.Approvals.SetPolicy(w.Context(), approval.Policy{Tenant: "t1", Rules: []approval.Rule{
		{Op: ledger.OpReverse, Above: 10000, Currency: "BRL"}, {Op: ledger.OpFund, Above: 10000, Currency: "BRL"},
	}}, ledger.Caller{Person: "ops"}))
	fund := storetest.OnBudget(ledger.OpFund, "BIG", "more", 5000)
	refund := ledger.Command{Op: ledger.OpReverse, Key: ledger.OrderKey{Tenant: "t1", Order: "big", Benefit: "coupon:A"}, ID: "r-1", Amount: 20000}
	fund.By.Person, refund.By.Person = "finance", "support"
	w.store.Must(fund)
	w.store.Refused(ledger.ApprovalRequired, refund)
}
