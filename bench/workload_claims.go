package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// claimStep is the label of a step that claims a coupon code. A claim is not a ledger command, so the step's Command
// only carries the arguments: the budget, the customer (in Key.Order) and the idempotency key.
const claimStep = "claim"

// stockTarget is a target that supports claiming coupon codes.
type stockTarget interface {
	// generate adds n codes to a budget's stock and waits until they are usable.
	generate(ctx context.Context, budget ledger.BudgetID, n int, progress func(done, total int)) error
	// claim takes one code from the stock, with the arguments that claimStep describes.
	claim(ctx context.Context, c *ledger.Command) Reply
}

// claims is the workload in which each task claims one code for a new customer. The run ends when all Config.Preload
// codes are claimed or its time is up.
type claims struct{ baseWorkload }

func newClaims(cfg Config, round int) (workload, error) {
	if cfg.Preload < 1 {
		return nil, errors.New("workload claims requires a stock: set preload to the number of codes")
	}
	return &claims{newBaseWorkload(cfg, round, 1, ledger.Policy{})}, nil
}

func (w *claims) tasks() uint64 {
	if w.cfg.Tasks > 0 {
		return uint64(min(w.cfg.Tasks, w.cfg.Preload))
	}
	return uint64(w.cfg.Preload)
}

func (w *claims) preload(ctx context.Context, t Target, progress func(done, total int)) error {
	s, ok := t.(stockTarget)
	if !ok {
		return fmt.Errorf("workload claims does not run on the target %s (allowed: node, server, executor)", w.cfg.Target)
	}
	return s.generate(ctx, w.specs[0].id, w.cfg.Preload, progress)
}

func (w *claims) task(i uint64) task {
	c := ledger.Command{Budget: w.specs[0].id, Key: ledger.OrderKey{Tenant: tenant, Order: w.names.order(i)}, ID: strconv.FormatUint(w.cfg.Seed, 10)}
	return task{{op: claimStep, commands: []ledger.Command{c}}}
}

func (r *remote) generate(ctx context.Context, budget ledger.BudgetID, n int, progress func(done, total int)) error {
	req := &cofferv1.GenerateCodesRequest{Budget: budget.String(), BatchId: budget.Key, Count: int64(n), Claimable: true}
	if _, err := r.client.GenerateCodes(ctx, req); err != nil {
		return fmt.Errorf("generate codes: %w", err)
	}
	_, err := r.client.WaitCodeBatch(ctx, budget.Key, func(b *cofferv1.CodeBatch) { progress(int(b.GetDone()), n) })
	return err
}

func (r *remote) claim(ctx context.Context, c *ledger.Command) Reply {
	res, err := r.client.ClaimCode(ctx, &cofferv1.ClaimCodeRequest{Budget: c.Budget.String(), Customer: c.Key.Order, IdempotencyKey: c.ID})
	if err != nil {
		return failureOf(err)
	}
	return Reply{Replayed: res.GetReplayed()}
}

func (e *executor) generate(ctx context.Context, budget ledger.BudgetID, n int, _ func(done, total int)) error {
	_, _, err := e.store.Coupons.Submit(ctx, coupon.BatchSpec{Budget: budget, ID: budget.Key, Kind: coupon.Generate, Count: int64(n)}, 0, nil)
	for steps := 1; steps > 0 && err == nil; {
		steps, err = e.store.Coupons.Advance(ctx, tenant, 1)
	}
	return err
}

func (e *executor) claim(ctx context.Context, c *ledger.Command) Reply {
	res := e.store.Coupons.Claim(ctx, coupon.ClaimRequest{Budget: c.Budget, Customer: c.Key.Order, Claim: coupon.Claim{Key: c.ID}})[0]
	return replyOf(&ledger.Reply{Result: ledger.Result{Replayed: res.Replayed}, Err: res.Err})
}
