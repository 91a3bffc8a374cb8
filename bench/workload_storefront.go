package bench

import (
	"context"
	"fmt"
	"math"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// storeCredit is the balance of each wallet, in minor units. Every cart costs more.
	storeCredit = 3000
	// salesTax is the tax on the goods, in millionths: 8.875 %.
	salesTax = 88_750
	// maxCustomers bounds the customers of a run, whose wallets it creates before its load.
	maxCustomers = 1_000_000
	// storefrontPauses is the number of gaps in the longest task: five views, a hold and a payment.
	storefrontPauses = 6
	// expiryPatience is how long the check waits for the holds of abandoned carts to expire.
	expiryPatience = 2 * time.Minute
)

// storefront is the checkout that the manual teaches: PriceCart whenever the cart is shown, HoldCart when the shopper
// goes to pay, and CommitOrder with the revision and the amount of that response. Each cart has a new customer, because
// the shared code is once per customer. Half of the customers have a wallet, which the cart finds by the customer's ID.
type storefront struct {
	*checkout
	customers uint64
	// patience is expiryPatience, except in tests.
	patience time.Duration
}

func newStorefront(cfg Config, round int) (workload, error) {
	customers := cfg.customers()
	if customers > maxCustomers {
		return nil, fmt.Errorf("workload storefront needs %.0f customers, one for each cart (allowed: up to %d; lower the rate, the duration or the tasks)",
			customers, maxCustomers)
	}

	w := &checkout{baseWorkload: newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	w.addShipping()
	for i := range uint64(customers) {
		if hasWallet(i) {
			w.wallets = append(w.wallets, budgetSpec{id: w.names.customerWallet(i), buckets: 1, funded: storeCredit, wallet: true})
		}
	}
	w.specs = append(w.specs, w.wallets...)

	return storefront{w, uint64(customers), expiryPatience}, nil
}

// hasWallet alternates in groups of four customers, so that it is independent of how often they reload and whether they pay.
func hasWallet(customer uint64) bool { return customer/4%2 == 0 }

// customerWallet returns the ID that a customer's wallet has, or would have. Its key is the customer's ID.
func (n names) customerWallet(customer uint64) ledger.BudgetID {
	return ledger.BudgetID{Tenant: tenant, Key: n.uuid("customer", customer)}
}

// customers returns how many carts a run of storefront may have.
func (c Config) customers() float64 {
	if c.Tasks > 0 {
		return float64(c.Tasks)
	}
	if c.Rate == 0 {
		return float64(c.Budgets)
	}

	// Poisson arrivals vary by the square root of their mean, so 10,000 expected carts get 10,610 customers.
	mean := c.Rate * (c.withRoomForPauses().Warmup + c.Duration).Seconds()
	return math.Ceil(mean + 6*math.Sqrt(mean) + 10)
}

// tasks ends a closed loop with its last customer, because nobody knows its rate in advance.
func (w storefront) tasks() uint64 {
	if w.cfg.Rate > 0 {
		return 0
	}
	return w.customers
}

func (w storefront) preload(ctx context.Context, t Target, _ func(done, total int)) error {
	target, ok := t.(cartTarget)
	if !ok {
		return fmt.Errorf("workload storefront does not run on the target %s (allowed: node, http, server, postgres)", w.cfg.Target)
	}
	if err := target.launch(ctx, w.promotions()); err != nil {
		return err
	}

	// Other nodes learn of an automatic campaign within a second.
	mayHaveOtherNodes := w.cfg.Nodes > 1 || w.cfg.Target == "server"
	if mayHaveOtherNodes {
		pause.For(ctx, time.Second)
	}
	return ctx.Err()
}

func (w storefront) promotions() promotions {
	return promotions{campaign: w.specs[0].id, code: w.code(), shipping: *w.shipping, tag: w.names.prefix}
}

// task shows a cart, reloads it two or three times, and adds a pair of socks. Six shoppers in ten then go to pay, and five
// of them do.
func (w storefront) task(i uint64) task {
	reloads := 2 + int(i/2%2)
	pays, givesUp := i%2 == 0, i%10 == 1
	cart := w.cart(i)

	t := task{cart.view(), cart.view()}
	cart.socks++
	for range reloads {
		t = append(t, cart.view())
	}

	switch {
	case pays:
		return append(t, cart.hold(), cart.pay(w.names.uuid("payment", i)))
	case givesUp:
		hold := cart.hold()
		hold.cart.request.Ttl = durationpb.New(unpaidTTL)
		hold.effects = nil // it expires within the run
		return append(t, hold)
	}
	return t
}

// cart returns the cart of task i, before it is shown.
func (w storefront) cart(i uint64) *shownCart {
	customer := i % w.customers
	wallet := w.names.customerWallet(customer)

	cart := &shownCart{
		order:    w.order(w.names.uuid("order", i), wallet.Key, i),
		tag:      w.promotions().tag,
		customer: wallet.Key,
		address:  fmt.Sprintf("10.%d.%d.%d", byte(i>>16), byte(i>>8), byte(i)),
		shoes:    8000 + 10*w.rand(i).Int64N(400),
		socks:    2,
		payment:  &ledger.OrderCommand{Paid: true, Amount: new(int64)},
	}

	cart.order.wallet = wallet
	if hasWallet(customer) {
		cart.credit = storeCredit
	}
	return cart
}

func (w storefront) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	balances, err := w.awaitBalances(ctx, t, tally)
	if err != nil {
		return nil, err
	}

	paidInFull := checkf("paid carts get their benefits", tally.short == 0, "%d commits spent less than their revision", tally.short)
	checks := []Check{balances, paidInFull, w.checkSecondCart(ctx, t)}

	// A tenant can have only a few automatic campaigns, and each round launches its own.
	if target, ok := t.(cartTarget); ok {
		err = target.endSale(ctx, *w.shipping)
	}
	return checks, err
}

// awaitBalances compares what is spent and held with the responses, once the abandoned carts have expired.
func (w storefront) awaitBalances(ctx context.Context, t Target, tally *tally) (Check, error) {
	deadline := time.Now().Add(w.patience)

	for {
		balances, err := w.checkBalances(ctx, t, tally, (*budgetTally).explains)
		if err != nil || balances.OK || time.Now().After(deadline) {
			return balances, err
		}

		if !pause.For(ctx, unpaidTTL/2) {
			return Check{}, ctx.Err()
		}
	}
}

// checkSecondCart verifies that the target enforces the code's limit, which the load itself never reaches.
func (w storefront) checkSecondCart(ctx context.Context, target Target) Check {
	const name = "the code is once per customer"

	t, ok := target.(cartTarget)
	if !ok {
		return checkf(name, false, "the target does not serve HoldCart")
	}

	// The customer has no wallet, so only the code can lower the price of the goods.
	hold := func(order string) *cartCall {
		cart := w.cart(0)
		cart.order.key.Order, cart.customer, cart.credit = w.names.prefix+order, w.names.prefix+"returning", 0
		return cart.hold().cart
	}

	if r := t.sendCart(ctx, hold("first")); r.Code != "" {
		return checkf(name, false, "a customer's first cart failed: %v", r.err())
	}

	second := hold("second")
	second.due = 0
	for _, l := range second.request.GetLines() {
		if !l.GetShipping() {
			second.due += withTax(l.GetPriceMinor())
		}
	}
	if r := t.sendCart(ctx, second); r.Code != "" {
		return checkf(name, false, "a customer's second cart failed: %v", r.err())
	}

	return checkf(name, true, "a customer's second cart got no discount")
}

// shownCart builds the steps of one shopper. Amounts are in minor units.
type shownCart struct {
	order             *checkoutOrder
	tag               string
	customer, address string
	shoes             int64 // their price
	socks             int64 // their quantity
	credit            int64 // what the wallet pays
	// payment gets its revision and its amount from each response.
	payment *ledger.OrderCommand
}

// call returns the cart as it is now, and the discount of its code.
func (c *shownCart) call() (call *cartCall, discount int64) {
	lines := []*cofferv1.CartLine{
		{LineId: "shoes", Quantity: 1, PriceMinor: new(c.shoes)},
		{LineId: "hat", Quantity: 1, PriceMinor: new(int64(4000))},
		{LineId: "socks", Quantity: c.socks, PriceMinor: new(2000 * c.socks)},
	}

	// Each price is a multiple of 10, so the code takes exactly a tenth off each line.
	var total int64
	for _, l := range lines {
		l.TaxPercent = salesTax / 1e4
		off := l.GetPriceMinor() / 10
		discount += off
		total += withTax(l.GetPriceMinor() - off)
	}

	request := &cofferv1.HoldCartRequest{
		OrderId: c.order.key.Order, Currency: currency, Tags: []string{c.tag},
		Lines:    append(lines, &cofferv1.CartLine{LineId: "post", Quantity: 1, PriceMinor: new(int64(shippingCost)), Shipping: true}),
		Customer: c.customer, Address: c.address, Codes: []string{c.order.code}, UseWallet: true,
	}
	return &cartCall{request: request, due: total - c.credit}, discount
}

// view returns a PriceCart of the cart as it is now.
func (c *shownCart) view() step {
	call, _ := c.call()
	return step{op: "view", commands: []ledger.Command{{Key: c.order.key}}, cart: call}
}

// hold returns a HoldCart of the cart as it is now.
func (c *shownCart) hold() step {
	call, discount := c.call()
	call.payment = c.payment

	s := c.order.hold("hold", discount, c.credit)
	s.cart = call
	return s
}

// pay returns the commit of the revision that was held last.
func (c *shownCart) pay(id string) step {
	s := c.order.commit()
	s.commands[0].ID, s.commands[0].Order = id, c.payment

	return s
}

// withTax returns the price of a line with its tax, which is rounded half up.
func withTax(price int64) int64 { return price + (price*salesTax+500_000)/1_000_000 }
