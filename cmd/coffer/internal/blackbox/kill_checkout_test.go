package blackbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	checkoutBudget = "C"
	checkoutCode   = "WELCOME"
	checkoutFunds  = 1_000_000_000
)

var checkoutWallets = []string{"w0", "w1", "w2", "w3", "w4", "w5", "w6"}

// benefitAmounts is the state of a benefit, or the sum over a budget's benefits.
type benefitAmounts struct{ held, spent, refunded int64 }

// checkoutCall is one call of a checkout, and the state in which it leaves each of the order's two benefits.
type checkoutCall struct {
	send  func(context.Context, *client.Client) (replayed bool, err error)
	after benefitAmounts
}

// checkoutOrder is the checkout of "coffer bench" as a load for drills. It remembers what its caller was told.
type checkoutOrder struct {
	id, wallet   string
	calls        []checkoutCall
	acknowledged int  // number of calls
	unknown      bool // the next call may have taken effect
}

// checkoutLoad holds every checkout that a drill has begun.
type checkoutLoad struct {
	mu     sync.Mutex
	orders []*checkoutOrder
}

func prepareCheckouts(t testing.TB, url string) {
	t.Helper()
	c := client.New(url, client.WithAttemptTimeout(patience))
	defer c.Close()
	ctx := t.Context()
	ok := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ok(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: checkoutBudget, Currency: "BRL", Buckets: 2}))
	ok(c.FundBudget(ctx, &cofferv1.FundBudgetRequest{
		Budget: checkoutBudget, AmountMinor: checkoutFunds, Currency: "BRL", IdempotencyKey: checkoutBudget,
	}))
	terms := &cofferv1.CodeTerms{UsesPerCustomer: 1}
	ok(c.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: checkoutBudget, Code: checkoutCode, Terms: terms}))
	for _, w := range checkoutWallets {
		ok(c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: w, Currency: "BRL"}))
		ok(c.Grant(ctx, &cofferv1.GrantRequest{Wallet: w, AmountMinor: checkoutFunds, Currency: "BRL", IdempotencyKey: w}))
	}
}

// begin returns the next order. One in five is released, and one refunded; the revisions raise and lower in turn.
func (l *checkoutLoad) begin() *checkoutOrder {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := len(l.orders)
	o := &checkoutOrder{id: fmt.Sprint("checkout", i), wallet: checkoutWallets[i%len(checkoutWallets)]}
	amount := int64(70 + i%2*60)
	o.calls = []checkoutCall{o.hold(1, 100), o.hold(2, amount)}
	switch i % 5 {
	case 1:
		o.calls = append(o.calls, checkoutCall{send: o.release})
	case 2:
		refund := checkoutCall{o.refund, benefitAmounts{spent: amount, refunded: amount}}
		o.calls = append(o.calls, checkoutCall{o.commit, benefitAmounts{spent: amount}}, refund)
	default:
		o.calls = append(o.calls, checkoutCall{o.commit, benefitAmounts{spent: amount}})
	}
	l.orders = append(l.orders, o)
	return o
}

func (o *checkoutOrder) attributes() map[string]string { return map[string]string{"customer": o.id} }

// checkCode returns the rejection that the customer would get in the given order.
func (o *checkoutOrder) checkCode(ctx context.Context, c *client.Client, order string) error {
	res, err := c.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: checkoutCode, OrderId: order, Attributes: o.attributes()})
	if err == nil && !res.GetValid() {
		return &client.Error{Detail: res.GetRejection(), Cause: errors.New(res.GetRejection().GetReason())}
	}
	return err
}

func (o *checkoutOrder) hold(revision uint64, amount int64) checkoutCall {
	send := func(ctx context.Context, c *client.Client) (bool, error) {
		res, err := c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
			OrderId: o.id, Revision: revision, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: o.attributes(),
			TotalMinor: new(2 * amount),
			Benefits: []*cofferv1.CartBenefit{
				{BenefitKey: "code", Code: checkoutCode, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: amount},
				{BenefitKey: "credit", Wallet: o.wallet, AmountMinor: amount},
			},
		})
		return res.GetReplayed(), err
	}
	return checkoutCall{send, benefitAmounts{held: amount}}
}

func (o *checkoutOrder) commit(ctx context.Context, c *client.Client) (bool, error) {
	res, err := c.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: o.id, Revision: 2, PaymentId: o.id, AmountMinor: new(int64), Paid: true})
	return res.GetReplayed(), err
}

func (o *checkoutOrder) release(ctx context.Context, c *client.Client) (bool, error) {
	res, err := c.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: o.id, Revision: 2})
	return res.GetReplayed(), err
}

func (o *checkoutOrder) refund(ctx context.Context, c *client.Client) (bool, error) {
	res, err := c.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: o.id, RefundId: "r", Everything: true})
	return res.GetReplayed(), err
}

// run sends the calls that are not acknowledged yet, until one fails.
func (o *checkoutOrder) run(ctx context.Context, c *client.Client) error {
	if o.acknowledged == 0 && !o.unknown {
		if err := o.checkCode(ctx, c, o.id); err != nil {
			return err
		}
	}
	for _, call := range o.calls[o.acknowledged:] {
		if _, err := call.send(ctx, c); err != nil {
			o.unknown = o.unknown || errors.Is(err, client.ErrOutcomeUnknown)
			return err
		}
		o.acknowledged++
		o.unknown = false
	}
	return nil
}

// after returns the state of each benefit after the first n calls.
func (o *checkoutOrder) after(n int) benefitAmounts {
	if n == 0 {
		return benefitAmounts{}
	}
	return o.calls[n-1].after
}

// checkStored checks that the store has every acknowledged call, and none that is known to have failed.
func (o *checkoutOrder) checkStored(t *testing.T, c *client.Client) {
	t.Helper()
	for _, benefit := range []string{"code", "credit"} {
		attempts, err := c.GetReservation(t.Context(), o.id, benefit)
		if err != nil && client.ReasonOf(err) != ledger.ReservationNotFound {
			t.Errorf("order %s: %v", o.id, err)
		}
		var got benefitAmounts
		for _, a := range attempts {
			got = got.plus(benefitAmounts{a.GetHeldMinor(), a.GetCommittedMinor(), a.GetReversedMinor()})
		}
		if got != o.after(o.acknowledged) && !(o.unknown && got == o.after(o.acknowledged+1)) {
			t.Errorf("order %s has %+v of %s after %d calls; the next is unknown: %t", o.id, got, benefit, o.acknowledged, o.unknown)
		}
	}
}

func (a benefitAmounts) plus(b benefitAmounts) benefitAmounts {
	return benefitAmounts{a.held + b.held, a.spent + b.spent, a.refunded + b.refunded}
}

// resume checks an order after a crash, and finishes it as a retrying caller would.
func (o *checkoutOrder) resume(t *testing.T, c *client.Client) {
	t.Helper()
	o.checkStored(t, c)
	if o.acknowledged > 0 && !o.unknown {
		if replayed, err := o.calls[o.acknowledged-1].send(t.Context(), c); err != nil || !replayed {
			t.Errorf("order %s, call %d sent again: replayed %t, %v", o.id, o.acknowledged, replayed, err)
		}
	}
	if err := o.run(t.Context(), c); err != nil {
		t.Errorf("order %s, call %d: %v", o.id, o.acknowledged+1, err)
	}
}

// verify checks that all orders are finished, and that the balances and the uses of the code follow from them.
func (l *checkoutLoad) verify(t *testing.T, c *client.Client) {
	t.Helper()
	totals := map[string]benefitAmounts{}
	for _, o := range l.orders {
		o.checkStored(t, c)
		end := o.after(len(o.calls))
		totals[checkoutBudget] = totals[checkoutBudget].plus(end)
		totals[o.wallet] = totals[o.wallet].plus(end)
		err := o.checkCode(t.Context(), c, o.id+"-next")
		used := end.spent > end.refunded
		if used && client.ReasonOf(err) != ledger.CodeRefused || !used && err != nil {
			t.Errorf("order %s ended with %+v, and its customer's next check says: %v", o.id, end, err)
		}
	}
	for budget, want := range totals {
		res, err := c.GetBudget(t.Context(), budget)
		m := res.GetBudget().GetBalances()
		got := benefitAmounts{m.GetReservedMinor(), m.GetCommittedMinor(), m.GetReversedMinor()}
		if err != nil || got != want || m.GetAvailableMinor() != checkoutFunds-want.spent+want.refunded {
			t.Errorf("balances of %s: %v, %v; want %+v", budget, m, err, want)
		}
	}
	t.Logf("%d checkouts", len(l.orders))
}

// untilKilled sends checkouts until their calls fail. It returns once each caller has finished one.
func (l *checkoutLoad) untilKilled(t *testing.T, c *client.Client) (wait func()) {
	var started, callers sync.WaitGroup
	for range killCallers / 2 {
		started.Add(1)
		callers.Go(func() {
			err := l.begin().run(t.Context(), c)
			if err != nil {
				t.Errorf("a checkout before the kill: %v", err)
			}
			started.Done()
			for err == nil {
				err = l.begin().run(t.Context(), c)
			}
		})
	}
	started.Wait()
	return callers.Wait
}
