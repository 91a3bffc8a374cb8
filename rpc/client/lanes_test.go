package client

import (
	"context"
	"testing"
	"testing/synctest"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestCommitsPassOnlyTheHoldsOfOtherOrders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		c := New("http://127.0.0.1")
		for _, b := range c.lanes {
			b.batches = b.limit // nothing is sent
		}

		go func() { _, _ = c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{OrderId: "a"}) }()
		synctest.Wait()
		for _, order := range []string{"a", "b"} {
			go func() { _, _ = c.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: order}) }()
			go func() { _, _ = c.ReversePayment(ctx, &cofferv1.ReversePaymentRequest{OrderId: order}) }()
		}
		synctest.Wait()

		if got := c.lanes[laneCarts].orders["a"]; got != 3 {
			t.Errorf("%d commands of order a are with the holds, want 3", got)
		}
		if got := c.lanes[laneSettling].orders["b"]; got != 2 {
			t.Errorf("%d commands of order b are with the commits, want 2", got)
		}

		cancel()
		synctest.Wait()
		if got := len(c.lanes[laneCarts].orders); got != 0 {
			t.Errorf("%d orders are still counted", got)
		}
	})
}
