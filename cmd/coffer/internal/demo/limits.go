package demo

import (
	"context"
	"fmt"
	"sync"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// onceBudget is a budget that each customer can use once. aiWallet is a usage-credit wallet for metered AI
// requests.
const (
	onceBudget = "WELCOME"
	aiWallet   = "acme"
)

// limits holds the limits of each budget or wallet.
var limits = map[string][]*cofferv1.Limit{
	onceBudget: {{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}},
	aiWallet: {
		{Limit: "ai-key", By: []string{"key"}, Max: new(int64(1_000_000_000_00)), Currency: currency, Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY},
		{Limit: "ai-team", By: []string{"team"}, Max: new(int64(1_000_000_000_00)), Currency: currency, Per: cofferv1.LimitPeriod_LIMIT_PERIOD_MONTH},
		{Limit: "ai-user", By: []string{"user"}, Max: new(int64(1_000_000_000_00)), Currency: currency, Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY},
	},
}

// createLimits creates the limits of a budget or wallet and returns their names.
func (d *runner) createLimits(ctx context.Context, name string) (names []string, err error) {
	for _, l := range limits[name] {
		if _, err := d.client.CreateLimit(ctx, l); err != nil {
			return nil, fmt.Errorf("create limit %s: %w", l.Limit, err)
		}
		names = append(names, l.Limit)
	}
	return names, nil
}

// setUpLimited creates and funds the budget and the wallet that have limits.
func (d *runner) setUpLimited(ctx context.Context) error {
	names, err := d.createLimits(ctx, onceBudget)
	if err != nil {
		return err
	}
	if err := d.newBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: onceBudget, Limits: names}, int64(d.opt.Orders)*60_00); err != nil {
		return err
	}
	if names, err = d.createLimits(ctx, aiWallet); err != nil {
		return err
	}
	if _, err := d.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: aiWallet, Currency: currency, Limits: names}); err != nil {
		return fmt.Errorf("create wallet %s: %w", aiWallet, err)
	}
	credits := int64(d.opt.Orders) * 60_00
	if _, err := d.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: aiWallet, AmountMinor: credits, Currency: currency, IdempotencyKey: "invoice-1"}); err != nil {
		return fmt.Errorf("grant to wallet %s: %w", aiWallet, err)
	}
	d.tally.fund(aiWallet, credits)
	return nil
}

// concurrentRedemption places two concurrent orders for one customer with a once-per-customer code. Exactly one must succeed.
func (d *runner) concurrentRedemption(ctx context.Context, o *order) error {
	orders := [2]order{*o, *o}
	orders[1].id += "-b"
	errs := [2]error{}
	var wg sync.WaitGroup
	for i := range orders {
		d.tally.expectRow()
		wg.Go(func() {
			r := orders[i].reserve(1, longTTL)
			r.Attributes = map[string]string{"customer": o.id}
			_, errs[i] = d.unbatched.Reserve(ctx, r)
		})
	}
	wg.Wait()
	winner := 0
	if errs[0] != nil {
		winner = 1
	}
	if errs[winner] != nil {
		return errs[winner]
	}
	if err := expectRejection(errs[1-winner], ledger.LimitReachedCode); err != nil {
		return err
	}
	d.tally.move(o.budget, o.amount, 0, 0)
	d.tally.inc("one_code_two_phones")
	return d.pay(ctx, &orders[winner], 1)
}

// metered bills an AI request: it holds the estimated cost, which counts toward the limits per team, user and API key,
// and then settles the actual cost.
func (d *runner) metered(ctx context.Context, o *order) error {
	d.tally.expectRow()
	if _, err := d.client.Hold(ctx, &cofferv1.HoldRequest{
		JobId: o.id, Wallet: aiWallet, AmountMinor: o.amount, Currency: currency, Ttl: durationpb.New(longTTL),
		Attributes: map[string]string{"team": fmt.Sprint("t-", o.amount%3), "user": fmt.Sprint("u-", o.amount%40), "key": fmt.Sprint("k-", o.amount%100)},
	}); err != nil {
		return err
	}
	d.tally.move(aiWallet, o.amount, 0, 0)
	cost := 1 + o.rnd.Int64N(o.amount)
	if _, err := d.client.Settle(ctx, &cofferv1.SettleRequest{JobId: o.id, Wallet: aiWallet, AmountMinor: new(cost)}); err != nil {
		return err
	}
	d.tally.move(aiWallet, -o.amount, cost, 0)
	d.tally.inc("metered")
	return nil
}
