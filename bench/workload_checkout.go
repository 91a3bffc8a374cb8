package bench

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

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
	// walletFunds is more than a run takes from one wallet, and small enough to be summed over all of them.
	walletFunds = ampleFunds / 1024
)

// checkoutTarget is a target that has wallets, coupon codes and commands on whole orders.
type checkoutTarget interface {
	// createOncePerCustomer creates a shared code that each customer may use once.
	createOncePerCustomer(ctx context.Context, budget ledger.BudgetID, text string) error
	// checkCode checks a code, with the arguments that checkStep describes.
	checkCode(ctx context.Context, c *ledger.Command) Reply
}

// checkout is the path that the manual teaches. A new customer checks a shared code, holds it together with store
// credit, changes the cart once, and pays. The code's budget is hot. Orders take turns at Config.Budgets wallets,
// because creating one for every customer would take as long as the load.
type checkout struct{ baseWorkload }

func newCheckout(cfg Config, round int) (workload, error) { return checkoutOf(cfg, round), nil }

func checkoutOf(cfg Config, round int) *checkout {
	w := &checkout{newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	for i := range cfg.Budgets {
		id := w.names.budget("wallet" + strconv.Itoa(i))
		w.specs = append(w.specs, budgetSpec{id: id, buckets: 1, funded: walletFunds, wallet: true})
	}
	return w
}

func (w *checkout) code() string { return w.names.prefix + ".WELCOME" }

func (w *checkout) preload(ctx context.Context, t Target, _ func(done, total int)) error {
	target, ok := t.(checkoutTarget)
	if !ok {
		const allowed = "node, server, executor, postgres"
		return fmt.Errorf("workload checkout does not run on the target %s (allowed: %s)", w.cfg.Target, allowed)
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
	wallets := w.specs[1:]
	return &checkoutOrder{
		key:        ledger.OrderKey{Tenant: tenant, Order: name},
		attributes: []ledger.Attribute{{Name: "customer", Value: customer}},
		code:       w.code(),
		budget:     w.specs[0].id,
		wallet:     wallets[i%uint64(len(wallets))].id,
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

// checkBalances compares the budget and every wallet with the responses.
func (w *checkout) checkBalances(ctx context.Context, t Target, tally *tally, explains func(*budgetTally, ledger.Balances) bool) (Check, error) {
	var wrong atomic.Int64
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(prepareCallers)
	for _, spec := range w.specs {
		want := tally.budget(spec.id)
		g.Go(func() error {
			got, err := t.Balances(gctx, spec.id)
			if err != nil {
				return fmt.Errorf("balances of %s: %w", spec.id, err)
			}
			if got.Funded != spec.funded || !explains(want, got) {
				wrong.Add(1)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return Check{}, err
	}
	return checkf("balances match the responses", wrong.Load() == 0,
		"%d of %d budgets and wallets differ", wrong.Load(), len(w.specs)), nil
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
	ttl            time.Duration

	revision         uint64
	discount, credit int64 // of that revision, in minor units
}

func (o *checkoutOrder) check() step {
	return step{op: checkStep, commands: []ledger.Command{{Key: o.key, Code: o.code, Attributes: o.attributes}}}
}

// hold returns the step that holds the next revision.
func (o *checkoutOrder) hold(op string, discount, credit int64) step {
	effects := []effect{{budget: o.budget, held: discount - o.discount}, {budget: o.wallet, held: credit - o.credit}}
	o.revision++
	o.discount, o.credit = discount, credit
	c := o.command(ledger.OpHoldOrder)
	c.TTL, c.Attributes = o.ttl, o.attributes
	c.Cart.Benefits = []ledger.CartBenefit{
		{Key: benefit, Code: o.code, Amount: discount, Currency: currency},
		{Key: creditBenefit, Budget: o.wallet, Wallet: true, Amount: credit, Currency: currency},
	}
	return step{op: op, commands: []ledger.Command{c}, effects: effects}
}

func (o *checkoutOrder) commit() step {
	c := o.command(ledger.OpCommitOrder)
	c.ID, c.Cart.Paid = "pay-"+o.key.Order, true
	return step{op: "commit", settles: true, commands: []ledger.Command{c}, effects: []effect{
		{budget: o.budget, held: -o.discount, spent: o.discount},
		{budget: o.wallet, held: -o.credit, spent: o.credit},
	}}
}

func (o *checkoutOrder) release() step {
	return step{op: "release", settles: true, commands: []ledger.Command{o.command(ledger.OpReleaseOrder)}, effects: []effect{
		{budget: o.budget, held: -o.discount},
		{budget: o.wallet, held: -o.credit},
	}}
}

// refund returns a step that refunds both benefits in one call. It uses Reverse, which the older binary of a
// comparison also has.
func (o *checkoutOrder) refund() step {
	s := step{op: "refund", settles: true}
	add := func(benefit string, budget ledger.BudgetID, minor int64) {
		c := ledger.Command{Op: ledger.OpReverse, Key: o.key, ID: "refund", Amount: minor}
		c.Key.Benefit = benefit
		s.commands = append(s.commands, c)
		s.effects = append(s.effects, effect{budget: budget, spent: -minor})
	}
	add(benefit, o.budget, o.discount)
	add(creditBenefit, o.wallet, o.credit)
	return s
}

func (o *checkoutOrder) command(op ledger.Op) ledger.Command {
	return ledger.Command{Op: op, Key: o.key, Cart: &ledger.Cart{Revision: o.revision}}
}
