//go:build long

package explorer

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A member with a daily limit holds an estimate for one piece of work, and other work competes for the limit and the
// credits.
const (
	dailyLimit, estimate, walletCredits = 100, 80, 160
	limitName                           = "daily"
)

var heldWork = ledger.ChargeKey(wallets[0].Tenant, "work")

// biller is what the caller knows of the held work.
type biller struct {
	// price is what the delivered work must cost, or 0. It is final once it is billed.
	price  int64
	billed bool
	// recorded is set once the hold has expired with a price, and has billed what fits of it.
	recorded bool
	// today is the cost of the other work since the day began, and others counts that work.
	today  int64
	others int
}

func workOf(op ledger.Op, id string, amount int64) ledger.Command {
	c := storetest.Reserve(wallets[0].Key, id, amount)
	c.Op, c.Key.Benefit, c.Attributes = op, ledger.ChargeBenefit, []ledger.Attribute{{Name: "member", Value: "ann"}}
	if op == ledger.OpCharge {
		c.TTL = 0
	}
	return c
}

func setUpLimits(policy ledger.Policy) func(*table) biller {
	return func(x *table) biller {
		limit := &ledger.Limit{
			Tenant: wallets[0].Tenant, Name: limitName, Currency: currency, By: []string{"member"}, Max: dailyLimit, Per: ledger.PerDay, Zone: "UTC",
		}
		if _, _, err := x.Limits.Create(x.t.Context(), limit, ledger.Caller{}); err != nil {
			x.Fatal(err)
		}

		create := storetest.Create(wallets[0].Key, 1, policy)
		create.Kind, create.Limits = ledger.KindWallet, []string{limitName}
		x.Must(create, storetest.OnBudget(ledger.OpFund, wallets[0].Key, "pack", walletCredits), workOf(ledger.OpHold, heldWork.Order, estimate))
		return biller{}
	}
}

func (k *biller) settle(x *table, price int64) {
	code := x.send(ledger.Command{Op: ledger.OpSettle, Key: heldWork, ID: fmt.Sprint("at ", price), Amount: price})
	if !k.billed && !k.recorded {
		k.price, k.billed = price, code == ""
	}
}

// reclaim reports a success without a price. The estimate stands in for it only if no settlement has told it.
func (k *biller) reclaim(x *table) {
	_, held := x.spent(heldWork)
	code := x.send(ledger.Command{Op: ledger.OpReclaimCharge, Key: heldWork})
	if k.billed || held > 0 && code != "" {
		return
	}

	if k.price == 0 {
		k.price = estimate
	}
	k.billed = code == ""
}

func (k *biller) charge(x *table, amount int64) {
	k.others++ // a rejection is final for its key
	if x.send(workOf(ledger.OpCharge, fmt.Sprint("other ", k.others), amount)) == "" {
		k.today += amount
	}
}

func (k *biller) passDay(x *table) {
	_, held := x.spent(heldWork)
	k.recorded = k.recorded || held > 0 && k.price > 0

	x.Clock.Advance(day + time.Minute)
	x.send(ledger.Command{Op: ledger.OpExpire, Key: heldWork})
	k.today = 0
}

// checkBilling checks that new work stays within the limit, and that delivered work costs its price or has a case.
func checkBilling(x *table, k biller) error {
	if k.today > dailyLimit {
		return fmt.Errorf("new work has cost %d in a day", k.today)
	}

	open, _, err := x.Cases.List(x.t.Context(), cases.Query{Tenant: heldWork.Tenant, State: casefile.Open}, db.Page{Size: 10})
	if err != nil {
		return err
	}
	cost, held := x.spent(heldWork)
	hasCase := slices.ContainsFunc(open, func(c casefile.Case) bool { return c.Kind == casefile.UnpaidWork && c.Amount == k.price-cost })

	switch {
	case k.billed && (cost != k.price || len(open) > 0):
		return fmt.Errorf("work at a price of %d costs %d, with the cases %+v", k.price, cost, open)
	case k.recorded && cost == k.price && len(open) == 0:
	case k.recorded && cost < estimate:
		return fmt.Errorf("an expired hold has billed only %d of %d", cost, k.price)
	case !k.billed && !k.recorded && cost != 0:
		return fmt.Errorf("work costs %d, although no call for that was accepted", cost)
	case !k.billed && k.price > 0 && held == 0 && !hasCase:
		return fmt.Errorf("work at a price of %d is neither billed nor held, and has the cases %+v", k.price, open)
	}
	return nil
}

var billingMoves = []move[biller]{
	{"settle below", func(x *table, k *biller) { k.settle(x, 5) }},
	{"settle above", func(x *table, k *biller) { k.settle(x, 120) }},
	{"reclaim", func(x *table, k *biller) { k.reclaim(x) }},
	{"release", func(x *table, _ *biller) { x.send(ledger.Command{Op: ledger.OpRelease, Key: heldWork}) }},
	{"charge the limit", func(x *table, k *biller) { k.charge(x, dailyLimit) }},
	{"charge less", func(x *table, k *biller) { k.charge(x, 60) }},
	{"pass a day", func(x *table, k *biller) { k.passDay(x) }},
}

func TestDeliveredWorkUnderLimits(t *testing.T) {
	t.Parallel()
	for name, policy := range map[string]ledger.Policy{
		"by default":   {LateCommit: ledger.LateReclaim},
		"without debt": {LateCommit: ledger.LateReclaim, Zeros: ledger.AllStatedZeros},
		"with debt":    {LateCommit: ledger.LateReclaim, DebtCap: 50, SettleIntoDebt: true, OverCommit: ledger.OverCommit{Amount: overCommit}},
		"never late":   {LateCommit: ledger.LateReject, DebtCap: 200},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			game[biller]{setUpLimits(policy), billingMoves, checkBilling}.play(t, 3, 5)
		})
	}
}
