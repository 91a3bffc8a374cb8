package simulation

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// sharedBudget and its limit are divided between two regions.
	sharedBudget = "GLOBAL"
	sharedLimit  = "first-orders"
	sharedFunds  = 5000
	sharedUses   = 6
)

// startRegions adds a second region, whose shoppers compete with those of the first for one budget and one limit.
func startRegions(a *agent) {
	if !a.has("second region", 25) {
		return
	}
	a.addSite("us")
	copied := a.has("limits for all regions", 50)
	for i, s := range a.sites {
		a, other := a.at(s), a.sites[1-i]
		var limits []string
		if i == 0 || !copied {
			must(a, (*api).CreateLimit, &cofferv1.Limit{Limit: sharedLimit, Max: new(int64(sharedUses * (1 - i))), AllRegions: copied})
			limits = []string{sharedLimit}
		}
		must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{
			Budget: sharedBudget, Currency: currency, Limits: limits, Policy: &cofferv1.BudgetPolicy{Region: s.name, LateCommit: latePolicy(a)},
		})
		must(a, func(c *api, ctx context.Context, r *cofferv1.SetRegionRequest) (*cofferv1.SetRegionResponse, error) {
			return c.SetRegion(ctx, r.GetRegion(), r.GetAddress())
		}, &cofferv1.SetRegionRequest{Region: other.name, Address: other.url()})
	}
	if copied {
		awaitCopiedLimit(a)
	}
	a.budgets[sharedBudget] = &budget{}
	a.fund(sharedBudget, sharedFunds, "initial")
	a.spawn(sharedBudget, a.home, roleOperator, func(a *agent) {
		for i := range 3 {
			a.pause(5*time.Second, arrivalPeriod/3)
			disturbRegions(a, i)
		}
	})
	a.checks = append(a.checks, checkShares, checkTotals)
	a.preparations = append(a.preparations, func(a *agent) {
		for _, s := range a.sites {
			a.at(s).fund(sharedBudget, plenty, "for repairs in "+s.name)
			must(a.at(s), (*api).UpdateLimit, &cofferv1.UpdateLimitRequest{Limit: sharedLimit, Paused: proto.Bool(true)})
		}
	})
}

// disturbRegions transfers funds manually, or isolates a region for a while.
func disturbRegions(a *agent, step int) {
	i := a.rng.IntN(2)
	from, to := a.sites[i], a.sites[1-i]
	if a.chance(50) {
		request := &cofferv1.SendShareRequest{Budget: sharedBudget, ToRegion: to.name, AmountMinor: a.between(100, 1500), IdempotencyKey: fmt.Sprint("move-", step)}
		if _, refused := send(a.at(from), (*api).SendShare, request, ledger.InsufficientBudget, ledger.WrongRegion); refused == "" {
			a.counts["transfers by hand"]++
		}
		return
	}
	a.counts["partitions"]++
	a.tell("", "%s cannot reach %s", from.name, to.name)
	from.isolated.Store(true)
	a.pause(2*time.Second, 15*time.Second)
	from.isolated.Store(false)
}

// checkShares requires that the regions' shares add up to the funds, and that their combined usage is within the
// limit.
func checkShares(a *agent) {
	var funded, uses int64
	a.until("money in transit to arrive", func() bool {
		funded = 0
		for _, s := range a.sites {
			funded += a.at(s).balances(sharedBudget).GetFundedMinor()
		}
		return funded >= sharedFunds
	})
	for _, acc := range a.accounts {
		if acc.books.spent[sharedBudget] > 0 {
			uses++
		}
	}
	if funded != sharedFunds || uses > sharedUses {
		a.fail(sharedBudget, "the regions have %d of %d funded, and granted %d of %d uses", funded, sharedFunds, uses, sharedUses)
	}
}
