package importcmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

type statementImport struct {
	File         string            `arg:"" help:"ISO 20022 camt.053 or CSV file, optionally gzip- or zip-compressed, or - for standard input."`
	Channel      string            `help:"Channel that issued the statement." required:"" placeholder:"NAME"`
	Layout       string            `help:"Columns and row types of a CSV file: adyen, alipay, paypal, paypal-settlement, stripe, wechat, or the path of a layout file (default: none, which recognizes these by their header)." default:"none" placeholder:"LAYOUT"`
	Column       map[string]string `help:"Map a field to a column heading. Fields: payment, order, refund, reference, amount (or credit and debit), currency, date, type, status, side, original_amount, original_currency." placeholder:"payment=NAME" mapsep:"none"`
	Paid         []string          `help:"Values of the type column for incoming payments." placeholder:"TYPE"`
	Returned     []string          `help:"Values of the type column for refunds and other returns." placeholder:"TYPE"`
	Ignore       []string          `help:"Values of the type column for rows that are counted and not booked, such as fees." placeholder:"TYPE"`
	Booked       []string          `help:"Values of the status column for rows whose money has moved; - stands for an empty cell." placeholder:"STATUS"`
	IgnoreColumn []string          `help:"This column says nothing about the rows' money, whatever it looks like; repeatable." placeholder:"NAME" sep:"none"`
	DateOrder    string            `help:"Field order in dates such as 03/04/2026: dmy, mdy or ymd (default: detected from the file)." placeholder:"ORDER"`
	MinorUnits   bool              `help:"Amounts are in minor units: 1250 for 12.50."`
	formatFlags  `embed:""`
	From         time.Time `help:"First day that the statement covers (default: from its header or its first booking)." type:"day" placeholder:"2026-03-01"`
	To           time.Time `help:"Last day that the statement covers." type:"day" placeholder:"2026-03-31"`
	DryRun       bool      `help:"Show the result without writing anything."`
}

func (statementImport) Help() string {
	return `The whole file is validated first. Nothing is booked if it is truncated or contains an
ambiguous amount. Each row is booked or counted according to its type, and an unknown type
or status stops the import, also in a column that no flag maps. A statement covers at most
400 days. Importing the same or an overlapping file again has no further effect.
A row counts as settled if its order did not know of it and yet needs no case.

A booking settles a payment whose outcome was unknown. A booking that contradicts its
payment opens a case (coffer case list). So does a succeeded payment that is missing after
statements cover its whole booking window. Bookings that match no payment open one case for
the statement; until it is resolved, the statement is not used to detect missing payments.

If an import stops, run it again. The exit code is 1 if there are discrepancies.

Two equal rows are two bookings. A debit is a refund, shown as a chargeback until you report
it, unless it only undoes another booking, such as a duplicate charge. A charge booked with
its full reversal leaves the payment REVOKED and commits no benefits.

A booking dated long before its payment opens an AMOUNT_DIFFERS case, because the ID was
probably reused. The threshold is a year or, for a channel with statements, its booking
window but at least 7 days. More than 48 bookings for one payment open that case too.

A row that --ignore skips is unclear if it has text in its payment column. The statement
then cannot show that a payment is missing. To skip fees entirely, list them under "ignored"
in a layout. An order records up to 96 rows. Stripe's source_id becomes the booking's
reference. The shop's own purchases at PayPal are counted and not booked.

In camt.053, the payment ID is EndToEndId or the structured creditor reference. Bank charges
and pending entries are only counted. An empty statement covers its days, but one page of
several does not, so join the pages in order into one file. The entries must lead from the
opening to the closing balance.

Rows of different files count once if they have the same payment, reference and amount, and
their dates are at most three days apart. Rows without a reference need the same date.

Examples:
  coffer statement import march.xml --channel bank --dry-run
  coffer statement import settled.csv --channel acme --layout adyen
  coffer statement import umsatz.csv --channel bank --encoding windows-1252 --column payment=Zweck \
    --column amount=Betrag --column currency=Waehrung --column date=Datum`
}

// statementSummary is the result of a statement import.
type statementSummary struct {
	Channel   string `json:"channel"`
	Statement string `json:"statement_id"`
	Bookings  int    `json:"bookings"`
	// Each booking is counted in exactly one of the next six fields: it agrees with its payment, settles its
	// payment, was already imported, contradicts its payment, matches no payment, or was rejected.
	Agree           int `json:"agree"`
	Settled         int `json:"settled"`
	AlreadyImported int `json:"taken_before"`
	Contradicting   int `json:"differ"`
	Unknown         int `json:"unknown_payment"`
	Refused         int `json:"refused"`

	// Unclear counts the entries of the file that may belong to a payment but cannot be booked.
	Unclear int `json:"unclear_entries"`
	// Missing counts the succeeded payments that appear in no statement.
	Missing int `json:"missing_in_statements"`
	// Received and Returned are the total amounts paid in and paid back, by currency.
	Received map[string]int64 `json:"came_minor"`
	Returned map[string]int64 `json:"went_back_minor"`
	// GapStart is the first day of the coverage gap before this statement, or empty if there is no gap.
	GapStart string `json:"uncovered_since,omitempty"`

	// Skipped counts the rows that are not bookings, by type.
	Skipped map[string]int `json:"not_booked,omitempty"`
	// Partial is set if pages of the statement are missing.
	Partial bool `json:"partial,omitempty"`
	// Layout is the name of the layout detected from the header.
	Layout string `json:"recognized_layout,omitempty"`

	Problems []ingest.Reject `json:"problems,omitempty"` // at most ingest.MaxShown
	DryRun   bool            `json:"dry_run,omitempty"`

	mu      sync.Mutex
	unknown map[string]int64 // total amount of the bookings that match no payment, by currency
}

// layout returns the named layout with the flags applied.
func (p *statementImport) layout(name string) (l ingest.Layout, err error) {
	if name != "none" {
		if l, err = ingest.LoadLayout(name); err != nil {
			return l, cli.Usagef("--layout: %w", err)
		}
	}
	explicit := slices.Concat(p.Paid, p.Returned, p.Ignore)
	// The row types from --ignore go into l.Review, so a row of such a type is still reported if it names a payment.
	// Only a layout file can list a type in l.Ignored, whose rows are never reported.
	l.Review, l.Reversed = append(without(l.Review, explicit), p.Ignore...), without(l.Reversed, explicit)
	l.Paid, l.Returned = append(without(l.Paid, explicit), p.Paid...), append(without(l.Returned, explicit), p.Returned...)
	l.Columns, l.DateOrder = withColumns(l.Columns, p.Column), cmp.Or(p.DateOrder, l.DateOrder)
	l.MinorUnits = l.MinorUnits || p.MinorUnits
	l.Booked, l.IgnoredColumns = p.Booked, p.IgnoreColumn
	p.override(&l.Dialect, &l.Currency, &l.DecimalComma)
	if len(explicit) > 0 && len(l.Columns) > 0 && l.Columns["type"] == "" {
		return l, cli.Usagef("--paid, --returned and --ignore refer to values of the type column; specify it with --column type=NAME")
	}
	return l, nil
}

func (p *statementImport) Run(c *cli.Context) error {
	heap.SaveMemory()
	notBooked := func(err error) error { return fmt.Errorf("statement %s: %w; nothing was booked", p.File, err) }

	layout, err := p.layout(p.Layout)
	if err != nil {
		return err
	}

	path, remove, err := table.Format{Sheet: p.Sheet}.Spool(p.File)
	if err != nil {
		return notBooked(err)
	}
	defer remove()

	file := &ingest.Statement{Path: path, Layout: layout, From: p.From, To: p.To}
	recognized := ""
	if p.Layout == "none" && !file.Layout.Complete() {
		recognized = file.Recognize()
		if file.Layout, err = p.layout(cmp.Or(recognized, p.Layout)); err != nil {
			return err
		}
	} else if p.Layout == "none" {
		file.AdoptUnits()
	}
	bar, perPayment := c.ByteBar(-1, "check"), map[uint64]uint32{}
	fileSum, err := file.Check(bar, perPayment)
	if _ = bar.Finish(); err != nil {
		noteRowErrors(c, err)
		return notBooked(err)
	}
	if err := p.checkRecord(fileSum); err != nil {
		return notBooked(err)
	}
	c.NoteColumns(fileSum.Columns, p.DryRun)

	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()

	if err := p.checkDoubt(c, s, file, fileSum.Doubt, perPayment); err != nil {
		return notBooked(err)
	}
	c.NoteWarnings(fileSum.Warnings)

	sum := &statementSummary{
		Channel: p.Channel, Statement: fileSum.ID, Bookings: fileSum.Bookings, Unclear: fileSum.Unclear, Received: fileSum.Came, Returned: fileSum.WentBack, DryRun: p.DryRun,
		Problems: fileSum.Problems, Skipped: fileSum.Skipped, Partial: fileSum.Partial, Layout: recognized, unknown: map[string]int64{},
	}
	if err := p.send(c, s, file.Each, sum, perPayment); err != nil {
		return fmt.Errorf("the import stopped early: %w; run it again to continue; imported bookings are not applied twice", err)
	}
	if !p.DryRun && sum.complete() && !sum.Partial {
		if err := p.closeStatement(c, s, fileSum, sum); err != nil {
			return err
		}
	}
	return p.report(c, sum)
}

// name returns the name under which the statement is listed.
func (p *statementImport) name() string {
	return ledger.Truncate(filepath.Base(p.File), ledger.MaxIDBytes)
}

// checkRecord rejects a statement that closeStatement could not record after its bookings.
func (p *statementImport) checkRecord(fileSum *ingest.StatementSum) error {
	const tenant = "default" // any valid name will do
	record := payment.Statement{Tenant: tenant, Channel: p.Channel, ID: fileSum.ID, Name: p.name()}

	hasPeriod := !fileSum.From.IsZero() && !fileSum.To.IsZero()
	if hasPeriod {
		record.From, record.To = payment.Day(fileSum.From), payment.Day(fileSum.To)
	}

	switch rej := record.Validate(); {
	case rej == nil:
		return nil
	case rej.Field == "to_date":
		return fmt.Errorf("it runs from %s to %s (allowed: an end up to %d days after the start); split the file, or correct its dates, --from or --to",
			record.From.Format(time.DateOnly), record.To.Format(time.DateOnly), payment.MaxDays)
	default:
		return errors.New(rej.Reason())
	}
}

// complete reports whether every entry of the statement was booked. If not, the import cannot show that a payment is
// missing, because the payment may be among the unbooked entries.
func (s *statementSummary) complete() bool { return s.Unclear+s.Refused == 0 }

// whyUnknown explains a booking that has found no payment.
func whyUnknown(d *cofferv1.ErrorDetail) string {
	if d.GetLimit() == "" || d.GetReason() != string(ledger.PaymentNotFound) {
		return "it matches no known payment"
	}
	return "its payment " + d.GetMessage()
}

// whyContrary explains a booking that opens a case. Only a registered payment has a state.
func whyContrary(r *cofferv1.BookingResult) string {
	if r.GetState() == cofferv1.PaymentState_PAYMENT_STATE_UNSPECIFIED {
		return "no call has told the order of this amount"
	}
	return "the payment is " + display.PaymentState(r.GetState()) + ", which contradicts this booking"
}

// count adds the results of a batch of bookings to s.
func (s *statementSummary) count(bookings []ingest.Booking, results []*cofferv1.BookingResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, r := range results {
		problem := ingest.Reject{Line: bookings[i].Line, Code: "DIFFERS", Order: bookings[i].GetPaymentId()}
		switch d := r.GetError(); {
		case d.GetReason() == string(ledger.PaymentNotFound), d != nil && bookings[i].GetPaymentId() == "":
			s.Unknown++
			s.unknown[bookings[i].GetCurrency()] += bookings[i].GetAmountMinor()
			problem.Code, problem.Reason = string(ledger.PaymentNotFound), whyUnknown(d)
		case d != nil:
			s.Refused++
			problem.Code, problem.Reason = d.GetReason(), terminal.Rejection(d, d.GetField())
		case r.GetReplayed():
			s.AlreadyImported++
			continue
		case r.GetStanding() == cofferv1.PaymentStanding_PAYMENT_STANDING_CONTRARY:
			s.Contradicting++
			problem.Reason = whyContrary(r) + "; the import opens a case"
		case r.GetStanding() == cofferv1.PaymentStanding_PAYMENT_STANDING_APPLIED:
			s.Settled++
			continue
		default:
			s.Agree++
			continue
		}
		s.Problems = append(s.Problems, problem)
		if len(s.Problems) > 2*ingest.MaxShown {
			s.trimProblems()
		}
	}
}

func (s *statementSummary) trimProblems() {
	slices.SortStableFunc(s.Problems, func(a, b ingest.Reject) int { return a.Line - b.Line })
	s.Problems = s.Problems[:min(len(s.Problems), ingest.MaxShown)]
}

// closeStatement records the days that the statement covers, and adds the missing payments and any coverage gap to
// sum.
func (p *statementImport) closeStatement(c *cli.Context, s *cli.Server, fileSum *ingest.StatementSum, sum *statementSummary) error {
	st := &cofferv1.Statement{
		Channel: p.Channel, StatementId: fileSum.ID, Name: p.name(), FromDate: fileSum.From.Format(time.DateOnly), ToDate: fileSum.To.Format(time.DateOnly),
		Bookings: uint32(sum.Bookings), Unknown: uint32(sum.Unknown),
	}
	for currency, minor := range sum.unknown {
		if len(sum.unknown) == 1 { // amounts in different currencies cannot be summed
			st.Currency, st.UnknownMinor = currency, minor
		}
	}
	ctx, cancel := c.CallContext()
	defer cancel()
	var err error
	if sum.Missing, err = s.CloseStatement(ctx, st); err != nil {
		return s.ExplainError(err)
	}
	list, err := s.ListStatements(ctx, &cofferv1.ListStatementsRequest{Channel: p.Channel})
	sum.GapStart = gapStart(list.GetStatements(), st.GetFromDate())
	return s.ExplainError(err)
}

// gapStart returns the first day of the coverage gap that precedes a statement starting on firstDay. It returns "" if
// the earlier statements leave no gap, or if there are none.
func gapStart(statements []*cofferv1.Statement, firstDay string) string {
	lastCovered := ""
	for _, st := range statements {
		if st.GetFromDate() < firstDay {
			lastCovered = max(lastCovered, st.GetToDate())
		}
	}
	lastDay, err := time.Parse(time.DateOnly, lastCovered)
	if firstUncovered := lastDay.AddDate(0, 0, 1).Format(time.DateOnly); err == nil && firstUncovered < firstDay {
		return firstUncovered
	}
	return ""
}

// report prints the summary and returns ErrFailed if there are discrepancies.
func (p *statementImport) report(c *cli.Context, sum *statementSummary) error {
	sum.trimProblems()
	if c.JSON {
		if err := c.PrintJSON(sum); err != nil {
			return err
		}
	} else {
		if len(sum.Problems) > 0 {
			t := c.Table([]string{"line", "payment", "code", "reason"}, "line")
			for _, r := range sum.Problems {
				t.Row(r.Line, r.Order, r.Code, r.Reason)
			}
			t.Print()
			c.Printf("\n")
		}
		names := []string{"bookings", "agree", "settled", "already booked", "differ", "no payment", "refused", "unclear entries", "missing payments", "paid in", "paid back"}
		t := c.Table(names, names...)
		t.Row(sum.Bookings, cli.BlankIfZero(sum.Agree), cli.BlankIfZero(sum.Settled), cli.BlankIfZero(sum.AlreadyImported), cli.BlankIfZero(sum.Contradicting), cli.BlankIfZero(sum.Unknown), cli.BlankIfZero(sum.Refused), cli.BlankIfZero(sum.Unclear), cli.BlankIfZero(sum.Missing),
			formatTotals(sum.Received), formatTotals(sum.Returned))
		t.Print()
		printCounts(c, "not booked", sum.Skipped)
		if sum.Layout != "" {
			c.Printf("\nread with the layout %s\n", sum.Layout)
		}
		switch {
		case p.DryRun:
			c.Printf("\ndry run: nothing was done\n")
		case sum.Partial:
			c.Printf("\npages of the statement are missing, so it does not cover its days; combine all pages in order into one file and import it\n")
		case !sum.complete():
			c.Printf("\nsome entries could not be booked, so the statement does not count as covering its days\n")
		case sum.GapStart != "":
			c.Printf("\nno statement covers the days from %s until this statement; if nothing was booked on them, import it again with --from %s\n", sum.GapStart, sum.GapStart)
		}
	}
	if sum.Contradicting+sum.Unknown+sum.Refused+sum.Unclear+sum.Missing > 0 {
		return cli.ErrFailed
	}
	return nil
}
