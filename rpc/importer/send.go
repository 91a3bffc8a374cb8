package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/table"
)

const (
	recordsPerCall = 250
	// walletCalls is the number of concurrent calls with balances. Other records often share a row in the store.
	walletCalls = 3
	// maxProblems is the number of problems that a Report lists.
	maxProblems = 1000
)

// Send calls ImportService.ImportRecords. It must be safe for concurrent use.
type Send func(context.Context, *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error)

// Report is what an import did, or would do.
type Report struct {
	DryRun   bool          `json:"dry_run"`
	Layout   string        `json:"layout,omitempty"`
	Columns  table.Mapping `json:"columns"`
	TimeZone string        `json:"time_zone"`
	Rows     int           `json:"rows"`
	// The next four count the valid records by outcome. Pending ones wait for approval.
	Created   int `json:"created"`
	Updated   int `json:"updated"`
	Unchanged int `json:"unchanged"`
	Pending   int `json:"pending"`
	// These count the valid codes that arrive without a use left, past their end, or revoked.
	Used    int `json:"used"`
	Expired int `json:"expired"`
	Revoked int `json:"revoked"`
	// Totals sums the valid records. Ended is the part that has expired or is revoked, and is not granted.
	Totals Totals `json:"totals_minor"`
	Ended  Totals `json:"ended_minor"`
	// Overdrawn lists up to a thousand wallets that an update leaves in debt, each with the amount owed.
	Overdrawn []string `json:"overdrawn,omitempty"`
	// Skipped counts the rows that hold nothing to import, by reason.
	Skipped map[string]int `json:"skipped,omitempty"`
	// Capitals counts the rows whose customer is an e-mail address with capital letters.
	Capitals int `json:"emails_with_capitals,omitempty"`
	// Warnings describes what the import leaves out although it may matter.
	Warnings []string `json:"warnings,omitempty"`
	// Problems lists the first thousand of ProblemCount problems.
	ProblemCount int       `json:"problem_count"`
	Problems     []Problem `json:"problems,omitempty"`

	mu sync.Mutex
}

// Problem is a reason not to import a file. Line is 0 if it concerns a whole column.
type Problem struct {
	Line   int    `json:"line,omitempty"`
	Reason string `json:"reason"`
}

// Totals holds sums in minor units, by currency.
type Totals map[string]int64

// String lists the sums in major units.
func (t Totals) String() string {
	var sums []string
	for _, currency := range slices.Sorted(maps.Keys(t)) {
		sums = append(sums, money.Text(t[currency], currency))
	}
	return strings.Join(sums, " + ")
}

// Err describes the first problem, or returns nil if there is none.
func (r *Report) Err() error {
	if r.ProblemCount == 0 {
		return nil
	}
	text := r.Problems[0].Reason
	if line := r.Problems[0].Line; line > 0 {
		text = fmt.Sprintf("line %d: %s", line, text)
	}
	if r.ProblemCount > 1 {
		text += fmt.Sprintf(" (the first of %d problems)", r.ProblemCount)
	}
	return errors.New(text)
}

func (f *File) newReport() *Report {
	r := &Report{
		Layout: f.opt.Layout, Columns: f.Mapping, TimeZone: f.opt.Zone.String(), Rows: f.Rows,
		Totals: Totals{}, Ended: Totals{}, Skipped: map[string]int{}, Warnings: f.warnings(),
	}
	for _, reason := range f.columnProblems() {
		r.problem(0, reason)
	}
	return r
}

func (r *Report) problem(line int, reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ProblemCount++
	i, _ := slices.BinarySearchFunc(r.Problems, line+1, func(p Problem, next int) int { return p.Line - next })
	r.Problems = slices.Insert(r.Problems, i, Problem{line, reason})
	r.Problems = r.Problems[:min(len(r.Problems), maxProblems)]
}

// count adds the result of a record. It returns the record's problem, or "".
func (r *Report) count(it *item, result *cofferv1.ImportResult) (problem string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	amount := it.GetBalance().GetBalanceMinor() + it.GetUsage().GetAmountMinor() + it.ended
	currency := it.GetBalance().GetCurrency() + it.GetUsage().GetCurrency()
	if amount > math.MaxInt64-r.Totals[currency] {
		return "the sum of all amounts is too large"
	}
	switch result.GetOutcome() {
	case cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED:
		r.Created++
	case cofferv1.ImportOutcome_IMPORT_OUTCOME_UPDATED:
		r.Updated++
	case cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED:
		r.Unchanged++
	case cofferv1.ImportOutcome_IMPORT_OUTCOME_PENDING:
		r.Pending++
	default:
		d := result.GetError()
		rej := ledger.Rejection{Field: d.GetField(), Value: d.GetValue(), Message: d.GetMessage(), Limit: d.GetLimit()}
		return strings.TrimSuffix(rej.Reason()+"; "+d.GetNext(), "; ")
	}
	if debt := result.GetDebtMinor(); debt > 0 && len(r.Overdrawn) < maxProblems {
		r.Overdrawn = append(r.Overdrawn, result.GetWallet()+" owes "+money.Text(debt, currency))
	}
	switch result.GetCodeState() {
	case used:
		r.Used++
	case expired:
		r.Expired++
	case revoked:
		r.Revoked++
	default:
	}
	if amount > 0 {
		r.Totals[currency] += amount
		if result.GetEnded() || it.ended > 0 {
			r.Ended[currency] += amount
		}
	}
	return ""
}

// Check reports what Import would do, and writes nothing. If send is nil, it checks only the file, and counts each
// valid record as created.
func (f *File) Check(ctx context.Context, send Send) (*Report, error) { return f.send(ctx, send, true) }

// Import sends the records of a file in which Check has found no problem. After an error, some may be stored.
func (f *File) Import(ctx context.Context, send Send) (*Report, error) {
	return f.send(ctx, send, false)
}

func (f *File) send(ctx context.Context, send Send, dryRun bool) (*Report, error) {
	report := f.newReport()
	report.DryRun = dryRun
	if send == nil {
		return report, f.eachItem(ctx, report, func(*item) error { report.Created++; return nil })
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(1)
	if f.opt.Kind == Wallets {
		g.SetLimit(walletCalls)
	}
	var pending []*item
	flush := func() {
		items := pending
		pending = nil
		req := &cofferv1.ImportRecordsRequest{Update: f.opt.Update, DryRun: dryRun}
		for _, it := range items {
			req.Records = append(req.Records, it.ImportRecord)
		}
		g.Go(func() error {
			res, err := send(ctx, req)
			for i, result := range res.GetResults() {
				if problem := report.count(items[i], result); problem != "" {
					report.problem(items[i].line, problem)
				}
			}
			return err
		})
	}
	readErr := f.eachItem(ctx, report, func(it *item) error {
		pending = append(pending, it)
		if len(pending) == recordsPerCall {
			flush()
		}
		return nil
	})
	if readErr == nil && len(pending) > 0 {
		flush()
	}
	if err := g.Wait(); err != nil {
		return report, err
	}
	return report, readErr
}
