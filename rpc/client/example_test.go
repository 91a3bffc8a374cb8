package client_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// This example takes an order with a coupon from hold to refund. Each command is idempotent and safe to retry.
func ExampleClient() {
	c := client.New("http://127.0.0.1:7420", client.WithTenant("shop"))
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	hold := &cofferv1.ReserveRequest{
		OrderId: "o-1001", BenefitKey: "coupon:SPRING", Budget: "SPRING",
		AmountMinor: 1250, Currency: "BRL", Ttl: durationpb.New(15 * time.Minute),
	}
	_, err := c.Reserve(ctx, hold)
	switch {
	case err == nil:
	case client.ReasonOf(err) == ledger.InsufficientBudget:
		fmt.Println("the budget is spent: sell without the coupon")
		return
	case errors.Is(err, client.ErrOutcomeUnknown):
		// The reserve may have been applied. Resolve confirms it or guarantees that it never will be.
		res, err := c.Resolve(ctx, &cofferv1.ResolveRequest{
			OrderId: "o-1001", BenefitKey: "coupon:SPRING", Operation: cofferv1.Operation_OPERATION_RESERVE,
		})
		fmt.Println(res.GetResolution(), err)
		return
	default:
		fmt.Println(err) // names the field, its limit and the next step
		return
	}

	paid, err := c.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o-1001", BenefitKey: "coupon:SPRING", PaymentId: "pay-77"})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(paid.GetState(), paid.GetCommittedMinor())

	refund, err := c.Reverse(ctx, &cofferv1.ReverseRequest{
		OrderId: "o-1001", BenefitKey: "coupon:SPRING", RefundId: "refund-5", AmountMinor: 500,
	})
	fmt.Println(refund.GetState(), err)
}
