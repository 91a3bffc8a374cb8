package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Order outcomes of the checkout workload, in percent. All other orders are paid and kept.
const (
	abandonedCheckoutPercent = 10
	refundedCheckoutPercent  = 5
)

// checkStep is the label of a step that checks a coupon code. A check is not a ledger command, so the step's Command
// only carries the arguments: the code, the order and the attributes.
const checkStep = "check"

const (
	// creditBenefit is the key of the benefit that a wallet pays.
	creditBenefit = "credit"
	// shippingBenefit is the key of the benefit that a second campaign pays, and shippingCost its amount in minor units.
	shippingBenefit, shippingCost = "shipping", 500
)

// checkoutTarget is a target that has wallets, coupon codes and commands on whole orders.
type checkoutTarget interface {
	// createOncePerCustomer creates a shared code that each customer may use once.
	createOncePerCustomer(ctx context.Context, budget ledger.BudgetID, text string) error
	// checkCode checks a code, with the arguments that checkStep describes.
	checkCode(ctx context.Context, c *ledger.Command) Reply
}

// checkout is the path of a shop that prices codes itself. A new customer checks a shared code, holds it together with store
// credit, changes the cart once, and pays. The code's budget is hot. Orders take turns at Config.Budgets wallets,
// because creating one for every customer would take as long as the load.
type checkout struct {
	baseWorkload
	wallets  []budgetSpec
	shipping *ledger.BudgetID // the campaign that pays for shipping, or nil
}

func newCheckout(cfg Config, round int) (workload, error) { return checkoutOf(cfg, round), nil }

// newStacked returns a checkout whose carts also get free shipping from a second campaign.
func newStacked(cfg Config, round int) (workload, error) {
	w := checkoutOf(cfg, round)
	w.addShipping()
	return w, nil
}

// addShipping adds the campaign that pays for shipping.
func (w *checkout) addShipping() {
	shipping := w.specs[0]
	shipping.id = w.names.budget(shippingBenefit)
	w.specs = append(w.specs, shipping)
	w.shipping = &shipping.id
}

func checkoutOf(cfg Config, round int) *checkout {
	w := &checkout{baseWorkload: newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	w.wallets = w.newWallets()
	w.specs = append(w.specs, w.wallets...)

	return w
}

func (w *checkout) code() string { return w.names.prefix + ".WELCOME" }

func (w *checkout) preload(ctx context.Context, t Target, _ func(done, total int)) error {
	target, ok := t.(checkoutTarget)
	if !ok {
		const allowed = "node, http, server, executor, postgres"
		return fmt.Errorf("workload %s does not run on the target %s (allowed: %s)", w.cfg.Workload, w.cfg.Target, allowed)
	}
	return target.createOncePerCustomer(ctx, w.specs[0].id, w.code())
}

func (w *checkout) task(i uint64) task {
	r := w.rand(i)
	name := w.names.order(i)
	o := w.order(name, "c-"+name, i)
	t := append(make(task, 0, 5), o.check())
	t = append(t, o.hold("hold", amount(r), amount(r)))
	t = append(t, o.hold("revise", amount(r), amount(r)))
	switch roll := r.IntN(100); {
	case roll < abandonedCheckoutPercent:
		return append(t, o.release())
	case roll < abandonedCheckoutPercent+refundedCheckoutPercent:
		return append(t, o.commit(), o.refund())
	}
	return append(t, o.commit())
}

// order returns an empty order that uses the wallet of task i.
func (w *checkout) order(name, customer string, i uint64) *checkoutOrder {
	return &checkoutOrder{
		key:        ledger.OrderKey{Tenant: tenant, Order: name},
		attributes: []ledger.Attribute{{Name: "customer", Value: customer}},
		code:       w.code(),
		budget:     w.specs[0].id,
		wallet:     w.wallets[i%uint64(len(w.wallets))].id,
		shipping:   w.shipping,
		ttl:        holdTTL,
	}
}

func (w *checkout) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	balances, err := w.checkBalances(ctx, t, tally, (*budgetTally).explains)
	if err != nil {
		return nil, err
	}

	return []Check{balances, w.checkOncePerCustomer(ctx, t)}, nil
}

// checkOncePerCustomer verifies that the target enforces the code's limit, which the load itself never reaches.
func (w *checkout) checkOncePerCustomer(ctx context.Context, t Target) Check {
	hold := func(order string) Reply {
		o := w.order(w.names.prefix+order, w.names.prefix+"returning", 0)
		return t.Do(ctx, o.hold("hold", 1, 1).commands)[0]
	}
	const name = "the code is once per customer"
	if first := hold("first"); first.Code != "" {
		return checkf(name, false, "a customer's first order failed: %v", first.err())
	}
	code := hold("second").Code
	return checkf(name, code == ledger.CodeRefused, "a customer's second order got %q", code)
}

// checkoutOrder builds the steps of one order. Its commands name no more than a shop would know.
type checkoutOrder struct {
	key            ledger.OrderKey
	attributes     []ledger.Attribute
	code           string
	budget, wallet ledger.BudgetID
	shipping       *ledger.BudgetID
	ttl            time.Duration

	revision uint64
	benefits []orderBenefit // of that revision
}

// orderBenefit is a benefit as the shop sends it, and the budget that pays for it, which a code does not reveal.
type orderBenefit struct {
	ledger.CartBenefit
	payer ledger.BudgetID
}

func (o *checkoutOrder) check() step {
	return step{op: checkStep, commands: []ledger.Command{{Key: o.key, Code: o.code, Attributes: o.attributes}}}
}

// hold returns the step that holds the next revision, which has one more scarf and leaves cartDue to pay.
func (o *checkoutOrder) hold(op string, discount, credit int64) step {
	previous := o.benefits

	o.revision++
	o.benefits = []orderBenefit{
		{ledger.CartBenefit{Key: benefit, Code: o.code, CodeType: ledger.CodeTypeCoupon, Amount: discount, Currency: currency}, o.budget},
		{ledger.CartBenefit{Key: creditBenefit, Budget: o.wallet, Wallet: true, Amount: credit, Currency: currency}, o.wallet},
	}
	goods := cartDue + discount + credit
	lines := []ledger.PricedLine{
		{ID: "jacket", Quantity: 1, Price: goods - goods/4},
		{ID: "scarf", Quantity: int64(o.revision), Price: goods / 4},
	}
	if o.shipping != nil {
		lines = append(lines, ledger.PricedLine{ID: shippingBenefit, Quantity: 1, Price: shippingCost, Shipping: true})
		free := ledger.CartBenefit{Key: shippingBenefit, Budget: *o.shipping, Amount: shippingCost, Currency: currency}
		o.benefits = append(o.benefits, orderBenefit{free, free.Budget})
	}

	c := o.command(ledger.OpHoldOrder)
	c.TTL, c.Attributes = o.ttl, o.attributes
	setLines(c.Order, lines...)
	c.Order.Benefits = make([]ledger.CartBenefit, len(o.benefits))
	effects := make([]effect, len(o.benefits))
	for i := range o.benefits {
		b := &o.benefits[i]
		c.Order.Benefits[i] = b.CartBenefit
		effects[i] = effect{budget: b.payer, held: b.Amount}
	}
	for i := range previous {
		effects[i].held -= previous[i].Amount
	}

	return step{op: op, commands: []ledger.Command{c}, effects: effects}
}

func (o *checkoutOrder) payment() string { return "pay-" + o.key.Order }

func (o *checkoutOrder) commit() step {
	c := o.command(ledger.OpCommitOrder)
	c.ID, c.Order.Paid, c.Order.Amount = o.payment(), true, new(int64(cartDue))

	s := step{op: "commit", settles: true, commands: []ledger.Command{c}}
	for i := range o.benefits {
		b := &o.benefits[i]
		s.effects = append(s.effects, effect{budget: b.payer, held: -b.Amount, spent: b.Amount})
	}
	return s
}

func (o *checkoutOrder) release() step {
	s := step{op: "release", settles: true, commands: []ledger.Command{o.command(ledger.OpReleaseOrder)}}
	for i := range o.benefits {
		b := &o.benefits[i]
		s.effects = append(s.effects, effect{budget: b.payer, held: -b.Amount})
	}
	return s
}

// refund returns a step that reverses the payment, and so returns all benefits in one call.
func (o *checkoutOrder) refund() step {
	reversal := &ledger.RefundRequest{Everything: true, Reversal: true, Payment: o.payment()}
	c := ledger.Command{Op: ledger.OpRefundOrder, Key: o.key, ID: "refund", Order: &ledger.OrderCommand{Refund: reversal}}

	s := step{op: "refund", settles: true, commands: []ledger.Command{c}}
	for i := range o.benefits {
		b := &o.benefits[i]
		s.effects = append(s.effects, effect{budget: b.payer, spent: -b.Amount})
	}
	return s
}

func (o *checkoutOrder) command(op ledger.Op) ledger.Command {
	return ledger.Command{Op: op, Key: o.key, Order: &ledger.OrderCommand{Revision: o.revision}}
}
