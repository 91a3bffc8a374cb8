package demo

import (
	"context"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// contestedCode redeems one single-use code for two customers concurrently, each with a different spelling of the code.
// Exactly one order must succeed. The winning order is then cancelled, which frees the code for the other customer.
func (d *runner) contestedCode(ctx context.Context, o *order) error {
	created, err := d.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: o.budget, IdempotencyKey: o.id})
	if err != nil {
		return err
	}
	code := created.GetCoupon().GetCode()
	spellings := [2]string{code, strings.ToLower(strings.ReplaceAll(code, "-", "")) + " "}
	orders := [2]order{*o, *o}
	orders[1].id += "-b"
	redeem := func(i int, attempt uint32) error {
		r := orders[i].reserve(attempt, longTTL)
		r.Budget, r.Code, r.Attributes = "", spellings[i], map[string]string{ledger.CustomerAttribute: orders[i].id}
		r.CodeType = cofferv1.CodeType_CODE_TYPE_COUPON
		_, err := d.unbatched.Reserve(ctx, r)
		return err
	}
	var errs [2]error
	var wg sync.WaitGroup
	for i := range orders {
		d.tally.expectRow()
		wg.Go(func() { errs[i] = redeem(i, 1) })
	}
	wg.Wait()
	winner, loser := 0, 1
	if errs[0] != nil {
		winner, loser = 1, 0
	}
	if errs[winner] != nil {
		return errs[winner]
	}
	if err := expectRejection(errs[loser], ledger.CodeRefused); err != nil {
		return err
	}
	if _, err := d.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: orders[winner].id, BenefitKey: o.benefit, Budget: o.budget}); err != nil {
		return err
	}
	if err := redeem(loser, 2); err != nil {
		return err
	}
	d.tally.move(o.budget, o.amount, 0, 0)
	d.tally.inc("contested_codes")
	return d.pay(ctx, &orders[loser], 2)
}
