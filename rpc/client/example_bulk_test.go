package client_test

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// This example reserves a voucher for each of three orders in one call.
func ExampleClient_ExecuteBulk() {
	c := client.New("http://127.0.0.1:7420", client.WithTenant("shop"))
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	req := &cofferv1.ExecuteBulkRequest{
		Template: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
			BenefitKey: "voucher", Budget: "SPRING", Currency: "BRL", Ttl: durationpb.New(time.Hour),
		}}},
		OrderIds:     []string{"o-1", "o-2", "o-3"},
		AmountsMinor: []int64{1250, 800, 800},
		Attributes:   map[string]*cofferv1.AttributeColumn{"customer": {Values: []string{"c-17", "c-4", "c-17"}}},
	}
	res, err := c.ExecuteBulk(ctx, req)
	if err != nil {
		fmt.Println("send the request again:", err)
		return
	}
	for _, rejected := range res.GetErrors() {
		fmt.Println(req.GetOrderIds()[rejected.GetRow()], "was rejected:", rejected.GetError().GetDetail().GetReason())
	}
}
