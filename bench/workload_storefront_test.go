//go:build long

package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/bench/pgserver"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func openStorefront(t *testing.T, target string) *Bench {
	t.Helper()
	cfg := testConfig(t, "storefront", target)
	cfg.Tasks, cfg.Callers = 40, 4
	cfg.Dir = "" // the user postgres cannot access t.TempDir

	b, err := Open(t.Context(), cfg, memDeps())
	if errors.Is(err, pgserver.ErrMissing) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { b.Close() })
	return b
}

// prepareStorefront creates the campaign, the code and the wallets of a round.
func prepareStorefront(t *testing.T, b *Bench, round int) storefront {
	t.Helper()
	w, err := newStorefront(b.cfg, round)
	if err != nil {
		t.Fatal(err)
	}

	if err := b.prepare(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	return w.(storefront)
}

func sendStep(t *testing.T, b *Bench, s step) Reply {
	t.Helper()
	return newRunner(b.cfg, nil, b.target).send(t.Context(), &s)[0][0]
}

func wantBalances(t *testing.T, b *Bench, id ledger.BudgetID, held, spent int64) {
	t.Helper()
	got, err := b.target.Balances(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}

	wantEqual(t, "held of "+id.Key, got.Reserved, held)
	wantEqual(t, "spent of "+id.Key, got.Committed, spent)
}

func TestStorefrontCalls(t *testing.T) {
	cfg := testConfig(t, "storefront", "node")
	cfg.Pause = 10 * time.Second
	w, err := newStorefront(cfg, 0)
	if err != nil {
		t.Fatal(err)
	}

	for i, want := range []string{
		"view view view view hold commit",
		"view view view view hold:5s",
		"view view view view view hold commit",
		"view view view view view",
	} {
		var calls []string
		for _, s := range w.task(uint64(i)) {
			if s.cart != nil && s.cart.request.GetTtl() != nil {
				s.op += ":" + s.cart.request.GetTtl().AsDuration().String()
			}
			calls = append(calls, s.op)
		}
		wantEqual(t, "the calls", strings.Join(calls, " "), want)
	}
}

func TestHalfOfEachKindOfShopperHasAWallet(t *testing.T) {
	cfg := testConfig(t, "storefront", "node")
	cfg.Tasks = 40
	w, err := newStorefront(cfg, 0)
	if err != nil {
		t.Fatal(err)
	}

	// Shoppers with a wallet count 1, and the others -1.
	surplus := map[string]int{}
	for i := range w.tasks() {
		steps := w.task(i)
		kind := fmt.Sprint(len(steps), " calls up to a ", steps[len(steps)-1].op)
		surplus[kind] += int(2*w.(storefront).cart(i).credit/storeCredit) - 1
	}

	for kind, n := range surplus {
		wantEqual(t, "the surplus of wallets among shoppers with "+kind, n, 0)
	}
	wantEqual(t, "wallets", len(w.(storefront).wallets), 20)
}

func TestStorefrontHasACustomerForEachCart(t *testing.T) {
	cfg := testConfig(t, "storefront", "node")
	wantEqual(t, "with 200 tasks", cfg.customers(), 200)

	cfg.Tasks = 0
	wantEqual(t, "at the rate max", cfg.customers(), float64(cfg.Budgets))

	// Six pauses of 5 s and a run of 70 s have 10,000 arrivals on average.
	cfg.Rate, cfg.Pause, cfg.Duration = 100, 5*time.Second, 70*time.Second
	wantEqual(t, "at a rate", cfg.customers(), 10_610)

	cfg.Duration = maxDuration
	if _, err := newStorefront(cfg, 0); err == nil || !strings.Contains(err.Error(), "one for each cart") {
		t.Errorf("a day of 100 carts a second got %v", err)
	}
}

func TestStorefrontOnEachTarget(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"node", "http", "postgres"} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			b := openStorefront(t, target)
			w := prepareStorefront(t, b, 0)

			r, err := b.measure(t.Context(), w)
			if err != nil {
				t.Fatal(err)
			}

			wantEqual(t, "served tasks", r.Demand.Served, 40)
			for op, want := range map[string]uint64{"view": 180, "hold": 24, "commit": 20} {
				wantEqual(t, "calls of "+op, r.Operations[op].Count, want)
			}
			wantBalances(t, b, w.wallets[0].id, 0, storeCredit)
			wantBalances(t, b, w.wallets[1].id, 0, 0)

			checkStorefrontRules(t, b)
			if _, err := b.Audit(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

// checkStorefrontRules holds Coffer and its baseline to the same responses.
func checkStorefrontRules(t *testing.T, b *Bench) {
	t.Helper()
	w := prepareStorefront(t, b, 1)
	campaign, wallet := w.specs[0].id, w.wallets[0].id
	cart := w.cart(0)
	cart.shoes = 10_000

	// 100.00 + 40.00 + 2 × 20.00, less a tenth, plus 7.99 + 3.20 + 3.20 of tax, less 30.00 of store credit. Shipping is free.
	wantEqual(t, "the first view", sendStep(t, b, cart.view()).Code, "")
	wantBalances(t, b, campaign, 0, 0)
	wantEqual(t, "the hold", sendStep(t, b, cart.hold()).Code, "")
	wantEqual(t, "a view of the held cart", sendStep(t, b, cart.view()).Code, "")
	wantBalances(t, b, *w.shipping, shippingCost, 0)
	wantEqual(t, "due", *cart.payment.Amount, 14_639)
	first := cart.payment.Revision

	wantEqual(t, "a reload", sendStep(t, b, cart.hold()).Code, "")
	wantEqual(t, "the revision after a reload", cart.payment.Revision, first)
	wantBalances(t, b, campaign, 1800, 0)
	wantBalances(t, b, wallet, storeCredit, 0)

	cart.socks++
	wantEqual(t, "a change", sendStep(t, b, cart.hold()).Code, "")
	wantEqual(t, "due after the change", *cart.payment.Amount, 16_598)
	wantEqual(t, "a change has a later revision", cart.payment.Revision > first, true)

	wantEqual(t, "the payment", sendStep(t, b, cart.pay("p")), Reply{})
	wantEqual(t, "the same payment", sendStep(t, b, cart.pay("p")), Reply{Replayed: true})
	wantEqual(t, "a hold of the paid cart", sendStep(t, b, cart.hold()).Code, ledger.OrderPaid)
	wantBalances(t, b, campaign, 0, 2000)
	wantBalances(t, b, wallet, 0, storeCredit)

	// The customer has used the code and emptied the wallet.
	again := w.cart(0)
	again.order.key.Order, again.shoes = "again", 10_000
	for _, s := range []step{again.view(), again.hold()} {
		wantEqual(t, "a second cart's "+s.op, sendStep(t, b, s).err().Error(), "the cart leaves 19598 to pay instead of 14639")
	}

	guest := w.cart(4)
	guest.shoes = 10_000
	for _, s := range []step{guest.view(), guest.hold(), guest.pay("q")} {
		wantEqual(t, "the "+s.op+" of a customer without a wallet", sendStep(t, b, s).Code, "")
	}
	wantEqual(t, "due without a wallet", *guest.payment.Amount, 17_639)
}

// careless changes the calls of a storefront on their way to the ledger.
type careless struct {
	*remote
	dropsCommits, dropsTTLs, dropsLimits bool
}

func (c careless) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	if c.dropsCommits {
		return make([]Reply, len(cmds))
	}
	return c.remote.Do(ctx, cmds)
}

func (c careless) sendCart(ctx context.Context, call *cartCall) Reply {
	if c.dropsTTLs {
		call.request.Ttl = nil
	}
	return c.remote.sendCart(ctx, call)
}

func (c careless) launch(ctx context.Context, p promotions) error {
	if err := c.remote.launch(ctx, p); err != nil || !c.dropsLimits {
		return err
	}

	_, err := c.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{Budget: p.campaign.String(), IdempotencyKey: "drop", Limits: &cofferv1.BudgetLimits{}})
	return err
}

// Each of these ledgers is consistent, so only the workload's checks can notice.
func TestStorefrontNoticesWrongResults(t *testing.T) {
	t.Parallel()
	b := openStorefront(t, "node")
	node := b.target.(*remote)

	for round, tc := range []struct {
		target careless
		carts  int // the first is paid, and the second abandoned
		want   string
	}{
		{careless{remote: node, dropsCommits: true}, 1, "balances match"},
		{careless{remote: node, dropsTTLs: true}, 2, "balances match"},
		{careless{remote: node, dropsLimits: true}, 1, "once per customer"},
	} {
		b.target, b.cfg.Tasks = tc.target, tc.carts
		w := prepareStorefront(t, b, round)
		w.patience = 0

		_, err := b.measure(t.Context(), w)
		void, ok := errors.AsType[*VoidError](err)
		if !ok || len(void.Faults) != 1 || !strings.Contains(void.Faults[0], tc.want) {
			t.Errorf("round %d: got %v, want a failed check %q", round, err, tc.want)
		}
	}
}

// A baseline that scanned the open carts for each view would flatter Coffer.
func TestPostgresFindsACartByItsKey(t *testing.T) {
	t.Parallel()
	pool := openStorefront(t, "postgres").target.(*postgres).pool

	for query, index := range map[string]string{
		"SELECT due FROM coffer_bench.price_cart('o', 'who', 'CODE', 'tag', 0, 100, 5, '{100}', 0)": "shown_cart_pkey",
		"UPDATE coffer_bench.shown_cart SET state = 'C' WHERE key = 'o' AND state = 'R'":            "shown_cart_pkey",
		"SELECT key FROM coffer_bench.shown_cart WHERE state = 'R' AND ends < now() ORDER BY ends":  "shown_cart_ends",
	} {
		var plan string
		if err := pool.QueryRow(t.Context(), "EXPLAIN (FORMAT YAML) "+query).Scan(&plan); err != nil {
			t.Fatal(err)
		}
		wantEqual(t, query+" uses "+index, strings.Contains(plan, index), true)
	}
}

func TestPostgresCarts(t *testing.T) {
	t.Parallel()
	b := openStorefront(t, "postgres")
	pool := b.target.(*postgres).pool
	cart := prepareStorefront(t, b, 0).cart(0)

	exec := func(sql string) {
		t.Helper()
		if _, err := pool.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}

	// A write or a row lock changes xmin or xmax.
	versions := func() (v string) {
		t.Helper()
		const query = `SELECT string_agg(xmin || ':' || xmax, ' ') FROM (SELECT xmin, xmax FROM coffer_bench.shown_cart
			UNION ALL SELECT xmin, xmax FROM coffer_bench.hold UNION ALL SELECT xmin, xmax FROM coffer_bench.balance
			UNION ALL SELECT xmin, xmax FROM coffer_bench.code_use UNION ALL SELECT xmin, xmax FROM coffer_bench.entry) written`
		if err := pool.QueryRow(t.Context(), query).Scan(&v); err != nil {
			t.Fatal(err)
		}
		return v
	}
	writes := func(s step) bool {
		t.Helper()
		before := versions()
		wantEqual(t, s.op, sendStep(t, b, s).Code, "")
		return versions() != before
	}

	if err := b.target.(*postgres).stopExpiry(); err != nil {
		t.Fatal(err)
	}

	wantEqual(t, "a view writes", writes(cart.view()), false)
	wantEqual(t, "the first hold writes", writes(cart.hold()), true)

	exec("UPDATE coffer_bench.shown_cart SET ends = now() + interval '1 hour'")
	wantEqual(t, "a reload that gains no time writes", writes(cart.hold()), false)

	exec("UPDATE coffer_bench.shown_cart SET ends = now() + interval '13 min 59 s'")
	wantEqual(t, "a reload that gains a minute writes", writes(cart.hold()), true)
	wantEqual(t, "the next reload writes", writes(cart.hold()), false)
	wantEqual(t, "the revision", cart.payment.Revision, 1)

	exec("UPDATE coffer_bench.shown_cart SET ends = now() - interval '1 s'")
	exec("SELECT coffer_bench.lapse_carts(1)")
	wantEqual(t, "a hold of the expired cart", sendStep(t, b, cart.hold()).Code, "")
	wantBalances(t, b, cart.order.wallet, storeCredit, 0)
	if _, err := b.Audit(t.Context()); err != nil {
		t.Error(err)
	}

	*cart.payment.Amount--
	wantEqual(t, "a payment that is a cent short", sendStep(t, b, cart.pay("p")).Code, ledger.PaymentTooLow)

	exec("UPDATE coffer_bench.shown_cart SET discount = discount + 1; DELETE FROM coffer_bench.code_use")
	audit, err := b.target.Audit(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"differs from its holds", "does not add up", "differs from the uses of its code"} {
		problem := "cart " + cart.order.key.Order + " " + want
		wantEqual(t, "the audit reports that "+problem, slices.Contains(audit.Problems, problem), true)
	}
}
