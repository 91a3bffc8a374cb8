package importcmd

import (
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Statement is the command "coffer statement".
type Statement struct {
	cli.ServerFlags `embed:""`

	Import  statementImport  `cmd:"" help:"Reconcile a channel's statement with the recorded payments and settle unknown ones."`
	List    statementList    `cmd:"" help:"List a channel's statements, and the days that they cover."`
	Resolve statementResolve `cmd:"" help:"Resolve a statement's bookings that match no payment."`
	Layout  statementLayout  `cmd:"" help:"List the built-in file layouts, or print one as a template."`
}

type statementList struct {
	Channel       string `arg:"" help:"Name of the channel."`
	cli.PageFlags `embed:""`
}

func (statementList) Help() string { return "Example:\n  coffer statement list acme" }

func (p *statementList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListStatementsResponse, error) {
		return s.ListStatements(ctx, &cofferv1.ListStatementsRequest{Channel: p.Channel, PageSize: int32(p.Rows), PageToken: p.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetStatements()) == 0 {
			c.Printf("no statements\n")
			return
		}
		printStatements(c, res.GetStatements())
		c.PrintNextPage(res.GetNextPageToken())
	})
}

func printStatements(c *cli.Context, statements []*cofferv1.Statement) {
	t := c.Table([]string{"from", "to", "statement", "file", "bookings", "unmatched", "unmatched amount", "currency", "imported", "resolved"}, "bookings", "unmatched", "unmatched amount")
	for _, s := range statements {
		unmatched := ""
		if s.GetUnknown() > 0 {
			unmatched = terminal.Major(s.GetUnknownMinor(), s.GetCurrency())
		}
		t.Row(s.GetFromDate(), s.GetToDate(), s.GetStatementId(), s.GetName(), s.GetBookings(), cli.BlankIfZero(int(s.GetUnknown())), unmatched, s.GetCurrency(), terminal.Timestamp(s.GetTakeTime()),
			cli.TruncateLine(strings.TrimSpace(s.GetResolution())))
	}
	t.Print()
}

type statementResolve struct {
	Channel   string `arg:"" help:"Name of the channel."`
	Statement string `arg:"" help:"Statement ID (see: coffer statement list)."`
	Reason    string `help:"How the bookings were resolved; stored with the statement." required:"" placeholder:"TEXT"`
}

func (statementResolve) Help() string {
	return "Closes the statement's case. The statement then counts as covering its days.\n\nExample:\n  coffer statement resolve acme 0f3a --reason 'they belong to another shop'"
}

func (p *statementResolve) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ResolveStatementResponse, error) {
		res, err := s.ResolveStatement(ctx, &cofferv1.ResolveStatementRequest{Channel: p.Channel, StatementId: p.Statement, Reason: p.Reason})
		if err == nil {
			_, err = s.CloseStatement(ctx, res.GetStatement())
		}
		return res, err
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { printStatements(c, []*cofferv1.Statement{res.GetStatement()}) })
}

type statementLayout struct {
	Name string `arg:"" optional:"" help:"Name of a built-in layout."`
}

func (statementLayout) Help() string {
	return `A layout is a YAML file that names a report's columns and row types. --layout takes its path.
Each column is a heading, or a list of headings in order of preference. The types are listed
under paid, returned, reversed (returned money is credited again), review (not booked, and
unclear if it names a payment) and ignored (never a payment). A layout may also have these
keys:

  currency      The currency of a file without such a column.
  encoding      The character set, such as windows-1252.
  decimal       comma or point.
  date_order    dmy, mdy or ymd.
  optional      Columns that may be absent.
  statuses      The values of the status column, under booked, review and ignored.
  purchases     Row types that the provider also uses for what the shop itself buys.
  minor_units   If true, 1250 is 12.50 EUR or 1,250 JPY.
  hundredths    If true, amounts in every currency are divided by 100.
  skip_rows     The first cells of section footers.
  zip_skip      Names of archive members to skip.

The column payment_fallback gives the ID of a booking whose payment is empty. The column
modification is the provider's ID of a refund or chargeback. A payment in the
original_currency is compared with the original_amount, or in camt.053 with the instructed
amount.

Example:
  coffer statement layout stripe >mine.yaml`
}

func (p *statementLayout) Run(c *cli.Context) error {
	if p.Name == "" {
		names := ingest.LayoutNames()
		return c.Show(map[string]any{"layouts": names}, func() { c.Printf("%s\n", strings.Join(names, "\n")) })
	}
	text, err := ingest.LayoutText(p.Name)
	if err != nil {
		return cli.Usage(err)
	}
	return c.Show(map[string]string{"layout": p.Name, "yaml": string(text)}, func() { c.Printf("%s", text) })
}
