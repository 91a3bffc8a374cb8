//go:build long

package explorer

import (
	"cmp"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// eachScenario runs a parallel subtest with a new search for each scenario.
func eachScenario(t *testing.T, run func(*search, *scenario)) {
	t.Helper()
	testengine.OnlyEmbedded(t, "it has its own engine")
	for _, sc := range scenarios {
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			run(newSearch(t, model.New(sc.policy, sc.policy)), &sc)
		})
	}
}

func TestEveryTransition(t *testing.T) {
	long.Test(t)
	t.Parallel()
	eachScenario(t, func(x *search, sc *scenario) {
		states := 0
		x.explore(sc, sc.depth+setting(x.t, deeperEnv, 0), func(at *position) error {
			states++
			if err := x.compareJournal(at.state); err != nil || states%auditEvery != 0 {
				return err
			}
			return cmp.Or(x.audit(), x.compareReports(at.state))
		})
		x.t.Logf("%d states, %d transitions", states, x.transitions)
	})
}

func TestMoreWalksWithAllTerms(t *testing.T) {
	t.Parallel()
	walkWithAllTerms(t, quickMixedWalks, 10*setting(t, walksEnv, defaultWalks))
}

func TestWalks(t *testing.T) {
	t.Parallel()
	eachWalk(t, walkPolicies, func(w *walk) {
		w.compare(walkEvents, everything)
		w.check(w.compareReports(w.state))
	})
}

func TestWalksWithMetering(t *testing.T) {
	long.Test(t)
	t.Parallel()
	eachWalk(t, walkPolicies, func(w *walk) {
		w.compare(walkEvents, slices.Concat(everything, metering))
		w.check(w.compareReports(w.state))
	})
}

func TestWalksWithTotals(t *testing.T) {
	t.Parallel()
	eachWalk(t, walkPolicies, func(w *walk) {
		w.compare(walkEvents, slices.Concat(everything, metering, totalling, events{hold1, hold2, unheld}))
		w.check(w.compareReports(w.state))
	})
}

func TestWalksWithBilling(t *testing.T) {
	t.Parallel()
	eachWalk(t, walkPolicies, func(w *walk) {
		w.compare(walkEvents, slices.Concat(everything, billing))
		w.check(w.compareReports(w.state))
	})
}

// In a custom unit, finished work may cause any debt by default.
func TestWalksWithoutADebtCap(t *testing.T) {
	t.Parallel()
	policies := []model.Policy{{InCredits: true, SettleIntoDebt: true}, {InCredits: true, Overdraft: 4, Grace: 1}}
	eachWalk(t, policies, func(w *walk) {
		priced := model.Event{Kind: model.Grant, Amount: 3, Price: 1000, Terms: model.Terms{Ends: 3}}
		w.compare(walkEvents, slices.Concat(everything, billing, metering, events{priced}))
		w.check(w.compareReports(w.state))
	})
}

// A wallet that collects more grants than its row holds keeps the others in rows of their own.
func TestWalksWithManyGrants(t *testing.T) {
	long.Test(t)
	t.Parallel()
	rewards := events{plain, restricted, granting(1, model.Terms{Ends: 5, Free: true}), granting(1, model.Terms{Ends: 9}), lastResort}
	eachWalk(t, walkPolicies, func(w *walk) {
		w.compare(walkEvents/4, rewards)
		w.compare(walkEvents/4, slices.Concat(events{event(model.Pay, 70), event(model.Refund, 30)}, everything, billing))
	})
}

// closingEvents are those that matter only for the books.
var closingEvents = events{
	event(model.Forfeit, 1), event(model.Cancel, 0), nextDay,
	{Kind: model.Schedule, Amount: 2, Terms: model.Terms{Ends: 1}},
	{Kind: model.Schedule, Amount: 2, Terms: model.Terms{Ends: 2}},
	{Kind: model.Schedule, Amount: 2, Price: 7, Overage: true},
}

// A credit costs so much that rounding cannot hide one in the wrong place.
func TestWalksWithPrices(t *testing.T) {
	t.Parallel()
	const leastPrice = 100_000

	for name, tc := range map[string]struct {
		without  []model.Kind
		policies []model.Policy
	}{
		"everything":   {nil, walkPolicies},
		"only charges": {[]model.Kind{model.Pay, model.Reserve}, walkPolicies},
		"only orders":  {[]model.Kind{model.Spend, model.Hold}, walkPolicies},
		"no debts":     {[]model.Kind{model.Void, model.VoidIntoDebt, model.VoidToTotal}, []model.Policy{{}, {Grace: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			choices := slices.DeleteFunc(slices.Concat(everything, billing, closingEvents), func(e model.Event) bool { return slices.Contains(tc.without, e.Kind) })

			eachWalk(t, tc.policies, func(w *walk) {
				if !w.hasBooks {
					w.t.Fatal("the store has no books")
				}

				w.scansDaily = true
				for range 2 * checkedEvents {
					e := w.draw(choices)
					if e.Kind == model.Schedule && !e.Overage { // grants that start together have no order of age across wallets
						e.Priority = 2 + e.Wallet
					}
					sells := slices.Contains([]model.Kind{model.Grant, model.Schedule, model.SetPlan, model.Renew, model.BillOverage}, e.Kind)
					if sells && !e.Free && w.random.IntN(8) > 0 {
						e.Price = leastPrice + w.random.IntN(leastPrice)
					}

					w.take(e)
					w.check(w.scan())
					w.check(w.compareBooks(w.state))
				}
				w.check(w.audit())
			})
		})
	}
}
