package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// reconcile compares all orders and replays budgets up to the same cutoff. It returns the cutoff and the differences.
func (w *world) reconcile(budgets ...string) (cutoff time.Time, differences []string) {
	w.Helper()
	ctx, req := context.Background(), &cofferv1.ReconcileRequest{Grace: durationpb.New(0)}
	for more := true; more; more = req.PageToken != "" {
		res, err := w.client.Reconcile(ctx, req)
		if err != nil {
			w.Fatal(err)
		}
		for _, d := range res.GetDifferences() {
			differences = append(differences, fmt.Sprint(d.GetCaseId(), " ", d.GetAmountMinor(), " of ", d.GetBudget()))
		}
		req.CutoffTime, req.PageToken = res.GetCutoffTime(), res.GetNextPageToken()
	}
	for _, b := range budgets {
		res, err := w.client.Replay(ctx, &cofferv1.ReplayRequest{Budget: b, CutoffTime: req.CutoffTime})
		if err != nil {
			w.Fatal(err)
		}
		if !res.GetCutoffTime().AsTime().Equal(req.CutoffTime.AsTime()) {
			w.Errorf("budget %s was replayed up to %s, and orders were compared as of %s", b, res.GetCutoffTime().AsTime(), req.CutoffTime.AsTime())
		}
		for _, k := range res.GetBuckets() {
			if k.GetProblem() != "" {
				differences = append(differences, k.GetProblem())
			}
		}
	}
	return req.CutoffTime.AsTime(), differences
}

// S32: reconciliation under load has no false positives. Both sides are read at the cutoff named in the report, and
// concurrent scanners open no case.
func TestReconcileUnderLoad(t *testing.T) {
	long.Test(t)
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, b := context.Background(), w.budget("SPRING", 4, 1<<40, nil)
		proof, err := scan.NewIntegrity(scan.DefaultIntegrityConfig(), w.store.Auditor(), w.store.Reconciler, w.exec, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		var orders atomic.Int64
		enough := make(chan struct{})
		stop := []func(){}
		for range 4 {
			stop = append(stop, w.background(func(ctx context.Context) error {
				for ctx.Err() == nil {
					n := orders.Add(1)
					o := fmt.Sprint("o", n)
					all := context.WithoutCancel(ctx)
					if _, err := w.client.Reserve(all, reserve(b, o, 3)); err != nil {
						return err
					}
					if _, err := w.client.Commit(all, commit(o)); err != nil {
						return err
					}
					if n == 100 {
						close(enough)
					}
				}
				return nil
			}))
		}
		<-enough
		for range 20 {
			w.store.Clock.Advance(time.Second)
			cutoff, differences := w.reconcile(b)
			if len(differences) > 0 || cutoff.After(w.store.Now()) || cutoff.Before(w.store.Now().Add(-time.Second)) {
				t.Errorf("as of %s: %q", cutoff, differences)
			}
			if err := proof.Pass(ctx); err != nil {
				t.Error(err)
			}
		}
		for _, end := range stop {
			end()
		}
		if got := w.openCases(); len(got) != 0 {
			t.Errorf("cases %q", got)
		}
	})
}

// A commit's response was lost and the client retried with a new key, so the discount was taken twice. The scanner
// finds this after the grace period, and closes the case after the refund.
func TestDuplicateDeduction(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, b := context.Background(), w.budget("SPRING", 1, 10_000, nil)
		loop, err := scan.NewReconcile(scan.DefaultReconcileConfig(), w.store.Reconciler, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		pass := func(d time.Duration) []string {
			t.Helper()
			w.store.Clock.Advance(d)
			if err := loop.Pass(ctx); err != nil {
				t.Fatal(err)
			}
			return w.openCases()
		}
		quote := &cofferv1.Quote{QuoteId: "q-7", Lines: []*cofferv1.QuoteLine{{LineId: "hat", Quantity: 1, AmountMinor: 3000}}}
		for _, key := range []string{"coupon:A", "coupon:A-retry"} {
			r := reserve(b, "o-1", 3000)
			r.BenefitKey, r.Quote = key, quote
			w.ok(w.client.Reserve(ctx, r))
			c := commit("o-1")
			c.BenefitKey = key
			w.ok(w.client.Commit(ctx, c))
		}
		for i := range 2 { // two vouchers of the same amount are not a discrepancy
			r := reserve(b, "o-2", 1000)
			r.BenefitKey = fmt.Sprint("coupon:", i)
			w.ok(w.client.Reserve(ctx, r))
		}
		if got := pass(time.Minute); len(got) != 0 {
			t.Errorf("in motion: %q", got)
		}
		if got := pass(scan.DefaultReconcileConfig().Grace); !slices.Equal(got, []string{"HELD_TWICE o-1/coupon:A-retry"}) {
			t.Errorf("found %q", got)
		}
		back := &cofferv1.ReverseRequest{OrderId: "o-1", BenefitKey: "coupon:A-retry", RefundId: "twice", AmountMinor: 3000}
		w.ok(w.client.Reverse(ctx, back))
		loop, err = scan.NewReconcile(scan.DefaultReconcileConfig(), w.store.Reconciler, zerolog.Nop()) // another leader
		if err != nil {
			t.Fatal(err)
		}
		if got := pass(time.Second); len(got) != 0 {
			t.Errorf("after it was given back: %q", got)
		}
	})
}

// An order file is compared as of its cutoff, regardless of later changes.
func TestReconcileWithOrderFile(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, b := context.Background(), w.budget("SPRING", 1, 10_000, nil)
		for _, o := range []string{"fine", "lost"} {
			w.ok(w.client.Reserve(ctx, reserve(b, o, 100)))
		}
		w.ok(w.client.Commit(ctx, commit("fine")))
		w.store.Clock.Advance(time.Hour)
		cutoff := w.store.Now()
		w.store.Clock.Advance(time.Hour)
		w.ok(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "fine", BenefitKey: "coupon:A", RefundId: "r", AmountMinor: 100}))
		paid, none := int64(900), int64(0)
		req := &cofferv1.ReconcileRequest{CutoffTime: timestamppb.New(cutoff)}
		for _, o := range []string{"fine", "lost", "unknown"} {
			req.Orders = append(req.Orders, &cofferv1.OrderLine{
				OrderId: o, State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: "BRL", PaidMinor: &paid, RefundedMinor: &none,
				Benefits: []*cofferv1.OrderBenefit{{BenefitKey: "coupon:A", AmountMinor: 100}},
			})
		}
		res, err := w.client.Reconcile(ctx, req)
		if err != nil || res.GetOrders() != 3 {
			t.Fatal(res, err)
		}
		var got []string
		for _, d := range res.GetDifferences() {
			got = append(got, strings.TrimPrefix(d.GetCaseId(), "PAID_NOT_COMMITTED/"))
		}
		if want := []string{"lost/coupon:A", "unknown/coupon:A"}; !slices.Equal(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	})
}
