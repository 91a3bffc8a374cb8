package scripts

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// observation is the state of a store between two steps.
type observation struct {
	// balances holds each budget and wallet by name.
	balances map[string]balance
	// spent holds what each benefit of an order has spent, less refunds.
	spent map[ledger.OrderKey]int64
	// cases holds the open cases, sorted by kind.
	cases []casefile.Case
	// calls is the length of the history.
	calls int
}

type balance struct {
	currency                     string
	available, held, spent, debt int64
}

func (b balance) String() string {
	unlessZero := func(amount int64, name string) string {
		if amount == 0 {
			return ""
		}
		return ", " + major(amount, b.currency) + " " + name
	}
	return major(b.available, b.currency) + " available" +
		unlessZero(b.held, "held") + unlessZero(b.spent, "spent") + unlessZero(b.debt, "debt")
}

func (n *node) observe() (observation, error) {
	o := observation{calls: len(n.history)}

	var errs [3]error
	o.balances, errs[0] = n.readBalances()
	o.spent, errs[1] = n.readSpent()
	o.cases, errs[2] = n.readCases()
	return o, errors.Join(errs[:]...)
}

// everything is a page with room for all that a script creates.
var everything = db.Page{Size: 1000}

func (n *node) readBalances() (map[string]balance, error) {
	campaigns, _, err := n.store.Budgets(n.ctx, tenant, everything)
	if err != nil {
		return nil, err
	}
	wallets, _, err := n.store.Wallets(n.ctx, tenant, everything)

	all := map[string]balance{}
	for _, b := range append(campaigns, wallets...) {
		debt := convert.WalletOf(&b.Budget, b.Total, b.Grants).GetDebtMinor()
		all[b.ID.String()] = balance{
			currency: b.Currency, available: b.Total.Available + debt, debt: debt,
			held: b.Total.Reserved, spent: b.Total.Committed - b.Total.Reversed,
		}
	}
	return all, err
}

func (n *node) readSpent() (map[ledger.OrderKey]int64, error) {
	spent := map[ledger.OrderKey]int64{}
	for _, id := range n.orders {
		benefits, err := n.store.Order(n.ctx, tenant, id, "")
		if err != nil {
			return nil, err
		}

		for _, res := range benefits {
			if res.Archive != 0 { // its stub has no amounts, and it can no longer change
				spent[res.Key] = n.before.spent[res.Key]
			}
			for _, a := range res.Attempts {
				spent[res.Key] += a.Leg.Committed - a.Leg.Reversed
			}
		}
	}
	return spent, nil
}

func (n *node) readCases() ([]casefile.Case, error) {
	open, _, err := n.store.Cases.List(n.ctx, cases.Query{Tenant: tenant, State: casefile.Open}, everything)
	slices.SortFunc(open, func(x, y casefile.Case) int { return cmp.Compare(x.Kind.String(), y.Kind.String()) })
	return open, err
}

// printChanges prints what the last step has changed.
func (n *node) printChanges() {
	for _, name := range slices.Sorted(maps.Keys(n.seen.balances)) {
		after := n.seen.balances[name]
		before := cmp.Or(n.before.balances[name], balance{currency: after.currency})
		if after != before && n.detail == allChanges {
			n.printf("%s: %s", name, after)
		}
	}

	if n.detail >= surprises {
		n.printCases("opened", n.seen.cases, n.before.cases)
		n.printCases("closed", n.before.cases, n.seen.cases)
	}
}

func (n *node) printCases(state string, all, except []casefile.Case) {
	for _, c := range all {
		if !slices.ContainsFunc(except, func(o casefile.Case) bool { return o.ID() == c.ID() }) {
			n.printf("case %s: %s", state, c.Kind)
		}
	}
}
