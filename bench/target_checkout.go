package bench

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (r *remote) makeWallet(ctx context.Context, b budgetSpec) error {
	name := b.id.String()
	if _, err := r.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: name, Currency: currency}); err != nil {
		return fmt.Errorf("create wallet %s: %w", name, err)
	}
	grant := &cofferv1.GrantRequest{Wallet: name, AmountMinor: b.funded, Currency: currency, IdempotencyKey: b.id.Key}
	if _, err := r.client.Grant(ctx, grant); err != nil {
		return fmt.Errorf("fund wallet %s: %w", name, err)
	}
	return nil
}

func (r *remote) createOncePerCustomer(ctx context.Context, budget ledger.BudgetID, text string) error {
	terms := &cofferv1.CodeTerms{UsesPerCustomer: 1}
	_, err := r.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget.String(), Code: text, Terms: terms})
	return err
}

// checkRequestOf converts the command of a checkStep.
func checkRequestOf(c *ledger.Command) *cofferv1.CheckCodeRequest {
	req := &cofferv1.CheckCodeRequest{Code: c.Code, OrderId: c.Key.Order, Attributes: map[string]string{}}
	for _, a := range c.Attributes {
		req.Attributes[a.Name] = a.Value
	}
	return req
}

func (r *remote) checkCode(ctx context.Context, c *ledger.Command) Reply {
	res, err := r.client.CheckCode(ctx, checkRequestOf(c))
	switch {
	case err != nil:
		return failureOf(err)
	case !res.GetValid():
		return rejectionOf(res.GetRejection(), nil)
	}
	return Reply{}
}

// orderReply converts the client's result of a command on a whole order.
func orderReply(order *cofferv1.Order, err error) Reply {
	if err != nil {
		return failureOf(err)
	}
	return Reply{Replayed: order.GetReplayed(), short: order.GetNote() != ""}
}

func (e *executor) createOncePerCustomer(ctx context.Context, budget ledger.BudgetID, text string) error {
	terms := coupon.Terms{Uses: coupon.Unlimited, PerCustomer: 1}
	_, _, err := e.store.Coupons.Create(ctx, coupon.Request{Budget: budget, Text: text, Terms: terms})
	return err
}

func (e *executor) checkCode(ctx context.Context, c *ledger.Command) Reply {
	query := store.CodeQuery{Tenant: tenant, Code: c.Code, Order: c.Key.Order, Attributes: c.Attributes}
	check, err := e.store.CheckCode(ctx, query)
	if err == nil && check.Refusal != nil {
		err = check.Refusal
	}
	return replyOf(&ledger.Reply{Err: err})
}
