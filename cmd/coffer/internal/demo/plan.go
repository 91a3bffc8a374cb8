package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The demo's budgets.
const (
	currency     = "BRL"
	flashBudget  = "FLASH"    // high traffic, 16 buckets; late commits reserve the funds again
	couponBudget = "COUPON"   // high traffic, one bucket; late commits open a case
	smallBudget  = "FIRST100" // small enough to be exhausted

	smallAmount  = 777 // amount of every order on smallBudget, in minor units
	smallBuckets = 4   // number of buckets of smallBudget

	longTTL  = 15 * time.Minute
	shortTTL = time.Second
)

// order is a planned order.
type order struct {
	id, benefit string
	budget      string
	amount      int64
	offer       *cofferv1.HoldCartResponse // of the last cart
	scenario    *scenario
	held        bool // set by the scenario when it leaves the order's hold to expire
	rnd         *rand.Rand
}

// scenario is one possible life cycle of an order.
type scenario struct {
	name   string
	weight int
	run    func(*runner, context.Context, *order) error
	// duplicated is true if several callers send the same commands concurrently.
	duplicated bool
	// afterExpiry, if set, is the scenario's second part. It runs when all abandoned holds have expired.
	afterExpiry func(*runner, context.Context, *order) error
}

// scenarios lists the scenarios with their relative frequencies.
var scenarios = []*scenario{
	{name: "checkout", weight: 42, run: (*runner).checkout},
	{name: "saga", weight: 4, run: (*runner).payWithSaga},
	{name: "partial", weight: 6, run: (*runner).partial},
	{name: "duplicates", weight: 6, run: (*runner).duplicates, duplicated: true},
	{name: "lost answer", weight: 8, run: (*runner).lostCall},
	{name: "cancelled", weight: 6, run: (*runner).cancelled},
	{name: "cancelled first", weight: 4, run: (*runner).cancelledFirst},
	{name: "expired", weight: 4, run: (*runner).hold, afterExpiry: (*runner).checkStaysExpired},
	{name: "late commit", weight: 5, run: (*runner).hold, afterExpiry: (*runner).lateCommit},
	{name: "refund", weight: 6, run: (*runner).refund},
	{name: "refund undone", weight: 4, run: (*runner).reinstatedRefund},
	{name: "dry", weight: 5, run: (*runner).exhausted},
	{name: "two phones", weight: 3, run: (*runner).concurrentRedemption},
	{name: "contested code", weight: 3, run: (*runner).contestedCode},
	{name: "metered", weight: 4, run: (*runner).metered},
}

// plan generates the orders. An order's scenario and amounts depend only on the seed and the order's number.
func (d *runner) plan() []*order {
	total := 0
	for _, s := range scenarios {
		total += s.weight
	}
	out := make([]*order, d.opt.Orders)
	for i := range out {
		rnd := rand.New(rand.NewPCG(d.opt.Seed, uint64(i)))
		o := &order{id: fmt.Sprintf("order-%06d", i+1), benefit: "coupon:SPRING", budget: flashBudget, rnd: rnd}
		o.amount = 100 + rnd.Int64N(900) + rnd.Int64N(4000)*rnd.Int64N(2)
		if rnd.IntN(10) < 3 {
			o.budget = couponBudget
		}
		pick := rnd.IntN(total)
		for _, s := range scenarios {
			if pick -= s.weight; pick < 0 {
				o.scenario = s
				break
			}
		}
		switch o.scenario.name {
		case "dry":
			o.budget, o.benefit, o.amount = smallBudget, "first100", smallAmount
		case "two phones":
			o.budget, o.benefit = onceBudget, "coupon:WELCOME"
		}
		out[i] = o
	}
	return out
}

// smallBudgetCapacity returns the number of orders that the small budget can pay, which is half of the orders planned
// for that budget.
func (d *runner) smallBudgetCapacity() int {
	planned := 0
	for _, o := range d.plan() {
		if o.budget == smallBudget {
			planned++
		}
	}
	return max(2, planned/2)
}

// setUp creates and funds the budgets and starts the shop.
func (d *runner) setUp(ctx context.Context) error {
	ampleFunds := int64(d.opt.Orders) * 60_00
	for _, b := range []struct {
		req   *cofferv1.CreateBudgetRequest
		funds int64
	}{
		{&cofferv1.CreateBudgetRequest{Budget: flashBudget, Buckets: 16}, ampleFunds},
		{&cofferv1.CreateBudgetRequest{Budget: couponBudget, Buckets: 1, Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_CASE}}, ampleFunds},
		{&cofferv1.CreateBudgetRequest{Budget: smallBudget, Buckets: smallBuckets, Policy: &cofferv1.BudgetPolicy{Exhaustion: cofferv1.Exhaustion_EXHAUSTION_EXACT}}, int64(d.smallBudgetCapacity()) * smallAmount},
	} {
		if err := d.newBudget(ctx, b.req, b.funds); err != nil {
			return err
		}
	}
	shop, err := startShop(ctx)
	d.shop = shop
	return errors.Join(err, d.setUpLimited(ctx), d.createSharedCodes(ctx))
}

// newBudget creates and funds a budget.
func (d *runner) newBudget(ctx context.Context, req *cofferv1.CreateBudgetRequest, funds int64) error {
	req.Currency = currency
	if _, err := d.client.CreateBudget(ctx, req); err != nil {
		return fmt.Errorf("create budget %s: %w", req.Budget, err)
	}
	// The duplicate is deliberate: the idempotency key must prevent double funding.
	for range 2 {
		if _, err := d.client.FundBudget(ctx, &cofferv1.FundBudgetRequest{
			Budget: req.Budget, AmountMinor: funds, Currency: currency, IdempotencyKey: "fund-" + req.Budget,
		}); err != nil {
			return fmt.Errorf("fund budget %s: %w", req.Budget, err)
		}
	}
	d.tally.fund(req.Budget, funds)
	return nil
}
