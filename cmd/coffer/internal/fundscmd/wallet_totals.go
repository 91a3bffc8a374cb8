package fundscmd

import (
	"cmp"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// showTotals prints the totals of the whole period.
func (w *walletStatement) showTotals(c *cli.Context, req *cofferv1.StatementRequest) error {
	res, err := w.readTotals(c, req)
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		c.Printf("wallet %s, %s\n\n", res.GetWallet(), res.GetCurrency())
		w.printTotals(c, res)

		if res.GetArchiveOmitted() {
			c.Printf("these totals begin at %s; earlier charges are archived, and left out by --no-archive\n", terminal.Timestamp(res.GetFromTime()))
		}
	})
}

// readTotals adds up all pages of totals. Each page has its own timeout.
func (w *walletStatement) readTotals(c *cli.Context, req *cofferv1.StatementRequest) (res *cofferv1.StatementResponse, err error) {
	totals := map[[2]string]*cofferv1.StatementTotal{}
	for res == nil || req.GetPageToken() != "" {
		if res, err = readStatement(c, req); err != nil {
			return nil, err
		}

		for _, total := range res.GetTotals() {
			key := [2]string{total.GetDate(), total.GetValue()}
			total.Count += totals[key].GetCount()
			total.SpentMinor += totals[key].GetSpentMinor()
			convert.AddTokens(total, totals[key].GetUsage())
			totals[key] = total
		}
		req.PageToken = res.GetNextPageToken()
	}

	res.Totals = slices.SortedFunc(maps.Values(totals), func(a, b *cofferv1.StatementTotal) int {
		byDate := cmp.Compare(a.GetDate(), b.GetDate())
		if w.Newest {
			byDate = -byDate
		}
		return cmp.Or(byDate, cmp.Compare(a.GetValue(), b.GetValue()))
	})
	return res, nil
}

func (w *walletStatement) printTotals(c *cli.Context, res *cofferv1.StatementResponse) {
	first := 1 // the first column that is shown
	if w.ByDay {
		first = 0
	}

	columns := []string{"day", w.TotalBy, "charges", "spent"}
	if slices.ContainsFunc(res.GetTotals(), func(t *cofferv1.StatementTotal) bool { return t.GetUsage() != nil }) {
		columns = append(columns, tokenColumns...)
	}
	if slices.ContainsFunc(res.GetTotals(), func(t *cofferv1.StatementTotal) bool { return t.GetUsage().GetCostMicros() != 0 }) {
		columns = append(columns, "cost")
	}

	t := c.Table(columns[first:], columns[2:]...)
	for _, total := range res.GetTotals() {
		cells := []any{total.GetDate(), cmp.Or(total.GetValue(), "(none)"), total.GetCount(), terminal.Major(total.GetSpentMinor(), res.GetCurrency())}
		cells = append(cells, tokenCells(total.GetUsage())...)
		cells = append(cells, costText(total.GetUsage()))
		t.Row(cells[first:len(columns)]...)
	}
	t.Print()
}

// tokenColumns are shown only if a charge has stated its usage.
var tokenColumns = []string{"input", "output", "cache read", "cache write"}

func tokenCells(u *cofferv1.ModelUsage) (cells []any) {
	for _, count := range []int64{u.GetInputTokens(), u.GetOutputTokens(), u.GetCacheReadTokens(), u.GetCacheWriteTokens()} {
		cells = append(cells, terminal.Major(count, ""))
	}
	return cells
}

// costText returns the provider's cost in major units. Coffer does not know its currency, so any unit with six decimals serves.
func costText(u *cofferv1.ModelUsage) string { return terminal.Major(u.GetCostMicros(), "USD/6") }
