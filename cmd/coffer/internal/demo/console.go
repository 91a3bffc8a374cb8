package demo

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// sampleOrderInterval is the time between orders while the demo serves the console.
const sampleOrderInterval = 150 * time.Millisecond

// serveConsole keeps the nodes running until ctx is cancelled, so that the user can explore the console. It restarts
// the killed node, adds sample data, such as a wallet, a queue and a sink, and keeps sending orders.
func (d *runner) serveConsole(ctx context.Context, r *Report) error {
	if err := d.nodes.restartKilled(ctx); err != nil {
		return err
	}
	for _, populate := range []func(context.Context) error{
		d.createWebhookSink, d.updateBudget, d.sellAndTakeBack, d.sellCredits, d.createDeadLetters, d.payInWrongCurrency, d.startCheckoutSagas, d.payOnline,
	} {
		if err := populate(ctx); err != nil {
			return fmt.Errorf("create sample data: %w", err)
		}
	}
	d.opt.Visit(r, d.nodes.nodes[0].url+"/?tenant="+d.tenant)

	tick := time.NewTicker(sampleOrderInterval)
	defer tick.Stop()
	for i := 1; ; i++ {
		select {
		case <-tick.C:
			_ = d.sendSampleOrder(ctx, i) // the budget may be exhausted, or the user may have frozen it
			if i == statementAfterOrders {
				_ = d.sendStatement(ctx)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// sendSampleOrder sends one order, which is paid, cancelled, left open or partly refunded.
func (d *runner) sendSampleOrder(ctx context.Context, i int) error {
	o := &order{id: fmt.Sprintf("visit-%06d", i), budget: flashBudget, amount: 100 + rand.Int64N(4900)}
	switch {
	case i%3 == 0:
		o.budget = couponBudget
	case i%5 == 0:
		o.budget = onceBudget
	}
	req := o.cart(unitsPerCart)
	if o.budget == onceBudget { // customers return, and reach its limit
		req.Customer, req.Codes = fmt.Sprint("c-", i%150), nil
		req.Discounts = []*cofferv1.CartDiscount{{Campaign: onceBudget, AmountMinor: o.amount}}
	}
	if err := d.holdCart(ctx, o, req); err != nil || i%11 == 0 {
		return err
	}
	if i%7 == 0 {
		_, err := d.client.ReleaseOrder(ctx, o.cancellation())
		return err
	}
	if _, err := d.client.CommitOrder(ctx, o.payment()); err != nil || i%13 != 0 {
		return err
	}
	_, err := d.client.RefundOrder(ctx, o.refund("return-1", 1))
	return err
}

// startShop runs a mock shop until ctx is cancelled and returns its address. The shop is a saga participant, a
// payment channel endpoint, and a webhook receiver that rejects one order's events.
func startShop(ctx context.Context) (address string, err error) {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("open the shop: %w", err)
	}
	s := &http.Server{Addr: ln.Addr().String(), ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case sagaPath:
			handleSagaMessage(w, r)
			return
		case queryPath:
			handleStatusQuery(w, r)
			return
		}
		body, _ := io.ReadAll(io.LimitReader(r.Body, 1<<20))
		if strings.Contains(string(body), `"visit-000004"`) {
			http.Error(w, `{"error":"no such order","hint":"it was deleted from the shop manually"}`, http.StatusUnprocessableEntity)
		}
	})}
	go func() { _ = s.Serve(ln) }()
	context.AfterFunc(ctx, func() { _ = s.Close() })
	return s.Addr, nil
}

// createWebhookSink creates a sink that delivers ledger events to the mock shop.
func (d *runner) createWebhookSink(ctx context.Context) error {
	_, err := d.client.CreateSink(ctx, &cofferv1.CreateSinkRequest{Name: "shop", Config: &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{
		Webhook: &cofferv1.WebhookSink{
			Url: "http://" + d.shop + "/hooks/coffer", Insecure: true, Keys: []*cofferv1.WebhookKey{{Id: "demo", Secret: receiver.NewSecret()}},
		},
	}}})
	return err
}

// updateBudget changes the settings of a live budget.
func (d *runner) updateBudget(ctx context.Context) error {
	if _, err := d.client.CreateLimit(ctx, &cofferv1.Limit{Limit: "first-5000", Max: new(int64(5000))}); err != nil {
		return err
	}
	name := "A gift for the first order"
	_, err := d.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{
		Budget: onceBudget, IdempotencyKey: "the year has a plan", DisplayName: &name, Limits: &cofferv1.BudgetLimits{Names: []string{"once", "first-5000"}},
		Alerts: &cofferv1.BudgetAlerts{SpentPercent: 80, DryWithin: durationpb.New(2 * time.Hour)},
	})
	return err
}

// sellAndTakeBack sells a cart, and takes one unit back.
func (d *runner) sellAndTakeBack(ctx context.Context) error {
	o := &order{id: "basket-1", budget: flashBudget, amount: 2490}
	req := o.cart(2)
	req.Customer = "c-17"
	req.Lines = append(req.Lines, &cofferv1.CartLine{LineId: "umbrella", PriceMinor: new(int64(7500))})
	if err := d.holdCart(ctx, o, req); err != nil {
		return err
	}
	if _, err := d.client.CommitOrder(ctx, o.payment()); err != nil {
		return err
	}
	_, err := d.client.RefundOrder(ctx, o.refund("return-1", 1))
	return err
}

// payInWrongCurrency submits a payment fact whose currency differs from the order's, which opens a case.
func (d *runner) payInWrongCurrency(ctx context.Context) error {
	o := &order{id: "basket-2", budget: flashBudget, amount: 1800}
	if err := d.holdCart(ctx, o, o.cart(1)); err != nil {
		return err
	}
	_, err := d.client.SubmitFacts(ctx, &cofferv1.NewFact{
		Source: "payments", EventId: "event-118", Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, OrderId: o.id, ReferenceId: "payment-118", Currency: "USD",
		Revision: o.offer.GetRevision(), AmountMinor: new(o.offer.GetDueMinor()),
	})
	return err
}

// sellCredits creates a wallet with grants, charges, refunds and a hold.
func (d *runner) sellCredits(ctx context.Context) error {
	const wallet, unit = "studio", "CREDIT"
	if _, err := d.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: unit, Policy: &cofferv1.WalletPolicy{OverdraftMinor: 500, DebtCapMinor: new(int64(1000))}}); err != nil {
		return err
	}

	grant := func(key string) error {
		_, err := d.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: wallet, AmountMinor: 10_000, Currency: unit, IdempotencyKey: key})
		return err
	}
	if err := grant("monthly allowance"); err != nil {
		return err
	}

	for i := range 12 {
		job := fmt.Sprintf("render-%03d", i+1)
		if _, err := d.client.Charge(ctx, &cofferv1.ChargeRequest{JobId: job, Wallet: wallet, AmountMinor: new(int64(120 + 85*i)), Currency: unit}); err != nil {
			return err
		}
		if i%4 == 3 {
			if _, err := d.client.Refund(ctx, &cofferv1.RefundRequest{JobId: job, Wallet: wallet}); err != nil {
				return err
			}
		}
	}

	if err := grant("sorry for the outage"); err != nil {
		return err
	}
	_, err := d.client.Hold(ctx, &cofferv1.HoldRequest{JobId: "film-1", Wallet: wallet, AmountMinor: 2_500, Currency: unit, Ttl: durationpb.New(longTTL)})
	return err
}

// createDeadLetters creates a queue with ready, completed and dead tasks.
func (d *runner) createDeadLetters(ctx context.Context) error {
	const queue = "mail"
	var jobs []*cofferv1.NewJob
	for i := range 9 {
		jobs = append(jobs, &cofferv1.NewJob{JobId: fmt.Sprintf("coupon-ends-%d", i+1), Payload: fmt.Appendf(nil, `{"template":"coupon-ends","order":"order-%06d"}`, i+1)})
	}
	if _, err := d.client.Enqueue(ctx, queue, jobs...); err != nil {
		return err
	}
	leased, err := d.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: queue, MaxJobs: 6, Worker: "mailer-1"})
	if err != nil {
		return err
	}
	for i, j := range leased {
		if i%2 == 0 {
			_, err = d.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: queue, JobId: j.GetJobId(), LeaseToken: j.GetLeaseToken()})
		} else {
			_, err = d.client.Fail(ctx, &cofferv1.FailRequest{Queue: queue, JobId: j.GetJobId(), LeaseToken: j.GetLeaseToken(), Permanent: true, Error: "the mail server refused the address: 550 no such user"})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
