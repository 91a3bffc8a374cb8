package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// The numbers of problems, and of warnings about single rows, that a Report lists.
const (
	maxProblems = 1000
	maxWarnings = 100
)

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
	// These count the valid codes that arrive without a use left, past their end, revoked, or paused.
	Used    int `json:"used"`
	Expired int `json:"expired"`
	Revoked int `json:"revoked"`
	Paused  int `json:"paused"`
	// Totals sums the valid records. Ended is the part that has expired or is revoked, and is not granted.
	Totals Totals `json:"totals_minor"`
	Ended  Totals `json:"ended_minor"`
	// Overdrawn lists up to a thousand wallets that an update leaves in debt, each with the amount owed.
	Overdrawn []string `json:"overdrawn,omitempty"`
	// Skipped counts the rows that hold nothing to import, by reason.
	Skipped map[string]int `json:"skipped,omitempty"`
	// Hidden counts the rows that a workbook hides. They are read like the others.
	Hidden int `json:"hidden_rows,omitempty"`
	// Capitals counts the rows whose customer is an e-mail address with capital letters.
	Capitals int `json:"emails_with_capitals,omitempty"`
	// Warnings describes what the import leaves out although it may matter.
	Warnings []string `json:"warnings,omitempty"`
	// Problems lists the first thousand of ProblemCount problems.
	ProblemCount int       `json:"problem_count"`
	Problems     []Problem `json:"problems,omitempty"`

	// Kept has, by field, the rows that keep a value which the file alone would not give them.
	Kept map[string]*Lines `json:"kept,omitempty"`
	Comparison

	mu sync.Mutex
	// change is the change of all balances.
	change Totals
	// unknownCodes has the rows of usage whose code does not exist, and knownCodes counts the others with a code.
	unknownCodes Lines
	knownCodes   int
}

// Lines counts rows, and lists the lines of the first thousand.
type Lines struct {
	Count int   `json:"count"`
	First []int `json:"lines"`
}

func (l *Lines) add(line int) {
	l.Count++
	i, _ := slices.BinarySearch(l.First, line)
	l.First = slices.Insert(l.First, i, line)[:min(l.Count, maxProblems)]
}

// String names the first few lines.
func (l *Lines) String() string {
	const shown = 10
	if l.Count == 1 {
		return fmt.Sprint("line ", l.First[0])
	}

	var numbers []string
	for _, line := range l.First[:min(l.Count, shown)] {
		numbers = append(numbers, strconv.Itoa(line))
	}

	text := "lines " + strings.Join(numbers, ", ")
	if l.Count > shown {
		text += fmt.Sprintf(" and %d more", l.Count-shown)
	}
	return text
}

// Problem is a reason not to import a file. Line is 0 if it concerns a whole column, or what the file lacks.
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
		Totals: Totals{}, Ended: Totals{}, Skipped: map[string]int{}, Warnings: append(f.warnings(), f.doubts...),
		Kept: map[string]*Lines{}, change: Totals{},
	}
	for _, reason := range f.columnProblems() {
		r.problem(0, reason)
	}
	return r
}

// addNotes adds what a reader has noted of a whole file. r may be nil.
func (r *Report) addNotes(t *table.Reader) {
	if r == nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for kind, n := range t.Skipped {
		r.Skipped[kind] += n
	}
	r.Hidden, r.Warnings = t.Hidden, append(r.Warnings, t.Warnings()...)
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

	switch outcome := result.GetOutcome(); {
	case it.withdrawn && outcome != cofferv1.ImportOutcome_IMPORT_OUTCOME_UPDATED:
		return "" // it was never imported
	case it.problemIfNew != "" && outcome == cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED:
		return it.problemIfNew
	case result.GetUnknownCode():
		r.unknownCodes.add(it.line)
	case it.GetUsage().GetCode() != "":
		r.knownCodes++
	}
	if result.GetUnknownCode() && len(it.GetUsage().GetLimits()) == 0 {
		return ""
	}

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
		return reasonOf(result.GetError())
	}

	r.noteEffects(it.line, result, currency)
	if amount > 0 {
		r.Totals[currency] += amount
		if result.GetEnded() || it.ended > 0 {
			r.Ended[currency] += amount
		}
	}
	return ""
}

func reasonOf(d *cofferv1.ErrorDetail) string {
	rej := ledger.Rejection{Field: d.GetField(), Value: d.GetValue(), Message: d.GetMessage(), Limit: d.GetLimit()}
	return strings.TrimSuffix(rej.Reason()+"; "+d.GetNext(), "; ")
}

// noteChange records what an accepted record does to its wallet, if it has one.
func (r *Report) noteChange(result *cofferv1.ImportResult, currency string) {
	if result.GetWallet() != "" {
		r.change[currency] += result.GetChangeMinor()
	}
	if debt := result.GetDebtMinor(); debt > 0 && len(r.Overdrawn) < maxProblems {
		r.Overdrawn = append(r.Overdrawn, result.GetWallet()+" owes "+money.Text(debt, currency))
	}
}

// noteEffects records what an accepted record does beyond its outcome.
func (r *Report) noteEffects(line int, result *cofferv1.ImportResult, currency string) {
	for _, field := range result.GetKept() {
		r.Kept[field] = cmp.Or(r.Kept[field], &Lines{})
		r.Kept[field].add(line)
	}

	r.noteChange(result, currency)
	if result.GetWarning() != "" {
		r.warn(line, result.GetWarning())
	}

	switch result.GetCodeState() {
	case used:
		r.Used++
	case expired:
		r.Expired++
	case revoked:
		r.Revoked++
	case paused:
		r.Paused++
	default:
	}
}

func (r *Report) warn(line int, text string) {
	if len(r.Warnings) < maxWarnings {
		r.Warnings = append(r.Warnings, fmt.Sprintf("line %d: %s", line, text))
	}
}

// judgeUnknownCodes accepts a history with some codes that the shop has deleted, but not one that comes before its codes.
func (r *Report) judgeUnknownCodes() {
	switch unknown := &r.unknownCodes; {
	case unknown.Count == 0:
	case r.knownCodes == 0:
		r.problem(unknown.First[0], "this code does not exist, nor does any other of the file; import the codes first")
	default:
		r.Warnings = append(r.Warnings, fmt.Sprintf("uses of codes that do not exist here are left out (%s); "+
			"if you import such a code later, import this file again", unknown))
	}
}

// setComparison adds a comparison that was made before the records changed any balance.
func (r *Report) setComparison(c Comparison) {
	r.Comparison, r.Owed = c, maps.Clone(c.Owed)
	if r.Owed == nil {
		return
	}

	for currency, change := range r.change {
		r.Owed[currency] += change
	}
}
