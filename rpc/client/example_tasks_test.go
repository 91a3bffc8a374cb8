package client_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// These examples require a server, such as "coffer dev".
var coffer = client.New("http://127.0.0.1:7420")

// Create one client per process and share it between goroutines.
func ExampleNew() {
	c := client.New("https://ledger.example.com", client.WithToken(os.Getenv("COFFER_TOKEN")), client.WithTenant("shop"))
	defer c.Close()
}

// The idempotency key makes it safe to repeat the funding. Each new amount requires a new key.
func ExampleClient_FundBudget() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	if _, err := coffer.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL"}); err != nil {
		panic(err)
	}
	_, err := coffer.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "SPRING", Currency: "BRL", AmountMinor: 100_000, IdempotencyKey: "spring-1"})
	if err != nil {
		panic(err)
	}
	res, err := coffer.GetBudget(ctx, "SPRING")
	fmt.Println(res.GetBudget().GetBalances().GetAvailableMinor(), err)
}

// This example allows one use of a coupon per customer. The second reserve fails with LIMIT_REACHED.
func ExampleClient_CreateLimit() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	if _, err := coffer.CreateLimit(ctx, &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}); err != nil {
		panic(err)
	}
	if _, err := coffer.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "WELCOME", Currency: "BRL", Limits: []string{"once"}}); err != nil {
		panic(err)
	}
	if _, err := coffer.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "WELCOME", Currency: "BRL", AmountMinor: 100_000, IdempotencyKey: "welcome-1"}); err != nil {
		panic(err)
	}
	for _, order := range []string{"o-1", "o-2"} {
		_, err := coffer.Reserve(ctx, &cofferv1.ReserveRequest{
			OrderId: order, BenefitKey: "coupon:WELCOME", Budget: "WELCOME", AmountMinor: 1000, Currency: "BRL",
			Ttl: durationpb.New(15 * time.Minute), Attributes: map[string]string{"customer": "c-17"},
		})
		if e := (*client.Error)(nil); errors.As(err, &e) && e.Reason() == ledger.LimitReachedCode {
			fmt.Println(order, "exceeds the limit", e.Limits()[0].GetLimit())
		} else if err != nil {
			panic(err)
		}
	}
}

// Preview shows whether a coupon would apply to a cart, without holding anything.
func ExampleClient_Preview() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	reserve := &cofferv1.ReserveRequest{OrderId: "cart-9", BenefitKey: "coupon", Budget: "SPRING", AmountMinor: 1250, Currency: "BRL", Ttl: durationpb.New(time.Minute)}
	res, err := coffer.Preview(ctx, &cofferv1.PreviewRequest{
		Of: &cofferv1.PreviewRequest_Command{Command: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserve}}},
	})
	if err != nil {
		panic(err)
	}
	fmt.Println("applies:", res.GetResult().GetError() == nil)
}

// Execute returns one result per command. A rejected command does not affect the others.
func ExampleClient_Execute() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	var commands []*cofferv1.Command
	for _, order := range []string{"o-3", "o-4"} {
		release := &cofferv1.ReleaseRequest{OrderId: order, BenefitKey: "coupon"}
		commands = append(commands, &cofferv1.Command{Command: &cofferv1.Command_Release{Release: release}})
	}
	results, err := coffer.Execute(ctx, commands)
	if err != nil {
		panic(err)
	}
	for _, r := range results {
		fmt.Println(r.GetOutcome().GetState(), r.GetError().GetDetail().GetReason())
	}
}

// This example grants credits to a customer's wallet and charges a job to it.
func ExampleClient_Charge() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	if _, err := coffer.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "c-17", Currency: "CREDIT"}); err != nil {
		panic(err)
	}
	if _, err := coffer.Grant(ctx, &cofferv1.GrantRequest{Wallet: "c-17", Currency: "CREDIT", AmountMinor: 500, IdempotencyKey: "purchase-1"}); err != nil {
		panic(err)
	}
	outcome, err := coffer.Charge(ctx, &cofferv1.ChargeRequest{JobId: "render-1", Wallet: "c-17", Currency: "CREDIT", AmountMinor: new(int64(40))})
	fmt.Println(outcome.GetCommittedMinor(), err)
}

// If the cost is not known in advance, hold an estimate and settle the actual cost.
func ExampleClient_Hold() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	_, err := coffer.Hold(ctx, &cofferv1.HoldRequest{JobId: "render-2", Wallet: "c-17", Currency: "CREDIT", AmountMinor: 100, Ttl: durationpb.New(time.Hour)})
	if err != nil {
		panic(err)
	}
	outcome, err := coffer.Settle(ctx, &cofferv1.SettleRequest{JobId: "render-2", AmountMinor: new(int64(63))})
	fmt.Println(outcome.GetCommittedMinor(), err)
}

// Register a payment before calling the payment provider, and report the result afterwards.
func ExampleClient_StartPayment() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	_, err := coffer.StartPayment(ctx, &cofferv1.StartPaymentRequest{PaymentId: "pay-1", OrderId: "o-1", AmountMinor: 8000, Currency: "BRL", Channel: "cards"})
	if err != nil {
		panic(err)
	}
	// Call the provider here. After a timeout, report PAYMENT_RESULT_UNKNOWN.
	res, err := coffer.ReportPayment(ctx, &cofferv1.ReportPaymentRequest{PaymentId: "pay-1", Result: cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED})
	fmt.Println(res.GetPayment().GetState(), err)
}

// Facts may arrive twice or out of order. Coffer applies each once, when its order is ready for it.
func ExampleClient_SubmitFacts() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	results, err := coffer.SubmitFacts(ctx, &cofferv1.NewFact{
		Source: "payments", EventId: "evt-1", Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, OrderId: "o-5", ReferenceId: "pay-5",
	})
	fmt.Println(results, err)
}

// A saga runs in the background. If a step fails, the earlier steps are cancelled.
func ExampleClient_StartSaga() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	res, err := coffer.StartSaga(ctx, &cofferv1.StartSagaRequest{SagaId: "checkout-6", Definition: `{"name": "checkout", "steps": [
		{"name": "coupon", "command": "reserve", "confirm": true,
		 "with": {"order_id": "o-6", "benefit_key": "coupon", "budget": "SPRING", "amount_minor": 1250, "currency": "BRL", "ttl": "15m"}},
		{"name": "shipping", "queue": "shipments"}
	]}`})
	fmt.Println(res.GetSaga().GetState(), err)
}

// Subscribe calls the function for each event until ctx is done or the function returns an error.
func ExampleClient_Subscribe() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	err := coffer.Subscribe(ctx, &cofferv1.SubscribeRequest{
		Filter: &cofferv1.EventFilter{Budgets: []string{"WELCOME"}},
		Start:  &cofferv1.EventStart{At: &cofferv1.EventStart_Beginning{Beginning: true}},
	}, func(e *cofferv1.Event) error {
		fmt.Println(e.GetId(), e.GetType())
		return nil
	}, nil)
	fmt.Println(err)
}

// A worker leases tasks, extends the leases while its handler runs, and reports the results.
func ExampleNewWorker() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	if _, err := coffer.Enqueue(ctx, "emails", &cofferv1.NewJob{JobId: "receipt-1", Payload: []byte("o-1")}); err != nil {
		panic(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	worker, err := client.NewWorker(coffer, client.DefaultWorkerConfig("emails", "worker-1"), func(_ context.Context, task *cofferv1.QueueJob) error {
		if len(task.GetPayload()) == 0 {
			return client.Permanent(errors.New("the task names no order")) // other errors are retried
		}
		fmt.Printf("sending the receipt for %s\n", task.GetPayload())
		stop() // a service would run until it shuts down
		return nil
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(worker.Run(ctx))
}
