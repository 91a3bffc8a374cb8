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
	// storeCredit is the balance of each customer's wallet, in minor units. Every cart costs more.
	storeCredit = 3000
	// maxCustomers bounds the wallets that a run creates before its load.
	maxCustomers = 1_000_000
	// storefrontPauses is the number of gaps in the longest task: a first view, three reloads, a change and a payment.
	storefrontPauses = 5
	// expiryPatience is how long the check waits for the holds of abandoned carts to expire.
	expiryPatience = 2 * time.Minute
)

// storefront is the checkout that the manual teaches: HoldCart whenever the cart is shown, and CommitOrder with the
// revision and the amount of the last response. Each cart has a new customer, because the shared code is once per
// customer, and HoldCart finds the wallet by the customer's ID.
type storefront struct {
	*checkout
	// patience is expiryPatience, except in tests.
	patience time.Duration
}

func newStorefront(cfg Config, round int) (workload, error) {
	customers := cfg.customers()
	if customers > maxCustomers {
		return nil, fmt.Errorf("workload storefront needs %.0f wallets, one for each cart (allowed: up to %d; lower the rate, the duration or the tasks)",
			customers, maxCustomers)
	}

	w := &checkout{baseWorkload: newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	for i := range uint64(customers) {
		id := ledger.BudgetID{Tenant: tenant, Key: w.names.uuid("customer", i)}
		w.wallets = append(w.wallets, budgetSpec{id: id, buckets: 1, funded: storeCredit, wallet: true})
	}
	w.specs = append(w.specs, w.wallets...)

	return storefront{w, expiryPatience}, nil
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
	return uint64(len(w.wallets))
}

func (w storefront) preload(ctx context.Context, t Target, _ func(done, total int)) error {
	target, ok := t.(cartTarget)
	if !ok {
		return fmt.Errorf("workload storefront does not run on the target %s (allowed: node, http, server, postgres)", w.cfg.Target)
	}
	return target.createTenthOff(ctx, w.specs[0].id, w.code(), 1)
}

// task shows a cart, reloads it two or three times, and adds a pair of socks. Every second cart is abandoned.
func (w storefront) task(i uint64) task {
	reloads := 2 + int(i/2%2)
	abandoned := i%2 == 1
	cart := w.cart(i)

	t := task{cart.show("hold"), cart.show("reload")}

	cart.socks++
	t = append(t, cart.show("revise"))
	for range reloads - 1 {
		t = append(t, cart.show("reload"))
	}

	if abandoned {
		return w.abandon(t)
	}
	return append(t, cart.pay(w.names.uuid("payment", i)))
}

// abandon makes the holds of a task expire within the run, soon after its last call. The first call sets their end. The
// others state a TTL that gains no time, so that they renew nothing, like the reloads of a cart with the default TTL.
func (w storefront) abandon(t task) task {
	for i := range t {
		t[i].cart.request.Ttl = durationpb.New(time.Second)
		t[i].effects = nil // nothing stays held
	}

	paused := time.Duration(len(t)-1) * w.cfg.Pause
	t[0].cart.request.Ttl = durationpb.New(paused + unpaidTTL)

	return t
}

// cart returns the cart of task i, before it is shown.
func (w storefront) cart(i uint64) *shownCart {
	customer := w.wallets[i%uint64(len(w.wallets))].id.Key

	return &shownCart{
		order:    w.order(w.names.uuid("order", i), customer, i),
		customer: customer,
		address:  fmt.Sprintf("10.%d.%d.%d", byte(i>>16), byte(i>>8), byte(i)),
		shoes:    8000 + 10*w.rand(i).Int64N(400),
		socks:    2,
		credit:   storeCredit,
		payment:  &ledger.OrderCommand{Paid: true, Amount: new(int64)},
	}
}

func (w storefront) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	balances, err := w.awaitBalances(ctx, t, tally)
	if err != nil {
		return nil, err
	}

	paidInFull := checkf("paid carts get their benefits", tally.short == 0, "%d commits spent less than their revision", tally.short)
	return []Check{balances, paidInFull, w.checkSecondCart(ctx, t)}, nil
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

	// The customer has no wallet, so only the code can lower the price.
	show := func(order string) *cartCall {
		cart := w.cart(0)
		cart.order.key.Order, cart.customer, cart.credit = w.names.prefix+order, w.names.prefix+"returning", 0
		return cart.show("hold").cart
	}

	if r := t.holdCart(ctx, show("first")); r.Code != "" {
		return checkf(name, false, "a customer's first cart failed: %v", r.err())
	}

	second := show("second")
	second.due = totalOf(second.request.GetLines())
	if r := t.holdCart(ctx, second); r.Code != "" {
		return checkf(name, false, "a customer's second cart failed: %v", r.err())
	}

	return checkf(name, true, "a customer's second cart got no discount")
}

// shownCart builds the steps of one shopper. Amounts are in minor units.
type shownCart struct {
	order             *checkoutOrder
	customer, address string
	shoes             int64 // their price
	socks             int64 // their quantity
	credit            int64 // what the wallet pays
	// payment gets its revision and its amount from each response.
	payment *ledger.OrderCommand
}

// show returns a HoldCart of the cart as it is now.
func (c *shownCart) show(op string) step {
	lines := []*cofferv1.CartLine{
		{LineId: "shoes", Quantity: 1, PriceMinor: new(c.shoes)},
		{LineId: "hat", Quantity: 1, PriceMinor: new(int64(4000))},
		{LineId: "socks", Quantity: c.socks, PriceMinor: new(2000 * c.socks)},
	}
	total := totalOf(lines)
	discount := total / 10

	// The effects replace the earlier holds instead of stating the difference. A shopper whose reload is refused leaves,
	// and the check then allows for those holds to expire.
	released := c.order.release().effects
	s := c.order.hold(op, discount, c.credit)
	s.effects = append(released, effect{budget: c.order.budget, held: discount}, effect{budget: c.order.wallet, held: c.credit})

	s.cart = &cartCall{payment: c.payment, due: total - discount - c.credit, request: &cofferv1.HoldCartRequest{
		OrderId: c.order.key.Order, Currency: currency, Lines: lines,
		Customer: c.customer, Address: c.address, Codes: []string{c.order.code}, UseWallet: true,
	}}
	return s
}

// pay returns the commit of the revision that was shown last.
func (c *shownCart) pay(id string) step {
	s := c.order.commit()
	s.commands[0].ID, s.commands[0].Order = id, c.payment

	return s
}

func totalOf(lines []*cofferv1.CartLine) (total int64) {
	for _, l := range lines {
		total += l.GetPriceMinor()
	}
	return total
}
