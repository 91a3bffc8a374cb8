package fundscmd

import (
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func printShares(c *cli.Context, name string, res *cofferv1.GetSharesResponse) {
	cur := res.GetCurrency()
	c.Printf("budget %s, funded with %s in all regions\n\n", name, terminal.Money(res.GetFundedMinor(), cur))

	columns := []string{"share", "available", "held", "spent", "rate per hour"}
	t := c.Table(append(append([]string{"region", "state"}, columns...), "last seen"), columns...)
	row := func(name, state string, m *cofferv1.Balances, rate int64, seen string) {
		t.Row(name, state, terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur),
			terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor()-m.GetReversedMinor(), cur), terminal.Major(rate, cur), seen)
	}

	totalRate := int64(0)
	for _, s := range res.GetShares() {
		seen := terminal.Timestamp(s.GetTime())
		if s.GetRegion() == res.GetRegion() {
			seen = "local"
		}
		row(s.GetRegion(), terminal.Enum(s.GetState(), "BUDGET_STATE_"), s.GetBalances(), s.GetSpentPerHourMinor(), seen)
		totalRate += s.GetSpentPerHourMinor()
	}
	row("all", "", res.GetTotal(), totalRate, "")
	t.Print()

	for _, transfer := range res.GetInTransit() {
		c.Printf("%s in transit from %s to %s\n", terminal.Money(transfer.GetAmountMinor(), cur), transfer.GetFromRegion(), transfer.GetToRegion())
	}
	for _, missing := range res.GetMissingRegions() {
		c.Printf("region %s does not respond; the totals have only its last report, if any (coffer region list)\n", missing)
	}
	printLimitParts(c, res)
}

// printLimitParts prints each region's part of the global limits and codes, and their totals.
func printLimitParts(c *cli.Context, res *cofferv1.GetSharesResponse) {
	parts := map[string][]region.Share{}
	for _, s := range res.GetShares() {
		for _, l := range s.GetLimits() {
			balances := ledger.Balances{Funded: l.GetMax(), Available: l.GetLeft()}
			parts[l.GetLimit()] = append(parts[l.GetLimit()], region.Share{Region: s.GetRegion(), Balances: balances, Sent: l.GetGiven(), Received: l.GetGot()})
		}
	}
	if len(parts) == 0 {
		return
	}

	c.Printf("\n")
	t := c.Table([]string{"code or limit", "region", "maximum", "used", "left"}, "maximum", "used", "left")
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		cur := limitCurrency(res, name)
		row := func(where string, b ledger.Balances) {
			t.Row(region.Label(name), where, display.LimitAmount(b.Funded, cur), display.LimitAmount(b.Funded-b.Available, cur), display.LimitAmount(b.Available, cur))
		}

		sum := region.Add(parts[name])
		for i := range sum.Shares {
			row(sum.Shares[i].Region, sum.Shares[i].Balances)
		}
		if moving := sum.Moving(); moving > 0 {
			row("in transit", ledger.Balances{Funded: moving, Available: moving})
		}
		row("all", sum.Total())
	}
	t.Print()
}

// limitCurrency returns the currency that a limit or code of the budget counts, or "" for uses.
func limitCurrency(res *cofferv1.GetSharesResponse, name string) string {
	for _, s := range res.GetShares() {
		for _, l := range s.GetDefinitions().GetLimits() {
			if l.GetLimit() == name {
				return l.GetCurrency()
			}
		}
	}
	return ""
}
