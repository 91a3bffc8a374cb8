package blackbox

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Each folder of testdata/released has a store that the code of that release wrote (see released_story_test.go). It passes the
// audit, and all work that was in flight finishes with the right amounts: during a rolling upgrade, and after the format is raised.
func TestReleasedStoresContinue(t *testing.T) {
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
	t.Parallel()
	releases := releasesIn(t, releasedStores)
	for _, version := range releases {
		for name, raise := range map[string]bool{"format kept": false, "format raised": true} {
			t.Run(version+"/"+name, func(t *testing.T) {
				if version != releases[len(releases)-1] {
					long.Test(t)
				}
				t.Parallel()
				openReleased(t, version).finishStory(minorOf(version), raise)
			})
		}
	}
}

// finishStory continues the parts of the story that release 0.minor had.
func (w release) finishStory(minor int, raise bool) {
	w.audit()
	if raise {
		w.raiseAndBuildSums()
	}
	w.finishOrders()
	if minor < firstMinorWithOnlyLines {
		w.finishReservations(minor)
	} else {
		w.finishFacts()
		w.finishPayments()
		w.finishTotals()
		w.finishCarts()
	}
	w.finishWork()
	w.finishEvents()
	if minor >= 2 {
		w.finishCampaigns()
	}
	if minor >= 6 {
		w.finishVoids()
	}
	if minor >= 8 {
		w.finishCheckouts()
		w.finishPacks()
	}
	if minor >= 9 {
		w.finishPromotions()
		w.finishModelCalls()
	}
	if minor >= 10 {
		w.finishWriteOffs()
		w.finishCards()
		w.finishCodeLogs()
		w.finishRenewals()
	}
	if minor >= 7 {
		w.finishLines()
		w.finishPrices()
	}
	if minor >= 3 {
		w.finishCodes()
		w.finishPlans()
	}
	w.audit()

	w.store.Clock.Advance(48 * time.Hour) // past the story's wrong clock
	if raise {
		w.wantSums()
	}
	if minor >= 8 {
		w.wantCheckoutSales()
		w.wantPackRevenue()
	}
}

// releasesIn returns the versions that have a folder in dir, oldest first.
func releasesIn(t *testing.T, dir string) (versions []string) {
	t.Helper()
	folders, err := os.ReadDir(dir)
	if err != nil || len(folders) < 4 {
		t.Fatalf("%d stores: %v", len(folders), err)
	}

	for _, folder := range folders {
		versions = append(versions, folder.Name())
	}
	slices.SortFunc(versions, func(a, b string) int { return minorOf(a) - minorOf(b) })
	return versions
}

// minorOf returns 10 for 0.10.0, which as a text sorts before 0.9.0.
func minorOf(version string) int {
	minor, _ := strconv.Atoi(strings.Split(version, ".")[1])
	return minor
}

// openReleased loads a release's rows into an empty engine, and opens the store a second after the release's last write.
func openReleased(t *testing.T, version string) release {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(releasedStores, version))); err != nil {
		t.Fatal(err)
	}
	return storyWorldAt(t, loadRows(t, dir), dir, storetest.Start.Add(storyEnd+time.Second))
}

// loadRows returns an engine with the rows that a release saved in dir.
func loadRows(t *testing.T, dir string) kv.Store {
	t.Helper()
	rows, err := os.ReadFile(filepath.Join(dir, "rows.txt"))
	if err != nil {
		t.Fatal(err)
	}
	engine, _ := testengine.Open(t)
	storetest.Saved{Rows: storetest.ParseRows(t, string(rows))}.LoadInto(t, engine, []byte(storyPrefix))
	return engine
}

// raiseFormat forgets the release's nodes, as a node does once they are dead, and raises the format.
func (w release) raiseFormat() {
	w.Helper()
	other := w.store.OpenPeer(w.store.Engine, store.Options{}).Cluster
	members, _, err := other.Members(w.Context())
	w.must(nil, err)
	for _, m := range members {
		w.must(nil, other.Forget(w.Context(), m))
	}
	w.store.RaiseFormat()
}

func (w release) finishOrders() {
	ctx := w.Context()
	w.expect("SPRING", 100000, 97600, 500, 2500, 600)
	if again := w.ok(w.client.Reserve(ctx, reserve("SPRING", "held", 500))); !again.GetReplayed() {
		w.Errorf("a repeated reserve is not recognized: %v", again)
	}
	w.refused(lastError(w.client.Reserve(ctx, reserve("SPRING", "held", 501))), ledger.IdempotencyConflict)
	w.refused(lastError(w.client.Reserve(ctx, reserve("SPRING", "cancelled", 1))), ledger.CancelledBeforeReserve)
	w.fund("SPRING", 100000) // a duplicate
	w.ok(w.client.Commit(ctx, commit("held")))
	w.ok(w.client.Reverse(ctx, &cofferv1.ReverseRequest{
		OrderId: "quoted", BenefitKey: "coupon:A", RefundId: "r-2", Lines: []*cofferv1.RefundLine{{LineId: "shoes", Quantity: 1}},
	}))
	w.expect("SPRING", 100000, 98600, 0, 3000, 1600)

	if open := w.openCases(); !slices.Contains(open, "LATE_COMMIT late/coupon:A") {
		w.Errorf("the open cases are %q", open)
	}
	w.ok(w.client.Reclaim(ctx, &cofferv1.ReclaimRequest{OrderId: "late", BenefitKey: "coupon:A"}))
	w.expect("LATE", 1000, 960, 0, 40, 0)
	if open := w.openCases(); slices.Contains(open, "LATE_COMMIT late/coupon:A") {
		w.Errorf("the open cases are %q", open)
	}

	w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "charged"}))
	if wallet, err := w.client.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "acme"}); err != nil || wallet.GetWallet().GetBalanceMinor() != 100 {
		w.Errorf("the wallet is %v, %v; want a balance of 100", wallet, err)
	}
}

// pass runs the scanner for facts, tasks and sagas.
func (w release) pass(after time.Duration) {
	w.Helper()
	w.store.Clock.Advance(after)
	w.must(nil, w.work.Pass(w.Context()))
}

func (w release) finishFacts() {
	w.expect("FACTS", 10000, 9700, 300, 0, 0)
	w.pass(time.Minute) // applies the fact that was only stored
	w.expect("FACTS", 10000, 9700, 200, 100, 0)
	w.submit(saysPaid("refund-first", "p-1"))
	w.expect("FACTS", 10000, 9900, 0, 300, 200)
	w.holdMugs("FACTS", "paid-first", 400)
	w.pass(time.Minute)
	w.expect("FACTS", 10000, 9500, 0, 700, 200)
	w.wantFacts(cofferv1.FactState_FACT_STATE_APPLIED, saysPaid("stored", "p-1"), saysReversed("refund-first", "p-1", "r-1"), saysPaid("paid-first", "p-1"))
}

func (w release) wantFacts(want cofferv1.FactState, facts ...*cofferv1.NewFact) {
	w.Helper()
	for _, f := range facts {
		if got := w.fact(f); got.GetState() != want {
			w.Errorf("fact %s is %s, want %s: %s", f.GetEventId(), got.GetState(), want, got.GetReason())
		}
	}
}

func (w release) finishWork() {
	ctx := w.Context()
	w.pass(0) // the lease of task "leased" has expired
	w.must(w.client.ReplayDeadLetter(ctx, "mail", "dead"))
	w.store.Clock.Advance(time.Minute)
	jobs, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "mail", Worker: "w-1", MaxJobs: 10})
	w.must(nil, err)
	var got []string
	for _, j := range jobs {
		got = append(got, j.GetJobId()+":"+string(j.GetPayload()))
		w.must(w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "mail", JobId: j.GetJobId(), LeaseToken: j.GetLeaseToken()}))
	}
	if slices.Sort(got); !slices.Equal(got, []string{"dead:to dead", "leased:to leased", "ready:to ready"}) {
		w.Errorf("the queue gives %q", got)
	}
}

// finishEvents checks that the sink has kept its configuration and its parked key, and that new events follow the old ones.
func (w release) finishEvents() {
	ctx := w.Context()
	parked, err := w.client.GetParked(ctx, "shop", parkedKey)
	if err != nil || len(parked.GetEvents()) != 2 {
		w.Errorf("the parked key has %v, %v; want 2 events", parked, err)
	}
	if got, err := w.client.GetSink(ctx, "shop"); err != nil || got.GetSink().GetConfig().GetWebhook().GetUrl() != storyURL {
		w.Errorf("the sink is %v, %v", got, err)
	}
	held, err := w.store.Reservation(ctx, ledger.OrderKey{Tenant: "t1", Order: "held", Benefit: "coupon:A"})
	w.must(nil, err)
	var types []string
	for _, e := range w.eventsOf(schema.PartitionOf(held.Attempts[0].Leg.Bucket), "held") {
		types = append(types, e.Type())
	}
	if !slices.Equal(types, []string{"coffer.reservation.reserved.v1", "coffer.reservation.committed.v1"}) {
		w.Errorf("the order has the events %q", types)
	}
}

func (w release) finishPayments() {
	w.payment("pending", "PROCESSING")
	w.payment("unknown", "UNKNOWN")
	w.payment("unapplied", "SUCCEEDED")
	w.expect("PAY", 10000, 6900, 700, 2400, 0) // a pass has applied the fact of "unapplied"
	w.expire(20 * time.Minute)                 // the open payments keep their holds
	w.expect("PAY", 10000, 6900, 700, 2400, 0)
	w.report("pending", "", succeeded)
	w.report("unknown", "", succeeded)
	w.report("lost", "", failed)
	w.report("settled", "r-1", succeeded)
	w.returnMugs("settled", "mugs", 2)
	w.expect("PAY", 10000, 7620, 0, 2700, 320)
	pricedOrder{w, "settled"}.shows("SHIP, total 9280, due 0")
}

// finishCampaigns continues with limits, approvals, sagas, regions and the archive.
func (w release) finishCampaigns() {
	ctx := w.Context()
	w.refused(lastError(w.client.Reserve(ctx, reserveFor("LIMITED", "second", 10, "customer", "c-1"))), ledger.LimitReachedCode)

	asked, err := w.client.ListApprovals(ctx, &cofferv1.ListApprovalsRequest{})
	if err != nil || len(asked.GetApprovals()) != 1 || asked.GetApprovals()[0].GetAmountMinor() != 20000 {
		w.Errorf("the requests for approval are %v, %v", asked, err)
	}

	w.pass(time.Minute)
	jobs, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "shipments", Worker: "w-1"})
	if err != nil || len(jobs) != 1 {
		w.Fatalf("the saga's queue gives %v, %v", jobs, err)
	}
	w.must(w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "shipments", JobId: jobs[0].GetJobId(), LeaseToken: jobs[0].GetLeaseToken()}))
	w.store.Clock.Advance(time.Minute)
	w.becomes("checkout", is(cofferv1.SagaState_SAGA_STATE_COMPLETED))
	w.expect("SAGA", 1000, 930, 0, 70, 0)

	due, err := w.store.Regions.Transfers(ctx, "t1", 10)
	if err != nil || len(due) != 1 || due[0].Amount != 300 || due[0].To != "us" {
		w.Fatalf("the money in transit is %+v, %v", due, err)
	}
	w.must(nil, w.store.Regions.Arrived(ctx, due[0]))
	w.expect("SHARED", 700, 700, 0, 0, 0)

	old, err := w.client.GetReservation(ctx, "archived", "coupon:A")
	if err != nil || len(old) != 1 || old[0].GetCommittedMinor() != 100 {
		w.Errorf("the archived order is %v, %v", old, err)
	}
	if chain, err := w.client.VerifyChain(ctx, "OLD"); err != nil || !chain.GetOk() || chain.GetBuckets()[0].GetMissing() != "" {
		w.Errorf("the chain through the archive is %v, %v", chain, err)
	}
}
