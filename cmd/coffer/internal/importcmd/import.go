package importcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Import is the command "coffer import".
type Import struct {
	cli.ServerFlags `embed:""`

	File         string        `arg:"" help:"CSV or xlsx file, optionally gzip- or zip-compressed, or - for standard input."`
	Budget       string        `help:"Budget to reserve from." required:"" placeholder:"BUDGET"`
	Commit       bool          `help:"Commit every row once it is reserved."`
	Attempt      uint32        `help:"Attempt number of the benefits, 1 to 16." default:"1" range:"1 to 16"`
	TTL          time.Duration `help:"How long the holds last." default:"15m" name:"ttl" range:"1ms to 9600h"`
	Batch        int           `help:"Rows per call, 1 to 1000." default:"200" range:"1 to 1000"`
	Concurrency  int           `help:"Concurrent calls, 1 to 64." default:"4" range:"1 to 64"`
	Rejects      string        `help:"Write all rejected rows to this CSV file." placeholder:"FILE"`
	AllowRejects bool          `help:"Exit with code 0 even if rows were rejected."`
	DryRun       bool          `help:"Show the columns, the total and the invalid rows without writing anything. Funds and limits are not tried."`
	IgnoreColumn []string      `help:"Do not warn that this column of coupon codes is left out; repeatable." placeholder:"NAME" sep:"none"`

	Column      map[string]string `help:"Map a field to a column heading. Fields: order_id, benefit_key, amount_minor or amount, currency, attribute.NAME." placeholder:"order_id=NAME" mapsep:"none"`
	formatFlags `embed:""`
}

// Help returns the extended help text.
func (Import) Help() string {
	return `The header must name the columns order_id, benefit_key, amount_minor and currency, in any
order; other columns are ignored. Each row is one reservation, with its amount in
minor units (1250 for 12.50):

  order_id,benefit_key,amount_minor,currency
  o-1,coupon:SPRING,1250,BRL

Use a column named amount instead of amount_minor for major units (12.50). A column such as
attribute.customer supplies an attribute for limits. Use --column if the headings differ.

Rows count in today's limits and redeem no codes; for old orders, use coffer usage import.
--commit spends each reservation. A row that names a benefit of an order is rejected.

The import is safe to stop and rerun: rows that were already imported are replayed and
change nothing. A rejected row does not stop the others. If a key appears twice in the file,
the second row is a replay and is left out of the total, or a conflict if its values differ.

--rejects writes the rejected rows with their original columns plus line, code and reason.
You can correct that file and import it directly. A row that was rejected for insufficient
funds, by a limit or by the budget's state stays rejected in this attempt; remove the cause,
then import the rejects with --attempt 2.

The summary counts rejected rows by reason and shows the first row of each (always in JSON,
otherwise only if a reason has several rows).

The exit code is 1 if any row was rejected, or 0 with --allow-rejects.

Examples:
  coffer import vouchers.csv --budget SPRING --commit
  coffer import vouchers.csv --budget SPRING --rejects rejected.csv --allow-rejects
  coffer import export.csv --budget SPRING --currency BRL --column amount=Discount --column attribute.customer=Email
  coffer import rejected.csv --budget SPRING --attempt 2`
}

// Check requires --rejects to be a file other than the input.
func (m *Import) Check(map[string]bool) error {
	if m.Rejects == "-" {
		return errors.New("--rejects is - (allowed: a file name)")
	}
	if sameFile(m.File, m.Rejects) {
		return errors.New("--rejects is the file to import, which it would overwrite; specify another file")
	}
	return nil
}

// Run executes "coffer import".
func (m *Import) Run(c *cli.Context) error {
	in, size, err := openInput(m.File)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	bar := c.ByteBar(size, "import")
	defer bar.Finish() //nolint:errcheck // clears the bar before an early error is printed
	layout := ingest.FileLayout{Columns: m.Column}
	m.override(&layout.Dialect, &layout.Currency, &layout.DecimalComma)
	src, err := layout.Open(io.TeeReader(in, bar))
	if err != nil {
		return fmt.Errorf("import %s: %w", m.File, err)
	}
	m.noteColumns(c, src.Mapping())
	rejects, err := ingest.NewRejects(m.Rejects, src.Head)
	if err != nil {
		return err
	}
	if err := rejects.Restrict(); err != nil {
		c.Notef("warning: other users may have access to the rejected rows: %v\n", err)
	}
	s, err := c.Dial()
	if err != nil {
		return errors.Join(err, rejects.Close())
	}
	defer s.Close()
	imp := ingest.New(ingest.Options{
		Budget: m.Budget, Attempt: m.Attempt, TTL: m.TTL, Commit: m.Commit, Batch: m.Batch, Concurrency: m.Concurrency,
		ExecuteBulk: func(ctx context.Context, req *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error) {
			ctx, cancel := context.WithTimeout(ctx, c.Timeout)
			defer cancel()
			res, err := s.ExecuteBulk(ctx, req)
			return res, s.ExplainError(err)
		},
	}, rejects)
	budget, err := cli.Call(c, s, s.GetBudget, m.Budget) // a wrong name would reject every row
	if err == nil && m.DryRun {
		err = imp.Check(c.Ctx, src, budget.GetBudget().GetCurrency())
	} else if err == nil {
		err = imp.Run(c.Ctx, src)
	}
	if err != nil && size >= 0 {
		imp.SkipRest(src)
	}
	_ = bar.Finish()
	if cerr := rejects.Close(); err == nil {
		err = cerr
	}
	if err != nil && !imp.Sent() {
		return fmt.Errorf("import %s: %w; nothing was sent", m.File, err)
	}
	if err == nil {
		c.NoteWarnings(src.Warnings())
	}
	sum := imp.Summary(err != nil)
	if m.DryRun {
		sum.DryRun, sum.Columns = true, src.Mapping()
	}
	return m.report(c, sum, err)
}

// noteColumns names the ignored columns, and warns of one of coupon codes, which stay unused.
func (m *Import) noteColumns(c *cli.Context, columns table.Mapping) {
	c.NoteColumns(columns, m.DryRun)

	for _, name := range without(columns.Ignored(), m.IgnoreColumn) {
		if table.NamesCodes(name) {
			c.Notef("warning: column %q is left out, so its codes can be redeemed again; count their uses with coffer usage import\n", name)
		}
	}
}

// openInput opens the input and returns its size, or -1 if the size is unknown.
func openInput(path string) (io.ReadCloser, int64, error) {
	if path == "-" {
		return io.NopCloser(os.Stdin), -1, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, fmt.Errorf("import: %w", err)
	}
	st, err := f.Stat()
	if err != nil || st.IsDir() {
		_ = f.Close()
		if err == nil {
			err = errors.New("is a directory; specify a CSV file")
		}
		return nil, 0, fmt.Errorf("import %s: %w", path, err)
	}
	if !st.Mode().IsRegular() {
		return f, -1, nil
	}
	return f, st.Size(), nil
}

// report prints the summary. cause is the error that stopped the import early, or nil.
func (m *Import) report(c *cli.Context, sum ingest.Summary, cause error) error {
	if cause != nil {
		cause = fmt.Errorf("import stopped early: %w; rerun the same command to continue; imported rows are replayed", cause)
	}
	if c.JSON {
		if cause != nil {
			sum.Error = cli.JSONError(cause)
			c.PrintError(cause)
			cause = cli.ErrFailed // already included in the JSON output
		}
		if err := c.PrintJSON(sum); err != nil {
			return err
		}
	} else {
		m.print(c, &sum)
	}
	switch {
	case cause != nil:
		return cause
	case sum.Rejected > 0 && !m.AllowRejects:
		return cli.ErrFailed
	}
	return nil
}

// print prints the summary as tables.
func (m *Import) print(c *cli.Context, sum *ingest.Summary) {
	if len(sum.Rejects) > 0 {
		t := c.Table([]string{"line", "field", "code", "reason"}, "line")
		for _, r := range sum.Rejects {
			t.Row(r.Line, r.Field, r.Code, r.Reason)
		}
		t.Print()
		if sum.Truncated {
			where := "write all of them to a file with --rejects FILE"
			if m.Rejects != "" {
				where = "all of them are in " + m.Rejects
			}
			c.Printf("… and %d more; %s\n", sum.Rejected-len(sum.Rejects), where)
		}
		c.Printf("\n")
	}
	t := c.Table([]string{"rows", "reserved", "committed", "replayed", "skipped", "rejected", "no response", "unsent", "total", "time"},
		"rows", "reserved", "committed", "replayed", "skipped", "rejected", "no response", "unsent", "total", "time")
	t.Row(sum.Rows, sum.Reserved, sum.Committed, sum.Replayed, sum.Skipped, sum.Rejected, cli.BlankIfZero(sum.Unanswered), cli.BlankIfZero(sum.Unsent),
		formatTotals(sum.Totals), terminal.Rounded(time.Duration(sum.Seconds*float64(time.Second))))
	t.Print()
	printReasons(c, sum)
	printCounts(c, "not data", sum.NotData)
	for _, r := range sum.Reasons {
		if _, name, ok := strings.Cut(r.Field, "attributes."); ok {
			c.Printf("\nthe attribute %s comes from a column attribute.%[1]s, or from --column attribute.%[1]s=NAME\n", name)
		}
	}
	if sum.Doubles > 0 {
		c.Printf("\n%s duplicated in the file; the total counts each benefit once\n", rowsWithVerb(sum.Doubles, "is", "are"))
	}
	if sum.DryRun {
		c.Printf("\ndry run: nothing was done\n")
		return
	}
	if n := sum.RejectedFor(ledger.IdempotencyConflict); n > 0 {
		c.Hintf("\n%s already sent with different values, such as another budget, and not paid again; to inspect an order:\n  coffer order explain ORDER\n", rowsWithVerb(n, "was", "were"))
	}
	m.printRetryHint(c, sum)
}

// printReasons prints the number of rejected rows per reason, with the first row of each. It prints nothing if every
// reason has only one row.
func printReasons(c *cli.Context, s *ingest.Summary) {
	if len(s.Reasons) == s.Rejected {
		return
	}
	c.Printf("\nrejected, by reason:\n")
	t := c.Table([]string{"rows", "code", "first row"}, "rows")
	for _, r := range s.Reasons {
		t.Row(r.Rows, r.Code, fmt.Sprintf("line %d: %s", r.Example.Line, r.Example.Reason))
	}
	t.Print()
}

// rowsWithVerb formats a row count followed by the singular or plural verb, as in "2 rows are".
func rowsWithVerb(rows int, singular, plural string) string {
	if rows == 1 {
		return "1 row " + singular
	}
	return terminal.Count(int64(rows), "row") + " " + plural
}

// printRetryHint prints the command that retries the rows whose rejection is final for this attempt.
func (m *Import) printRetryHint(c *cli.Context, sum *ingest.Summary) {
	rows := 0
	for _, r := range sum.Reasons {
		if ledger.Code(r.Code).Info().Recorded {
			rows += r.Rows
		}
	}
	if rows == 0 || m.Attempt >= ledger.MaxAttempts {
		return
	}
	file, cause, advice := m.Rejects, "for insufficient funds", "fund the budget"
	if rows > sum.RejectedFor(ledger.InsufficientBudget) {
		cause, advice = "by the budget or its limits", "remove the cause"
	}
	if file == "" {
		file, advice = "FILE", "write the rejects with --rejects FILE, "+advice
	}
	flags := append([]string{"--budget", m.Budget}, m.reimportFlags()...)
	if m.Commit {
		flags = append(flags, "--commit")
	}
	for _, name := range m.IgnoreColumn {
		flags = append(flags, "--ignore-column", name)
	}
	for _, key := range slices.Sorted(maps.Keys(m.Column)) {
		flags = append(flags, "--column", key+"="+m.Column[key])
	}
	c.Hintf("\n%s rejected %s, which is final for attempt %d; %s, and then:\n  coffer import %s %s --attempt %d\n",
		terminal.Count(int64(rows), "row"), cause, m.Attempt, advice, file, commandline.Quote(flags...), m.Attempt+1)
}

// sameFile reports whether a and b name the same existing file.
func sameFile(a, b string) bool {
	x, err := os.Stat(a)
	if err != nil {
		return false
	}
	y, err := os.Stat(b)
	return err == nil && os.SameFile(x, y)
}

// formatTotals formats per-currency sums, joined by " + ".
func formatTotals(m map[string]int64) string {
	var out []string
	for cur, v := range m {
		out = append(out, terminal.Money(v, cur))
	}
	sort.Strings(out)
	if len(out) == 0 {
		return "0"
	}
	return strings.Join(out, " + ")
}
