package cli

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// ListFlags holds the flags of every command that reads a file with package importer.
type ListFlags struct {
	Column       map[string]string `help:"Map a field to a column heading; repeatable." placeholder:"FIELD=NAME" mapsep:"none"`
	IgnoreColumn []string          `help:"Leave out this column; repeatable." placeholder:"NAME" sep:"none"`
	NoHeader     bool              `help:"The file has no header. Its columns are named 1, 2 and so on."`
	Encoding     string            `help:"Character set of a file that is neither UTF-8 nor UTF-16, such as windows-1252, gbk or shift_jis." placeholder:"NAME"`
	Sheet        string            `help:"Sheet of a workbook (default: the only visible one with data)." placeholder:"NAME"`
	KeepIDs      bool              `help:"Take IDs as they are written, even 1.23457E+17 or NULL, and rows that only may be totals." name:"keep-ids"`
	LowerEmails  bool              `help:"Convert customers' e-mail addresses to lower case."`
	DryRun       bool              `help:"Show the columns, the totals and all problems without writing anything."`
}

// RecordFlags holds the flags for files from another system.
type RecordFlags struct {
	Layout    string `help:"Headings of an export: coffer, magento, shopify, voucherify, woocommerce, default, or the path of a layout file (default: recognized by the header)." placeholder:"LAYOUT"`
	TimeZone  string `help:"Time zone of dates and times that have none." default:"UTC"`
	DateOrder string `help:"Field order in dates such as 03/04/2026: dmy, mdy or ymd (default: detected from the file)." placeholder:"ORDER"`
	Update    bool   `help:"Compare the file with earlier imports, and apply its changes."`
}

// NumberFlags holds the flags that describe the amounts of a file.
type NumberFlags struct {
	Currency     string `help:"Currency of all amounts, if the file has no currency column." placeholder:"BRL"`
	DecimalComma bool   `help:"Amounts use a decimal comma: 1.355,90 (default: detected from the file)." xor:"decimal"`
	DecimalPoint bool   `help:"Amounts have a decimal point: 1,355.90." xor:"decimal"`
	MinorUnits   bool   `help:"Amounts are in minor units: 1250 for 12.50."`
}

// Options returns the options for a kind of file.
func (f *RecordFlags) Options(kind importer.Kind, n NumberFlags) (opt importer.Options, err error) {
	opt = importer.Options{
		Kind: kind, Layout: f.Layout, DateOrder: f.DateOrder, Update: f.Update,
		Currency: n.Currency, Numbers: table.NewNumbers(n.DecimalComma, n.DecimalPoint), MinorUnits: n.MinorUnits,
	}
	if opt.Zone, err = time.LoadLocation(f.TimeZone); err != nil {
		return opt, Usagef("--time-zone %.60q is unknown (allowed: a name such as Europe/Berlin)", f.TimeZone)
	}
	if !strings.ContainsAny(f.Layout, "./") {
		return opt, nil
	}
	file, err := os.Open(f.Layout)
	if err != nil {
		return opt, fmt.Errorf("--layout: %w", err)
	}
	defer file.Close() //nolint:errcheck // read only
	opt.LayoutText, err = io.ReadAll(io.LimitReader(file, table.MaxLineBytes))
	return opt, err
}

// WithFile opens the named file, names the columns that it ignores, and calls use.
func (f *ListFlags) WithFile(c *Context, name string, opt importer.Options, use func(*importer.File) error) error {
	path, remove, err := table.Format{Sheet: f.Sheet}.Spool(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	defer remove()
	content, err := os.Open(path)
	if err != nil {
		return err
	}
	defer content.Close() //nolint:errcheck // read only
	info, err := content.Stat()
	if err != nil {
		return err
	}
	opt.Content = io.NewSectionReader(content, 0, info.Size())
	opt.Columns, opt.Ignore, opt.NoHeader = f.Column, f.IgnoreColumn, f.NoHeader
	opt.Encoding, opt.KeepIDs, opt.LowerEmails = f.Encoding, f.KeepIDs, f.LowerEmails
	file, err := importer.Open(c.Ctx, opt)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	c.NoteColumns(file.Mapping, f.DryRun)
	return use(file)
}

// NoteColumns names the columns that a command ignores and, in a dry run, those that it reads.
func (c *Context) NoteColumns(m table.Mapping, dryRun bool) {
	if dryRun && len(m) > 0 && !c.JSON {
		c.Printf("columns: %s\n", m.String())
	}
	if ignored := m.Ignored(); len(ignored) > 0 {
		c.Notef("ignored columns: %s\n", strings.Join(ignored, ", "))
	}
}

// ImportRecords checks a file against the server, imports it if it has no problem, and prints the result.
func (f *ListFlags) ImportRecords(c *Context, file *importer.File) error {
	type step func(context.Context, importer.Send) (*importer.Report, error)
	pass := func(label string, run step, opts ...client.Option) (*importer.Report, error) {
		s, err := c.Dial(opts...)
		if err != nil {
			return nil, err
		}
		defer s.Close()
		bar := c.CountBar(file.Rows, label)
		defer bar.Finish() //nolint:errcheck // only clears the line
		return run(c.Ctx, func(_ context.Context, req *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error) {
			res, err := Call(c, s, s.ImportRecords, req)
			_ = bar.Add(len(res.GetResults()))
			return res, err
		})
	}
	report, err := pass("check", file.Check)
	if err == nil {
		err = c.compare(file, report)
	}
	if err != nil {
		return fmt.Errorf("%w; nothing was imported", err)
	}
	if !f.DryRun && report.ProblemCount == 0 {
		// The server has answered before, so wait for it to restart, up to --timeout.
		if report, err = pass("import", file.Import, client.WithMaxAttempts(math.MaxInt)); err != nil {
			return fmt.Errorf("the import stopped early: %w; run it again to continue", err)
		}
	}
	return c.ShowImport(report)
}

// compare completes the report of a check with what the server has beyond the file.
func (c *Context) compare(file *importer.File, report *importer.Report) error {
	s, err := c.Dial()
	if err != nil {
		return err
	}
	defer s.Close()
	bar := c.CountBar(-1, "compare")
	defer bar.Finish() //nolint:errcheck // only clears the line

	list := func(_ context.Context, req *cofferv1.ListImportTargetsRequest) (*cofferv1.ListImportTargetsResponse, error) {
		res, err := Call(c, s, s.ListImportTargets, req)
		_ = bar.Add(len(res.GetTargets()))
		return res, err
	}

	send := func(_ context.Context, req *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error) {
		return Call(c, s, s.ImportRecords, req)
	}

	return file.Compare(c.Ctx, list, send, report)
}

// ShowImport prints the report of an import. It fails if there are problems, or if balances wait for approval.
func (c *Context) ShowImport(r *importer.Report) error {
	if err := c.Show(r, func() { c.printImport(r) }); err != nil {
		return err
	}
	switch {
	case r.ProblemCount > 0 && r.DryRun:
		c.PrintError(fmt.Errorf("%w; nothing was imported", r.Err()))
	case r.ProblemCount > 0:
		c.PrintError(fmt.Errorf("%w; the other rows were imported", r.Err()))
	case r.Pending > 0 && !r.DryRun:
		c.Notef("some balances wait for approval (coffer approval list); run the import again afterwards\n")
	default:
		return nil
	}
	return ErrFailed
}

func (c *Context) printImport(r *importer.Report) {
	if r.ProblemCount > 1 {
		t := c.Table([]string{"line", "problem"}, "line")
		for _, p := range r.Problems {
			t.Row(BlankIfZero(p.Line), p.Reason)
		}
		t.Print()
		c.Printf("\n")
	}
	names := []string{"rows", "new", "updated", "unchanged", "missing", "emptied", "need approval", "problems", "used", "expired", "revoked", "paused", "total", "ended"}
	t := c.Table(names, names...)
	t.Row(r.Rows, r.Created, r.Updated, r.Unchanged, BlankIfZero(r.Missing), BlankIfZero(r.Emptied), BlankIfZero(r.Pending), BlankIfZero(r.ProblemCount),
		BlankIfZero(r.Used), BlankIfZero(r.Expired), BlankIfZero(r.Revoked), BlankIfZero(r.Paused), r.Totals.String(), r.Ended.String())
	t.Print()
	c.printComparison(r)
	c.NoteRows(r)
	if r.Layout != "" {
		c.Printf("read with the layout %s\n", r.Layout)
	}
	if r.DryRun && r.ProblemCount == 0 {
		c.Printf("dry run, with dates in %s: nothing was done\n", r.TimeZone)
	}
}

func (c *Context) printComparison(r *importer.Report) {
	const shown = 20
	if len(r.Owed) > 0 && r.ProblemCount == 0 {
		c.Printf("all wallets hold %s after the import\n", r.Owed.String())
	}
	for _, field := range slices.Sorted(maps.Keys(r.Kept)) {
		c.Printf("kept from before: %s (%s)\n", field, r.Kept[field].String())
	}
	if r.Missing == 0 {
		return
	}

	c.Notef("warning: imported earlier, missing from this file and still in effect:\n")
	for _, item := range r.MissingItems[:min(r.Missing, shown)] {
		c.Notef("  %s\n", item)
	}
	if r.Missing > shown {
		c.Notef("  and %d more (--json lists a thousand)\n", r.Missing-shown)
	}
	if len(r.MissingTotals) > 0 {
		c.Notef("they hold %s\n", r.MissingTotals.String())
	}
}

// NoteWarnings prints the warnings about a file.
func (c *Context) NoteWarnings(warnings []string) {
	for _, warning := range warnings {
		c.Notef("warning: %s\n", warning)
	}
}

// NoteRows names the rows that an import skips, and warns of addresses that a checkout may write differently.
func (c *Context) NoteRows(r *importer.Report) {
	for _, reason := range slices.Sorted(maps.Keys(r.Skipped)) {
		c.Notef("skipped rows: %d (%s)\n", r.Skipped[reason], reason)
	}
	c.NoteWarnings(r.Warnings)
	for _, debt := range r.Overdrawn {
		c.Notef("warning: wallet %s, because more than its new balance is held or spent here; a balance that has ended counts as 0\n", debt)
	}
	if r.Capitals > 0 {
		c.Notef("e-mail addresses with capitals: %d; codes compare customers exactly (see --lower-emails)\n", r.Capitals)
	}
}
