package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var keepAnHour = &cofferv1.BudgetPolicy{Retention: durationpb.New(time.Hour)}

// archiveAll lets everything age beyond its retention of an hour, and runs one pass of the archiver.
func (w *archiveWorld) archiveAll() error {
	w.Helper()
	w.follow()
	for range 2 { // in steps, since the archiver distrusts a clock that jumps
		w.store.Clock.Advance(40 * time.Minute)
		if _, err := w.store.Archiver().CheckClock(w.Context(), time.Hour); err != nil {
			return err
		}
	}
	return w.old.Pass(w.Context())
}

// archivedOrder leaves order o, paid by payment p, in the archive.
func archivedOrder(t *testing.T) *archiveWorld {
	t.Helper()
	w := newYears(t)
	w.holdMugs(w.budget("SPRING", 1, 1000, keepAnHour), "o", 100)
	w.store.Clock.Advance(10 * time.Minute)
	w.pay("p", "o")
	w.report("p", "", succeeded)
	if err := w.archiveAll(); err != nil {
		t.Fatal(err)
	}
	_, err := w.client.Commit(t.Context(), commit("o"))
	w.refused(err, ledger.Gone)
	return w
}

func TestChargebackOfAnArchivedOrderIsACase(t *testing.T) {
	t.Parallel()
	w := archivedOrder(t)
	w.reconcile()
	w.expectRest(10000)

	w.registerRefund("dispute", 0, true)
	w.store.Clock.Advance(time.Second)
	for range 2 {
		w.reconcile()
		w.expectRest(0, "REFUND_NOT_REVERSED 100")
	}
	res, err := w.client.GetCase(t.Context(), "REFUND_NOT_REVERSED/o/coupon:A")
	if err != nil || res.GetRepair() != nil || !strings.Contains(res.GetCase().GetEvidence(), "coffer campaign fund") {
		t.Errorf("the case is %v, %v", res, err)
	}

	w.report("p", "dispute", failed)
	w.reconcile()
	w.expectRest(10000)
	w.audit()
}

func TestOrderFileIsComparedWithTheArchive(t *testing.T) {
	t.Parallel()
	w := archivedOrder(t)
	req := &cofferv1.ReconcileRequest{Orders: []*cofferv1.OrderLine{{
		OrderId: "o", State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: "BRL", Benefits: []*cofferv1.OrderBenefit{{BenefitKey: "coupon:A", AmountMinor: 160}},
	}}}
	res, err := w.client.Reconcile(t.Context(), req)
	if d := res.GetDifferences(); err != nil || len(d) != 1 || d[0].GetKind() != "PAYMENT_DIFFERS" || d[0].GetAmountMinor() != 60 {
		t.Errorf("%v, %v", res, err)
	}
	if err := os.Remove(w.written()[0]); err != nil {
		t.Fatal(err)
	}
	if res, err = w.client.Reconcile(t.Context(), req); err != nil || !slices.Equal(res.GetUnreadable(), []string{"o"}) {
		t.Errorf("without the file: %v, %v", res, err)
	}
}

func TestSearchAndSpendingReadTheArchive(t *testing.T) {
	t.Parallel()
	w := archivedOrder(t)
	found, err := w.client.FindReservations(t.Context(), &cofferv1.FindReservationsRequest{Id: "p"})
	if err != nil || len(found.GetReservations()) != 1 || found.GetReservations()[0].GetCommittedMinor() != 100 || !found.GetArchiveOmitted() {
		t.Errorf("by its payment the order is found as %v, %v", found, err)
	}
	if list, err := w.client.ListReservations(t.Context(), &cofferv1.ListReservationsRequest{Budget: "SPRING"}); err != nil || !list.GetArchiveOmitted() {
		t.Errorf("the list is %v, %v", list, err)
	}
	req := &cofferv1.GetSpendingRequest{Budget: "SPRING", Period: durationpb.New(100 * time.Minute), Points: 21}
	res, err := w.client.GetSpending(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	var history []string
	for _, p := range res.GetPoints() {
		b := p.GetBalances()
		history = append(history, fmt.Sprint(b.GetAvailableMinor(), b.GetReservedMinor(), b.GetCommittedMinor()))
	}
	if got := slices.Compact(history); !slices.Equal(got, []string{"0 0 0", "900 100 0", "900 0 100"}) {
		t.Errorf("the history is %q", got)
	}
	if err := os.Remove(w.written()[0]); err != nil {
		t.Fatal(err)
	}
	_, err = w.client.GetSpending(t.Context(), req)
	w.refused(err, ledger.Gone)
}

func TestOpenWorkIsNotArchived(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), newYears(t)
	if _, err := w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: "CREDIT"}); err != nil {
		t.Fatal(err)
	}
	w.give("g", 100, 0, 0)
	w.ok(w.client.Charge(ctx, charge("queued", 40)))
	w.ok(w.client.Charge(ctx, charge("plain", 10)))
	w.paidWork("queued", 1)
	w.holdMugs(w.budget("SPRING", 1, 1000, nil), "o", 100)
	w.succeeds(w.commitDue("o", "first"))
	w.pay("p", "o", func(m *cofferv1.StartPaymentRequest) { m.NotSent = true })
	w.follow()
	w.store.Clock.Advance(401 * 24 * time.Hour)
	if err := w.old.Pass(ctx); err != nil {
		t.Fatal(err)
	}
	_, err := w.client.Charge(ctx, charge("plain", 10))
	w.refused(err, ledger.Gone)
	if got, err := w.commitDue("o", "first"); err != nil || !got.GetReplayed() || len(w.written()) != 2 {
		t.Errorf("the order with an open payment answers %v, %v; files %q", got, err, w.written())
	}
	if st, err := w.client.Statement(ctx, &cofferv1.StatementRequest{Wallet: "acme", IncludeArchive: new(false)}); err != nil || st.GetFromTime() == nil {
		t.Errorf("the statement does not say where it begins: %v, %v", st, err)
	}
	w.lease()
	w.store.Clock.Advance(time.Minute)
	for range 2 { // the first pass ends the lease, the second refunds the charge
		if err := w.work.Pass(ctx); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := w.client.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "acme"}); err != nil || got.GetWallet().GetBalanceMinor() != 90 {
		t.Errorf("after its work failed the wallet is %v, %v", got, err)
	}
	w.audit()
}

func TestFailingBudgetStopsNoOtherArchive(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), newYears(t)
	longest := strings.Repeat("f", ledger.MaxIDBytes) + "/" + strings.Repeat("k", ledger.MaxIDBytes)
	for i, name := range []string{"A", "B", longest} {
		if _, err := w.client.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Policy: keepAnHour}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.client.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: name, AmountMinor: 1000, Currency: "BRL", IdempotencyKey: fmt.Sprint(i)}); err != nil {
			t.Fatal(err)
		}
		w.ok(w.client.Reserve(ctx, reserve(name, fmt.Sprint(i), 100)))
		w.ok(w.client.Commit(ctx, commit(fmt.Sprint(i))))
	}
	obstacle := filepath.Join(w.place, "default", "A") // a file where the budget's folder belongs
	if err := os.Mkdir(filepath.Dir(obstacle), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := w.archiveAll(); err == nil || !strings.Contains(err.Error(), "default/A/") || len(w.written()) != 2 {
			t.Fatalf("the pass ends with %v, and the files are %q", err, w.written())
		}
		w.audit()
	}
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	if err := w.archiveAll(); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		_, err := w.client.Commit(ctx, commit(fmt.Sprint(i)))
		w.refused(err, ledger.Gone)
	}
	seen, err := w.kept.CheckAll(ctx, func(string) {})
	if err != nil || len(seen) != 3 {
		t.Fatalf("%d files, %v", len(seen), err)
	}
	for _, s := range seen {
		if s.Fault != nil {
			t.Error(s.Fault)
		}
	}
	w.audit()
}
