package bench

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// cartTarget is a target that serves PriceCart and HoldCart.
type cartTarget interface {
	// launch gives the campaigns of a storefront their discounts.
	launch(ctx context.Context, p promotions) error
	// endSale removes the discount of an automatic campaign.
	endSale(ctx context.Context, campaign ledger.BudgetID) error
	sendCart(ctx context.Context, c *cartCall) Reply
}

// promotions describes two discounts that combine.
type promotions struct {
	// campaign takes 10 % off the goods for its shared code, once for each customer.
	campaign ledger.BudgetID
	code     string
	// shipping pays for the shipping of each cart that has the tag.
	shipping ledger.BudgetID
	tag      string
}

// payloadTarget is a target whose codes can have their own discount.
type payloadTarget interface {
	// createTenthOff creates a shared code for 10 %, without a limit.
	createTenthOff(ctx context.Context, budget ledger.BudgetID, text string) error
}

// cartCall is a PriceCart or a HoldCart.
type cartCall struct {
	request *cofferv1.HoldCartRequest
	// payment is nil for a PriceCart. The response of a HoldCart sets its revision and its amount.
	payment *ledger.OrderCommand
	// due is the amount that the response must leave to pay, in minor units.
	due int64
}

func (c *cartCall) holds() bool { return c.payment != nil }

// accept takes a response. A cart succeeds even if it leaves out a code or a wallet, so only the price shows that.
func (c *cartCall) accept(revision uint64, due int64) Reply {
	if due != c.due {
		return Reply{Code: ledger.CodeRefused, Err: fmt.Errorf("the cart leaves %d to pay instead of %d", due, c.due)}
	}

	if c.holds() {
		c.payment.Revision, *c.payment.Amount = revision, due
	}
	return Reply{}
}

// holdCart is a checkout of one HoldCart and one commit. A shared code takes off a tenth, and store credit pays the rest.
// Each wallet is a customer, who therefore uses the code many times.
type holdCart struct{ *checkout }

func newHoldCart(cfg Config, round int) (workload, error) {
	return holdCart{checkoutOf(cfg, round)}, nil
}

func (w holdCart) preload(ctx context.Context, t Target, _ func(done, total int)) error {
	target, ok := t.(payloadTarget)
	if !ok {
		return fmt.Errorf("workload %s does not run on the target %s (allowed: node, http, server)", w.cfg.Workload, w.cfg.Target)
	}
	return target.createTenthOff(ctx, w.specs[0].id, w.code())
}

func (w holdCart) task(i uint64) task {
	o := w.order(w.names.order(i), "", i)
	discount := amount(w.rand(i))

	hold := o.hold("hold", discount, 9*discount)
	commit := o.commit()
	payment := commit.commands[0].Order

	hold.cart = &cartCall{payment: payment, request: &cofferv1.HoldCartRequest{
		OrderId: o.key.Order, Currency: currency, Customer: o.wallet.String(), UseWallet: true, Codes: []string{o.code},
		Lines: []*cofferv1.CartLine{{LineId: "jacket", PriceMinor: new(8 * discount)}, {LineId: "scarf", PriceMinor: new(2 * discount)}},
	}}
	return task{hold, commit}
}

func (w holdCart) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	return w.checkSpent(ctx, t, tally)
}
