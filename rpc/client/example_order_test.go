package client_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// This example holds a coupon and store credit for a cart, and spends both when the order is paid.
func ExampleClient_HoldOrder() {
	c := client.New("http://127.0.0.1:7420", client.WithTenant("shop"))
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	order, err := c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
		OrderId: "o-1001", Revision: 3, Currency: "BRL", Ttl: durationpb.New(15 * time.Minute),
		Lines: []*cofferv1.PricedLine{{LineId: "shoes", PriceMinor: new(int64(10000))}},
		Benefits: []*cofferv1.CartBenefit{
			{BenefitKey: "coupon:SPRING", Budget: "SPRING", AmountMinor: 800},
			{BenefitKey: "credit", Wallet: "c-17", AmountMinor: 7000, UpTo: true},
		},
	})
	if rejected := (*client.Error)(nil); errors.As(err, &rejected) {
		for _, b := range rejected.Detail.GetBenefits() { // the order keeps what it held before
			fmt.Println(b.GetBenefitKey(), "is not available:", b.GetDetail().GetReason())
		}
	}
	if err != nil || order.DueMinor == nil || order.GetHoldsEnded() {
		return // charge nothing, and hold a new revision
	}

	// Once the bank has taken what is due:
	order, err = c.CommitOrder(ctx, &cofferv1.CommitOrderRequest{
		OrderId: "o-1001", Revision: 3, PaymentId: "pay-77", AmountMinor: order.DueMinor, Paid: true,
	})
	fmt.Println(order.GetVerdict(), order.GetVerdictRevision(), err)
}
