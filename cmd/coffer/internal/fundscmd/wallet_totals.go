package fundscmd

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// showTotals prints the totals of the whole period. If the archive cannot be read, it says where they begin.
func (w *walletStatement) showTotals(c *cli.Context, req *cofferv1.StatementRequest) error {
	complete := proto.CloneOf(req)
	complete.IncludeArchive = complete.GetIncludeArchive() || w.Page == "" // a token belongs to the request that issued it

	res, err := w.readTotals(c, complete)
	if client.ReasonOf(err) == ledger.Gone {
		if stored, storedErr := w.readTotals(c, req); storedErr == nil {
			res, err = stored, nil
		}
	}
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		c.Printf("wallet %s, %s\n\n", res.GetWallet(), res.GetCurrency())
		w.printTotals(c, res)

		if res.GetArchiveOmitted() {
			c.Printf("these totals begin at %s; earlier charges are archived, and could not be read\n", terminal.Timestamp(res.GetFromTime()))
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

	t := c.Table(columns[first:], columns[2:]...)
	for _, total := range res.GetTotals() {
		cells := []any{total.GetDate(), cmp.Or(total.GetValue(), "(none)"), total.GetCount(), terminal.Major(total.GetSpentMinor(), res.GetCurrency())}
		t.Row(append(cells, tokenCells(total.GetUsage())...)[first:len(columns)]...)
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
