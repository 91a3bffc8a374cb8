package budgetcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletStatement struct {
	Wallet        string    `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	From          time.Time `help:"Start of the period, RFC 3339 (default: the beginning)." placeholder:"TIME"`
	Cutoff        time.Time `help:"End of the period, RFC 3339 (default: now)." placeholder:"TIME"`
	ByJob         bool      `help:"Show one line per job with its net cost, and no holds, as for a customer."`
	TotalBy       string    `help:"Show what was spent in the period for each value of this attribute." placeholder:"ATTRIBUTE"`
	cli.PageFlags `embed:""`
}

// Help returns the extended help text.
func (walletStatement) Help() string {
	return `Shows the opening balance, each change with the running balance, and the closing balance at
the cutoff. A statement with a cutoff is final and never changes. Without --cutoff, it is a
current snapshot.

An idle wallet's renewal appears up to 15 minutes after its boundary, with the time of
booking.

Examples:
  coffer wallet statement acme
  coffer wallet statement acme --by-job
  coffer wallet statement acme --total-by model
  coffer wallet statement acme --from 2026-05-01T00:00:00Z --cutoff 2026-05-31T23:59:59.999Z`
}

// Run executes "coffer wallet statement".
func (w *walletStatement) Run(c *cli.Context) error {
	req := &cofferv1.StatementRequest{Wallet: w.Wallet, FromTime: cli.OptionalTime(w.From), CutoffTime: cli.OptionalTime(w.Cutoff), PageSize: w.Rows, PageToken: w.Page, ByJob: w.ByJob}
	if w.TotalBy != "" {
		return w.showTotals(c, req)
	}

	res, err := readStatement(c, req)
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		cur := res.GetCurrency()
		columns := []string{"time", "what", "job", "amount", "balance", "entry", "cause", "grants", "attributes"}
		hideFrom, hideTo := 0, 0
		if w.ByJob { // a row stands for several entries
			hideFrom, hideTo = slices.Index(columns, "entry"), slices.Index(columns, "grants")
		}
		t := c.Table(slices.Delete(columns, hideFrom, hideTo), "amount", "balance", "entry")
		row := func(cells ...any) { t.Row(slices.Delete(cells, hideFrom, hideTo)...) }
		row(terminal.Timestamp(res.GetFromTime()), "opening balance", "", "", terminal.Major(res.GetOpeningBalanceMinor(), cur), "", "", "", "")
		for _, r := range res.GetRows() {
			sign := ""
			if r.GetAmountMinor() > 0 {
				sign = "+"
			}
			row(terminal.Timestamp(r.GetTime()), terminal.Enum(r.GetType(), "ENTRY_TYPE_"), r.GetJobId(), sign+terminal.Major(r.GetAmountMinor(), cur),
				terminal.Major(r.GetBalanceMinor(), cur), r.GetEntrySeq(), r.GetCause(), sharesText(r.GetGrants(), cur), display.AttributesText(r.GetAttributes()))
		}
		if res.GetNextPageToken() == "" {
			closing := "closing balance"
			if res.GetSnapshot() {
				closing += " (snapshot)"
			}
			row(terminal.Timestamp(res.GetCutoffTime()), closing, "", "", terminal.Major(res.GetClosingBalanceMinor(), cur), "", "", "", "")
		}
		c.Printf("wallet %s, %s\n\n", res.GetWallet(), cur)
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}

// showTotals prints the totals of the whole period. Each page has its own timeout.
func (w *walletStatement) showTotals(c *cli.Context, req *cofferv1.StatementRequest) (err error) {
	req.TotalBy = w.TotalBy

	var res *cofferv1.StatementResponse
	totals := map[string]*cofferv1.StatementTotal{}
	for res == nil || req.GetPageToken() != "" {
		if res, err = readStatement(c, req); err != nil {
			return err
		}
		for _, total := range res.GetTotals() {
			earlier := totals[total.GetValue()]
			total.Count += earlier.GetCount()
			total.SpentMinor += earlier.GetSpentMinor()
			totals[total.GetValue()] = total
		}
		req.PageToken = res.GetNextPageToken()
	}

	byValue := func(a, b *cofferv1.StatementTotal) int { return cmp.Compare(a.GetValue(), b.GetValue()) }
	res.Totals = slices.SortedFunc(maps.Values(totals), byValue)
	return c.Show(res, func() {
		c.Printf("wallet %s, %s\n\n", res.GetWallet(), res.GetCurrency())
		t := c.Table([]string{w.TotalBy, "charges", "spent"}, "charges", "spent")
		for _, total := range res.GetTotals() {
			t.Row(cmp.Or(total.GetValue(), "(none)"), total.GetCount(), terminal.Major(total.GetSpentMinor(), res.GetCurrency()))
		}
		t.Print()
	})
}

func readStatement(c *cli.Context, req *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	return cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.StatementResponse, error) {
		return s.Statement(ctx, req)
	})
}
