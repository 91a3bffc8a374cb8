package reportcmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Report is the command "coffer report".
type Report struct {
	scopeFlags `embed:""`
	By         string `help:"Group the rows by: ${enum} (default: budget)." enum:"budget,funder,origin" default:"budget" placeholder:"GROUP"`
	Revenue    bool   `help:"Show what wallets and gift cards have earned, in money."`
	AllRegions bool   `help:"Add every region's share of the shared budgets, and their totals with the funds in transit."`

	cli.ServerFlags `embed:""`
}

// Help returns the extended help text.
func (Report) Help() string {
	return `For each month, opening + funded - spent + refunded - expired = closing. The closing balance
includes reserved funds. It equals available + reserved in "coffer ledger replay" at the
cutoff, and never changes. Wallets and gift cards appear as totals, with the outstanding
balance that customers can still spend. The default period is the current month.
"coffer export report" writes the rows of all budgets and wallets to a file.

--by funder adds each funder's share of the spending, by the quotes' funders or else the
budget's. A later quote with other funders moves an order's shares in its own month.
--by origin splits wallets into bought credits, free credits and overdrafts.
--revenue rolls the deferred revenue forward instead: the price of the unspent credits.
Expired credits count as outstanding until they are written off.

A wallet counts as a gift card from its first code on, and earlier months keep their
figures. Its balance moves to the gift cards in the column funded. A wallet that gets its
code within an hour of its creation is a gift card from the start, unless a report or a
statement with a cutoff has already covered it.

Without --all-regions, a shared budget has only this region's share.

A report is normally read from sums. If it has to replay the ledger it can take minutes, so
--timeout has no default here.

After 35 days, only sums by quarter of an hour remain. A report that ends at 09:07:30 on an
older day therefore reads the entries of every wallet, which is slow but gives the same
figures. The sums require the setting lists.enabled.

Examples:
  coffer report --month 2026-04 --time-zone America/Sao_Paulo
  coffer report --from 2026-01 --to 2026-03 --by funder`
}

// Run executes "coffer report".
func (r *Report) Run(c *cli.Context) error {
	if r.Revenue && (r.AllRegions || r.By != "budget") {
		return cli.Usagef("--revenue cannot be combined with --by or --all-regions")
	}

	scope, err := r.scope()
	if err != nil {
		return err
	}

	// Only wallets have revenue and origins, so the server need not read the campaigns.
	if ofWallets := r.Revenue || r.By == "origin"; ofWallets && r.Kind == "all" && !r.AllRegions {
		scope.Kind = cofferv1.BudgetKind_BUDGET_KIND_WALLET
	}

	s, err := c.Dial(client.WithAttemptTimeout(c.Timeout))
	if err != nil {
		return err
	}
	defer s.Close()

	// A report that the sums cannot give is a full scan.
	ctx, cancel := c.LongCallContext()
	defer cancel()
	stopStatus := c.ShowStatus(func(context.Context) string { return "reading the report" })
	res, err := s.GetReport(ctx, &cofferv1.GetReportRequest{
		Scope: scope, Shares: r.By == "funder", Origins: r.By == "origin", AllRegions: r.AllRegions, Revenue: r.Revenue,
		OmitBudgets: r.Revenue || r.By != "budget",
	})
	stopStatus()
	if err != nil {
		return s.ExplainError(err)
	}
	return c.Show(res, func() {
		if r.Revenue {
			printRevenue(c, res)
			return
		}

		rows := res.GetBudgets()
		if r.By == "funder" {
			rows = res.GetFunders()
		}
		if len(rows) > 0 && r.By != "origin" {
			printRows(c, []string{r.By, "kind"}, rows, []string{"reserved"}, func(m *cofferv1.ReportRow) ([]any, []int64) {
				return []any{cmp.Or(m.GetBudget(), m.GetFunder(), "(none)"), m.GetKind()}, []int64{m.GetReservedMinor()}
			})
		}
		if rows := res.GetLiabilities(); len(rows) > 0 {
			printRows(c, []string{"liability", "count"}, rows, []string{"outstanding", "debt"}, func(m *cofferv1.ReportRow) ([]any, []int64) {
				return []any{m.GetKind(), m.GetCount()}, []int64{m.GetOutstandingMinor(), m.GetDebtMinor()}
			})
		}
		for _, m := range res.GetLiabilities() {
			if n := m.GetImportedMinor(); n != 0 {
				c.Printf("%s in %s: the opening includes %s imported\n", m.GetKind(), m.GetMonth(), terminal.Money(n, m.GetCurrency()))
			}
		}
		printSplit(c, "share of", res.GetShares())
		printSplit(c, "origin", res.GetOrigins())
		printAllRegions(c, res)
		if len(res.GetFunders())+len(res.GetShares())+len(res.GetAllRegions()) == 0 {
			c.Printf("no balances or changes in this period\n")
		}
		printCutoff(c, res)
	})
}

func printCutoff(c *cli.Context, res *cofferv1.GetReportResponse) {
	c.Printf("months in %s, cutoff %s\n", res.GetTimeZone(), res.GetCutoffTime().AsTime().Format(time.RFC3339Nano))
}

// printAllRegions prints the shares of all regions, each month's total after them, and the regions that are missing.
func printAllRegions(c *cli.Context, res *cofferv1.GetReportResponse) {
	rows := slices.Concat(res.GetRegions(), res.GetAllRegions())
	slices.SortStableFunc(rows, func(a, b *cofferv1.ReportRow) int {
		return cmp.Or(cmp.Compare(a.GetBudget(), b.GetBudget()), cmp.Compare(a.GetMonth(), b.GetMonth()))
	})
	if len(rows) > 0 {
		printRows(c, []string{"shared budget", "region"}, rows, []string{"reserved", "in transit"}, func(m *cofferv1.ReportRow) ([]any, []int64) {
			return []any{m.GetBudget(), cmp.Or(m.GetRegion(), "all")}, []int64{m.GetReservedMinor(), m.GetInTransitMinor()}
		})
	}

	for _, name := range res.GetMissingRegions() {
		c.Printf("region %s did not report, so the totals lack its shares (coffer region list)\n", name)
	}
}

// printSplit prints the spending of funders or of origins, if there is any row.
func printSplit(c *cli.Context, label string, rows []*cofferv1.ReportRow) {
	if len(rows) == 0 {
		return
	}
	columns := []string{label, "kind", "month", "currency", "spent", "refunded", "net"}
	if rows[0].GetOrigin() != "" {
		columns = append(columns, "outstanding")
	}
	t := c.Table(columns, columns[4:]...)
	for _, m := range rows {
		line := []any{cmp.Or(m.GetOrigin(), m.GetFunder(), "(none)"), m.GetKind(), m.GetMonth(), m.GetCurrency()}
		spent, refunded := m.GetSpentMinor(), m.GetRefundedMinor()
		for _, v := range []int64{spent, refunded, spent - refunded, m.GetOutstandingMinor()} {
			line = append(line, terminal.Major(v, m.GetCurrency()))
		}
		t.Row(line[:len(columns)]...)
	}
	t.Print()
	c.Printf("\n")
}

// printRows prints a table with each row's opening balance, changes and closing balance. labelColumns are printed
// before these standard columns, and extraColumns after them. The cells function returns a row's values for
// labelColumns and for extraColumns.
func printRows(c *cli.Context, labelColumns []string, rows []*cofferv1.ReportRow, extraColumns []string, cells func(*cofferv1.ReportRow) ([]any, []int64)) {
	amountColumns := append([]string{"opening", "funded", "spent", "refunded", "expired", "closing"}, extraColumns...)
	t := c.Table(append(append(labelColumns, "month", "currency"), amountColumns...), append(amountColumns, "count")...)
	for _, m := range rows {
		line, extraAmounts := cells(m)
		line = append(line, m.GetMonth(), m.GetCurrency())
		for _, v := range append([]int64{m.GetOpeningMinor(), m.GetFundedMinor(), m.GetSpentMinor(), m.GetRefundedMinor(), m.GetExpiredMinor(), m.GetClosingMinor()}, extraAmounts...) {
			line = append(line, terminal.Major(v, m.GetCurrency()))
		}
		t.Row(line...)
	}
	t.Print()
	c.Printf("\n")
}
