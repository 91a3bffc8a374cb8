package fundscmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletStatement struct {
	Wallet        string            `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	From          time.Time         `help:"Start of the period, RFC 3339 (default: the beginning)." placeholder:"TIME"`
	Cutoff        time.Time         `help:"End of the period, RFC 3339 (default: now)." placeholder:"TIME"`
	Newest        bool              `help:"List the newest entries or days first instead of the oldest."`
	ByJob         bool              `help:"Show one line per charge with its net cost, and no holds, as for a customer."`
	ByDay         bool              `help:"Show one line per active day with what was spent, refunded and funded, and what expired."`
	TimeZone      string            `help:"Time zone of the days (default: UTC)." placeholder:"Asia/Seoul"`
	TotalBy       string            `help:"Show what was spent in the period for each value of this attribute." placeholder:"ATTRIBUTE"`
	Where         map[string]string `help:"Total only the charges that have this value of one attribute. It reads every charge." placeholder:"NAME=VALUE" mapsep:"none"`
	Archive       bool              `help:"Cover archived entries too, which is the default. --newest and --by-day always cover them." default:"true" negatable:""`
	cli.PageFlags `embed:""`
}

func (walletStatement) Help() string {
	return `Shows the opening balance, each change with the running balance, and the closing balance at
the cutoff. A statement with a cutoff is final and never changes. Without --cutoff, it is a
current snapshot.

An idle wallet's renewal appears up to 15 minutes after its boundary, with the time of
booking.

--total-by reads running totals. It reads every charge instead with --where, and for an
attribute whose values are nearly all different, such as a request ID. A restore and "coffer
store reindex" discard the totals, and statements are slower until Coffer has rebuilt them
in the background.

Examples:
  coffer wallet statement acme
  coffer wallet statement acme --by-job --newest
  coffer wallet statement acme --by-day --time-zone Asia/Seoul
  coffer wallet statement acme --total-by model
  coffer wallet statement acme --total-by member --by-day
  coffer wallet statement acme --total-by model --where member=ann
  coffer wallet statement acme --from 2026-05-01T00:00:00Z --cutoff 2026-05-31T23:59:59.999Z`
}

// Check rejects a time zone or a filter that would have no effect.
func (w *walletStatement) Check(map[string]bool) error {
	switch {
	case w.TimeZone != "" && !w.ByDay:
		return errors.New("--time-zone requires --by-day")
	case len(w.Where) > 0 && w.TotalBy == "":
		return errors.New("--where requires --total-by")
	case len(w.Where) > 1:
		return errors.New("--where takes one attribute")
	}
	return nil
}

func (w *walletStatement) Run(c *cli.Context) error {
	req := &cofferv1.StatementRequest{
		Wallet: w.Wallet, FromTime: cli.OptionalTime(w.From), CutoffTime: cli.OptionalTime(w.Cutoff), PageSize: w.Rows, PageToken: w.Page,
		NewestFirst: w.Newest, ByJob: w.ByJob, ByDay: w.ByDay, TimeZone: w.TimeZone, TotalBy: w.TotalBy, IncludeArchive: &w.Archive,
		Where: w.Where,
	}
	if w.TotalBy != "" {
		return w.showTotals(c, req)
	}

	req.IncludeExpired = w.ByDay
	res, err := readStatement(c, req)
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		c.Printf("wallet %s, %s\n\n", res.GetWallet(), res.GetCurrency())
		if w.ByDay {
			printDays(c, res)
		} else {
			w.printRows(c, res)
		}

		if res.GetArchiveOmitted() {
			c.Printf("earlier entries are archived, and left out by --no-archive\n")
		}
		c.PrintNextPage(res.GetNextPageToken())
	})
}

func (w *walletStatement) printRows(c *cli.Context, res *cofferv1.StatementResponse) {
	cur := res.GetCurrency()
	columns := []string{"time", "what", "job", "amount", "balance", "entry", "cause", "grants", "attributes"}
	if slices.ContainsFunc(res.GetRows(), func(r *cofferv1.StatementRow) bool { return r.GetUsage() != nil }) {
		columns = append(columns, "usage")
	}

	hideFrom, hideTo := 0, 0
	if w.ByJob { // a row stands for several entries
		hideFrom, hideTo = slices.Index(columns, "entry"), slices.Index(columns, "cause")
	}
	width := len(columns)
	t := c.Table(slices.Delete(columns, hideFrom, hideTo), "amount", "balance", "entry")
	row := func(cells ...any) { t.Row(slices.Delete(cells[:width], hideFrom, hideTo)...) }

	closing := "closing balance"
	if res.GetSnapshot() {
		closing += " (snapshot)"
	}
	top := []any{terminal.Timestamp(res.GetFromTime()), "opening balance", "", "", terminal.Major(res.GetOpeningBalanceMinor(), cur), "", "", "", "", ""}
	bottom := []any{terminal.Timestamp(res.GetCutoffTime()), closing, "", "", terminal.Major(res.GetClosingBalanceMinor(), cur), "", "", "", "", ""}
	if w.Newest {
		top, bottom = bottom, top
	}

	row(top...)
	for _, r := range res.GetRows() {
		cause := r.GetCause()
		if w.ByJob && r.GetJobId() != "" { // that of only one of its entries
			cause = ""
		}

		row(terminal.Timestamp(r.GetTime()), rowName(r), r.GetJobId(), signed(r.GetAmountMinor(), cur), terminal.Major(r.GetBalanceMinor(), cur),
			r.GetEntrySeq(), cause, sharesText(r.GetGrants(), cur), display.AttributesText(r.GetAttributes()), usageText(r.GetUsage()))
	}
	if res.GetNextPageToken() == "" {
		row(bottom...)
	}
	t.Print()
}

// usageText returns a model and its tokens, such as "small; input 1,200; output 31".
func usageText(u *cofferv1.ModelUsage) string {
	var parts []string
	if u.GetModel() != "" {
		parts = append(parts, u.GetModel())
	}

	for i, count := range tokenCells(u) {
		if count != "0" {
			parts = append(parts, fmt.Sprint(tokenColumns[i], " ", count))
		}
	}
	if u.GetCostMicros() != 0 {
		parts = append(parts, "cost "+costText(u))
	}
	return strings.Join(parts, "; ")
}

// rowName returns the type of a row's entry, or its kind where the type would mislead.
func rowName(r *cofferv1.StatementRow) string {
	kind := terminal.Enum(r.GetKind(), "STATEMENT_ROW_KIND_")
	switch r.GetKind() {
	case cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID, cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID_UNDONE,
		cofferv1.StatementRowKind_STATEMENT_ROW_KIND_OVERAGE:
		return kind
	case cofferv1.StatementRowKind_STATEMENT_ROW_KIND_TRANSFER, cofferv1.StatementRowKind_STATEMENT_ROW_KIND_MERGE:
		if r.GetAmountMinor() > 0 {
			return kind + " from " + r.GetOtherWallet()
		}
		return kind + " to " + r.GetOtherWallet()
	default:
		return terminal.Enum(r.GetType(), "ENTRY_TYPE_")
	}
}

func signed(amount int64, currency string) string {
	if amount > 0 {
		return "+" + terminal.Major(amount, currency)
	}
	return terminal.Major(amount, currency)
}

func printDays(c *cli.Context, res *cofferv1.StatementResponse) {
	cur := res.GetCurrency()
	t := c.Table([]string{"day", "spent", "refunded", "funded", "expired", "balance"}, "spent", "refunded", "funded", "expired", "balance")
	for _, d := range res.GetDays() {
		idle := d.GetSpentMinor() == 0 && d.GetRefundedMinor() == 0 && d.GetFundedMinor() == 0 && d.GetExpiredMinor() == 0
		if idle {
			continue
		}

		t.Row(d.GetDate(), terminal.Major(d.GetSpentMinor(), cur), terminal.Major(d.GetRefundedMinor(), cur),
			signed(d.GetFundedMinor(), cur), terminal.Major(d.GetExpiredMinor(), cur), terminal.Major(d.GetBalanceMinor(), cur))
	}
	t.Print()
}

func readStatement(c *cli.Context, req *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	return cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.StatementResponse, error) {
		return s.Statement(ctx, req)
	})
}
