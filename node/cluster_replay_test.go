package node

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Of identical commands that arrive at once for an order with two budgets, exactly one is not a replay.
func TestOneResponseIsTheFirst(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const orders, copies = 20, 3
	w := startTrio(t, nil)
	ctx, c := t.Context(), w.nodes[0].client
	fund(t, c, 16)
	if _, err := c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "C", Currency: "BRL", Buckets: 16}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "C", AmountMinor: 1e9, Currency: "BRL", IdempotencyKey: "c"}); err != nil {
		t.Fatal(err)
	}
	for i := range orders {
		order, nodes := fmt.Sprint("o", i), 1+i%len(w.nodes)
		race := func(what string, call func(*client.Client) (*cofferv1.Order, error)) {
			var firsts atomic.Int32
			var wg sync.WaitGroup
			for n := range copies {
				wg.Go(func() {
					res, err := call(w.nodes[n%nodes].client)
					if err != nil {
						t.Errorf("%s of %s: %v", what, order, err)
					} else if !res.GetReplayed() {
						firsts.Add(1)
					}
				})
			}
			wg.Wait()
			if firsts.Load() != 1 {
				t.Errorf("%s of %s on %d nodes: %d responses are not replays, want 1", what, order, nodes, firsts.Load())
			}
		}
		// The second revision edits the paid order, and its commit reports a payment.
		for revision := uint64(1); revision <= 2; revision++ {
			amount := int64(revision) * 100
			race("the hold", func(c *client.Client) (*cofferv1.Order, error) {
				return c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
					OrderId: order, Revision: revision, TotalMinor: new(3 * amount), Currency: "BRL", Ttl: durationpb.New(time.Hour),
					Benefits: []*cofferv1.CartBenefit{{BenefitKey: "b", Budget: "B", AmountMinor: amount}, {BenefitKey: "c", Budget: "C", AmountMinor: amount}},
				})
			})
			race("the commit", func(c *client.Client) (*cofferv1.Order, error) {
				return c.CommitOrder(ctx, &cofferv1.CommitOrderRequest{
					OrderId: order, Revision: revision, PaymentId: fmt.Sprint(order, "-", revision), AmountMinor: new(int64(100)), Paid: revision == 2,
				})
			})
		}
	}
	for _, budget := range []string{"B", "C"} {
		res, err := c.GetBudget(ctx, budget)
		if b := res.GetBudget().GetBalances(); err != nil || b.GetCommittedMinor() != orders*200 || b.GetReservedMinor() != 0 {
			t.Errorf("%s has %v, want %d committed (%v)", budget, b, orders*200, err)
		}
	}
	if s := w.nodes[0].parts.exec.Stats(); s.Forwarded == 0 || s.ForwardFailed != 0 {
		t.Errorf("forwarding: %+v", s)
	}
}
