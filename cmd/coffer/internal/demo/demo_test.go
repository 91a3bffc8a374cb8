//go:build long

package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestMain(m *testing.M) {
	testengine.MoreParallel()
	testengine.Main(m)
}

// If the original response is lost, every retry gets a replay. That is not a failure, because the ledger has the
// command once.
func TestDuplicatesOfLostAnswer(t *testing.T) {
	t.Parallel()
	d := started(t)
	if err := d.setUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	o := &order{id: "o-1", benefit: "coupon:SPRING", budget: flashBudget, amount: 500}
	lossy, _ := withLoss(t.Context(), false)
	if _, err := d.noRetry.Reserve(lossy, o.reserve(1, longTTL)); !errors.Is(err, client.ErrOutcomeUnknown) {
		t.Fatalf("the answer was to be lost, got %v", err)
	}
	if err := d.duplicates(t.Context(), o); err != nil {
		t.Error(err)
	}
	if once, err := d.reservedAndPaidOnce(t.Context(), []*order{o}); err != nil || once != 1 {
		t.Errorf("%d of 1 order is in the ledger once, %v", once, err)
	}
	// An order with a second RESERVE entry is not counted.
	twice := &order{id: "o-2", benefit: "coupon:SPRING", budget: flashBudget, amount: 500}
	for attempt := range uint32(2) {
		if err := d.reserve(t.Context(), twice, attempt+1, longTTL); err != nil {
			t.Fatal(err)
		}
		if attempt == 0 {
			if _, err := d.client.Release(t.Context(), &cofferv1.ReleaseRequest{OrderId: twice.id, BenefitKey: twice.benefit, Budget: twice.budget}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := d.pay(t.Context(), twice, 2); err != nil {
		t.Fatal(err)
	}
	if once, err := d.reservedAndPaidOnce(t.Context(), []*order{o, twice}); err != nil || once != 1 {
		t.Errorf("%d of 2 orders are in the ledger once, must be 1; %v", once, err)
	}
}

// A node that wakes from its pause can run a cart's first call after the second. The shopper still gets the discount that
// the second call offered, so the ledger must agree with the tally.
func TestChangedCartOvertakenByItsFirstCall(t *testing.T) {
	t.Parallel()
	d := started(t)
	if err := d.setUp(t.Context()); err != nil {
		t.Fatal(err)
	}

	// Four units cost 28.00, with 2.80 off. Only some customers start with one unit.
	const planned = 357
	var o *order
	for seed := uint64(1); d.tally.count("carts_changed") == 0; seed++ {
		o = &order{id: fmt.Sprint("o-", seed), budget: couponBudget, amount: planned, rnd: rand.New(rand.NewPCG(seed, 1))}
		if err := d.fillCart(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}

	first := &order{id: o.id, budget: o.budget, amount: planned}
	if _, err := d.client.HoldCart(t.Context(), first.cart(1)); err != nil {
		t.Fatal(err)
	}
	if _, err := d.client.CommitOrder(t.Context(), o.payment()); err != nil {
		t.Fatal(err)
	}

	res, err := d.client.GetBudget(t.Context(), o.budget)
	if spent := res.GetBudget().GetBalances().GetCommittedMinor(); err != nil || spent != 280 {
		t.Errorf("%d were spent, want 280; %v", spent, err)
	}
	proof, err := d.audit(t.Context())
	if err != nil || proof.GetCases() != 0 || int(proof.GetReservations()) != d.tally.expectedRows {
		t.Errorf("%d cases and %d reservations, want 0 and %d; %v", proof.GetCases(), proof.GetReservations(), d.tally.expectedRows, err)
	}
}

// An unrelated failure does not cut the wait for expiry short, and the report counts the holds that the scanner
// expired.
func TestWaitsInSpiteOfFault(t *testing.T) {
	long.Test(t)
	t.Parallel()
	d := started(t)
	d.tally.fail("a fault of an order")
	r, err := d.runTraffic(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	due := 0
	for _, o := range d.plan() {
		if o.scenario.afterExpiry != nil {
			due++
		}
	}
	if r.OK || due == 0 || r.Happened["expired"] != due || r.Commands < int64(2*due) || r.CmdsSec <= 0 {
		t.Errorf("%d holds were left to expire: %+v", due, r)
	}
	for _, k := range r.Checks[1:] {
		if !k.OK {
			t.Errorf("check %+v", k)
		}
	}
}

// With Visit set, every console page has data, and the nodes run until the context is cancelled.
func TestVisit(t *testing.T) {
	long.Test(t)
	t.Parallel()
	ctx, leave := context.WithCancel(t.Context())
	var out bytes.Buffer
	r, err := Run(ctx, Options{
		Orders: 200, Seed: 1, Callers: 16, Store: storage.Location{Kind: "embedded", Path: t.TempDir()}, Screen: &terminal.Screen{Out: &out, Err: &out, Quiet: true},
		Visit: func(_ *Report, url string) {
			defer leave()
			for page, words := range map[string]string{
				"?": "A gift for the first order", "budget?id=WELCOME&": "the year has a plan", "limit?id=once&": "for each customer", "order?id=basket-1&": "umbrella",
				"cases?": "basket-2", "cluster?": "leads", "wallet?id=studio&": "sorry for the outage", "queue?id=mail&": "no such user", "sink?id=shop&": "webhook",
				"sagas?state=stuck&": "checkout-08", "payment?id=payment-2&": "ch-payment-2", "payment?id=payment-5&": "in maintenance",
			} {
				output, deadline := "", time.Now().Add(time.Minute) // sagas finish asynchronously
				for ; !strings.Contains(output, words) && time.Now().Before(deadline); pause.For(ctx, 50*time.Millisecond) {
					res, err := http.Get(strings.Replace(url, "?", page, 1))
					if err != nil {
						t.Fatal(err)
					}
					raw, _ := io.ReadAll(res.Body)
					_ = res.Body.Close()
					output = string(raw)
				}
				if !strings.Contains(output, words) {
					t.Errorf("%s does not say %q", page, words)
				}
			}
		},
	})
	if err != nil || !r.OK {
		t.Errorf("%+v, %v", r, err)
	}
}

// The channel's statement settles the unknown payment and reveals the one that was wrongly declined.
func TestStatementOfTheNextMorning(t *testing.T) {
	t.Parallel()
	d := started(t)
	for _, do := range []func(context.Context) error{d.setUp, d.payOnline, d.sendStatement} {
		if err := do(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for i, want := range map[int]cofferv1.PaymentState{unansweredPayment: cofferv1.PaymentState_PAYMENT_STATE_SUCCEEDED, deniedPayment: cofferv1.PaymentState_PAYMENT_STATE_FAILED} {
		if p, err := d.client.GetPayment(t.Context(), paymentID(i)); err != nil || p.GetPayment().GetState() != want {
			t.Errorf("%v, %v", p, err)
		}
	}
	ex, err := d.client.ExplainOrder(t.Context(), "online-9", "")
	if err != nil || !slices.ContainsFunc(ex.GetTimeline(), func(e *cofferv1.TimelineEvent) bool { return strings.Contains(e.GetText(), "PAID_AFTER_ALL") }) {
		t.Errorf("%v, %v", ex, err)
	}
}

// started returns a runner whose nodes are up but have received no traffic.
func started(t *testing.T) *runner {
	t.Helper()
	ctx, cancel := context.WithCancelCause(context.Background())
	var out bytes.Buffer
	opt := Options{
		Orders: 200, Seed: 1, Callers: 16, Store: storage.Location{Kind: "embedded", Path: t.TempDir()},
		Screen: &terminal.Screen{Out: &out, Err: &out, Quiet: true},
	}
	nodes, err := start(ctx, opt, cancel)
	if err != nil {
		t.Fatal(err)
	}
	d := newRunner(opt, nodes)
	t.Cleanup(func() {
		d.client.Close()
		if err := nodes.close(); err != nil {
			t.Error(err)
		}
		cancel(nil)
	})
	return d
}
