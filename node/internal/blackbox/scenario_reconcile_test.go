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
					if _, err := w.client.HoldOrder(all, orderWith(b, o, 3)); err != nil {
						return err
					}
					if _, err := w.commitDue(o, "p"+o); err != nil {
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

// A client has listed a coupon under two keys, so the discount was taken twice. The scanner
// finds this after the grace period, and closes the case after the refund.
func TestDuplicateDeduction(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, b := context.Background(), w.budget("SPRING", 1, 20_000, nil)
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
		twoCoupons := func(order string, quote *cofferv1.Quote) {
			cart := orderWith(b, order, 3000)
			cart.Benefits[0].Quote = quote
			cart.Benefits = append(cart.Benefits, &cofferv1.CartBenefit{BenefitKey: "coupon:A-retry", Budget: b, AmountMinor: 3000, Quote: quote})
			w.succeeds(w.client.HoldOrder(ctx, cart))
			w.succeeds(w.commitDue(order, "p"+order))
		}
		twoCoupons("o-1", &cofferv1.Quote{QuoteId: "q-7"})
		twoCoupons("o-2", nil) // two vouchers of the same amount are not a discrepancy

		if got := pass(time.Minute); len(got) != 0 {
			t.Errorf("in motion: %q", got)
		}
		if got := pass(scan.DefaultReconcileConfig().Grace); !slices.Equal(got, []string{"HELD_TWICE o-1/coupon:A-retry"}) {
			t.Errorf("found %q", got)
		}
		back := &cofferv1.RefundOrderRequest{OrderId: "o-1", RefundId: "twice", AmountsMinor: map[string]int64{"coupon:A-retry": 3000}}
		w.succeeds(w.client.RefundOrder(ctx, back))
		loop, err = scan.NewReconcile(scan.DefaultReconcileConfig(), w.store.Reconciler, zerolog.Nop()) // another leader
		if err != nil {
			t.Fatal(err)
		}
		if got := pass(time.Second); len(got) != 0 {
			t.Errorf("after it was given back: %q", got)
		}
	})
}

// An order file is not compared with reservations, or with an order that has changed since its cutoff.
func TestReconcileWithOrderFile(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, b := context.Background(), w.budget("SPRING", 1, 10_000, nil)
		for _, o := range []string{"fine", "returned", "lost"} {
			w.holdMugs(b, o, 100)
		}
		w.ok(w.client.Reserve(ctx, reserve(b, "reserved", 100)))
		w.succeeds(w.commitDue("fine", "p-1"))
		w.succeeds(w.commitDue("returned", "p-2"))
		w.store.Clock.Advance(time.Hour)
		cutoff := w.store.Now()
		w.store.Clock.Advance(time.Hour)
		w.returnMugs("returned", "r", 10)
		paid, none := int64(usualDue), int64(0)
		req := &cofferv1.ReconcileRequest{CutoffTime: timestamppb.New(cutoff)}
		for _, o := range []string{"fine", "returned", "lost", "reserved", "unknown"} {
			req.Orders = append(req.Orders, &cofferv1.OrderLine{
				OrderId: o, State: cofferv1.OrderState_ORDER_STATE_PAID, Currency: "BRL", PaidMinor: &paid, RefundedMinor: &none,
				Benefits: []*cofferv1.OrderBenefit{{BenefitKey: "coupon:A", AmountMinor: 100}},
			})
		}
		res, err := w.client.Reconcile(ctx, req)
		if err != nil || !slices.Equal(res.GetReservations(), []string{"reserved"}) {
			t.Fatal(res, err)
		}
		var got []string
		for _, d := range res.GetDifferences() {
			got = append(got, strings.TrimPrefix(d.GetCaseId(), "PAID_NOT_COMMITTED/"))
		}
		if want := []string{"lost/coupon:A", "unknown"}; !slices.Equal(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	})
}
