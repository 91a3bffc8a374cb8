package node

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// BenchmarkSagas alternates between commands sent by sagas and the same commands sent directly. Each order is a
// reserve and a commit. It reports the ratio of the median round.
func BenchmarkSagas(b *testing.B) {
	const orders, callers = 4000, 64
	n, err := New(testConfig(), testDeps(b, nil))
	if err != nil {
		b.Fatal(err)
	}
	r := start(b, n, n.Run)
	c := client.New(r.url)
	defer c.Close()
	ctx := context.Background()
	check := func(_ any, err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	check(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL", Buckets: 4}))
	check(c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "SPRING", Currency: "BRL", AmountMinor: 1 << 40, IdempotencyKey: "f"}))
	all := func(do func(i int) error) time.Duration {
		begin := time.Now()
		var g errgroup.Group
		g.SetLimit(callers)
		for i := range orders {
			g.Go(func() error { return do(i) })
		}
		check(nil, g.Wait())
		return time.Since(begin)
	}
	var ratios, rates []float64
	for b.Loop() {
		round := len(ratios)
		byHand := all(func(i int) error {
			order := fmt.Sprintf("hand-%d-%d", round, i)
			_, err := c.Reserve(ctx, &cofferv1.ReserveRequest{OrderId: order, BenefitKey: "coupon", Budget: "SPRING", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(15 * time.Minute)})
			if err == nil {
				_, err = c.Commit(ctx, &cofferv1.CommitRequest{OrderId: order, BenefitKey: "coupon"})
			}
			return err
		})
		begin := time.Now()
		all(func(i int) error {
			_, err := c.StartSaga(ctx, &cofferv1.StartSagaRequest{SagaId: fmt.Sprintf("saga-%d-%d", round, i), Definition: `{"name":"quick","steps":[{"name":"benefit","command":"reserve",
				"confirm":true,"with":{"benefit_key":"coupon","budget":"SPRING","amount_minor":1,"currency":"BRL","ttl":"15m"}}]}`})
			return err
		})
		for running := true; running; pause.For(ctx, time.Millisecond) {
			res, err := c.ListSagas(ctx, &cofferv1.ListSagasRequest{State: cofferv1.SagaState_SAGA_STATE_RUNNING, PageSize: 1})
			check(res, err)
			running = len(res.GetSagas()) > 0
		}
		bySagas := time.Since(begin)
		ratios, rates = append(ratios, byHand.Seconds()/bySagas.Seconds()), append(rates, 2*orders/bySagas.Seconds())
	}
	slices.Sort(ratios)
	slices.Sort(rates)
	b.ReportMetric(ratios[len(ratios)/2], "÷by-hand")
	b.ReportMetric(rates[len(rates)/2], "commands/s")
}
