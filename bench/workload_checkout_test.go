//go:build long

package bench

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// forgetful acknowledges the calls that drop selects without running them.
type forgetful struct {
	*executor
	drop func(*ledger.Command) bool
}

func (f forgetful) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	if f.drop(&cmds[0]) {
		return make([]Reply, len(cmds))
	}
	return f.executor.Do(ctx, cmds)
}

func openWorkload(t *testing.T, workload, target string) *Bench {
	t.Helper()
	cfg := testConfig(t, workload, target)
	cfg.Tasks = 100
	b, err := Open(t.Context(), cfg, memDeps())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return b
}

// A ledger that loses acknowledged calls is still consistent, so only the workload's checks can notice.
func TestCheckoutNoticesLostCalls(t *testing.T) {
	t.Parallel()
	b := openWorkload(t, "checkout", "executor")
	exec := b.target.(*executor)
	for _, tc := range []struct {
		want string
		drop func(*ledger.Command) bool
	}{
		{"balances match", func(c *ledger.Command) bool { return c.Op == ledger.OpReleaseOrder }},
		{"balances match", func(c *ledger.Command) bool { return c.Op == ledger.OpRefundOrder }},
		{"once per customer", func(c *ledger.Command) bool { return strings.HasSuffix(c.Key.Order, "first") }},
	} {
		b.target = forgetful{exec, tc.drop}
		_, err := b.Drive(t.Context())
		var void *VoidError
		if !errors.As(err, &void) || len(void.Faults) != 1 || !strings.Contains(void.Faults[0], tc.want) {
			t.Errorf("got %v, want a failed check %q", err, tc.want)
		}
	}
}

func TestStackedCartsSpendOnTheSecondCampaign(t *testing.T) {
	t.Parallel()
	b := openWorkload(t, "stacked", "executor")
	r, err := b.Drive(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	got, err := b.target.Balances(t.Context(), ledger.BudgetID{Tenant: tenant, Key: "t-0-shipping"})
	if err != nil {
		t.Fatal(err)
	}

	wantEqual(t, "served", r.Demand.Served, 100)
	wantEqual(t, "held by the order of checkOncePerCustomer", got.Reserved, shippingCost)
	wantEqual(t, "spent", got.Committed, shippingCost*int64(r.Operations["commit"].Count))
	wantEqual(t, "refunded", got.Reversed, shippingCost*int64(r.Operations["refund"].Count))
}

func TestCheckoutRules(t *testing.T) {
	t.Parallel()
	checkCheckoutRules(t, openWorkload(t, "checkout", "executor"))
}

// checkCheckoutRules holds Coffer and its baseline to the same responses.
func checkCheckoutRules(t *testing.T, b *Bench) {
	t.Helper()
	made, _ := newCheckout(b.cfg, 98)
	w := made.(*checkout)
	if err := b.prepare(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	order := func(name string) *checkoutOrder { return w.order(name, "ana", 0) }
	paid, released := order("paid"), order("released")
	first := paid.hold("hold", 5, 7)
	for i, tc := range []struct {
		step     step
		code     ledger.Code
		replayed bool
	}{
		{step: order("large").hold("hold", ampleFunds+1, 1), code: ledger.InsufficientBudget},
		{step: first},
		{step: first, replayed: true},
		{step: paid.check()},
		{step: released.check(), code: ledger.CodeRefused},
		{step: paid.hold("revise", 6, 3)},
		{step: first, code: ledger.StaleRevision},
		{step: paid.commit()},
		{step: paid.commit(), replayed: true},
		{step: paid.refund()},
		{step: paid.refund(), replayed: true},
		{step: released.hold("hold", 1, 1)},
		{step: released.release()},
		{step: order("next").check()},
	} {
		got := newRunner(b.cfg, w, b.target).send(t.Context(), &tc.step)[0][0]
		if got.Code != tc.code || got.Replayed != tc.replayed {
			t.Errorf("step %d, %s: got %+v, want %q, replayed %t", i, tc.step.op, got, tc.code, tc.replayed)
		}
	}
	want := ledger.Balances{Funded: walletFunds, Available: walletFunds, Committed: 3, Reversed: 3}
	if got, err := b.target.Balances(t.Context(), paid.wallet); err != nil || got != want {
		t.Errorf("the wallet has %+v, %v; want %+v", got, err, want)
	}
}
