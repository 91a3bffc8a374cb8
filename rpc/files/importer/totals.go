package importer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// tally is the sum of some rows.
type tally struct {
	sum, rows int64
	// inexact counts the amounts that may have been rounded.
	inexact int64
}

func (t *tally) add(other tally, sign int64) {
	t.sum += sign * other.sum
	t.rows += sign * other.rows
	t.inexact += sign * other.inexact
}

// match returns the number of rows if they add up to amount, or else 0.
func (t tally) match(amount int64) int {
	tolerance := (t.inexact + 1) / 2
	if amount <= 0 || amount < t.sum-tolerance || amount > t.sum+tolerance {
		return 0
	}
	return int(t.rows)
}

// tallies has a tally for each currency, and one for all of them under "".
type tallies map[string]tally

func (t tallies) add(currency string, row tally, sign int64) {
	for _, key := range slices.Compact([]string{currency, ""}) {
		sum := t[key]
		sum.add(row, sign)
		t[key] = sum
	}
}

func (t tallies) match(c *candidate) int {
	return max(t[c.currency].match(c.amount), t[""].match(c.amount))
}

// isNear reports whether the amount of c is between half and twice the sum of its currency.
func (t tallies) isNear(c *candidate) bool {
	sum := t[c.currency].sum
	return c.amount >= sum/2 && c.amount/2 <= sum
}

// totalFinder compares each row with those above it, and a row that may head others with those below it.
type totalFinder struct {
	*File
	// all sums the rows that are no totals, and section those of them since the last total or odd row.
	all, section tallies
	rows         int
	// largest is the largest amount so far, and largestLater the same without the first row.
	largest, largestLater int64
	// hasShortCodes is set if a row with a short ID adds up nothing.
	hasShortCodes bool
	// first is the first row, and head the odd row above the section. Each is nil if it is a total of earlier rows.
	first, head *candidate
	// footer has the odd rows since the last total, or is nil if another row has followed it.
	footer []*candidate
	groups rowGroups
	// richest has the largest amount of each currency among the rows that no total has counted. funded counts the rows
	// with an amount.
	richest map[string]*candidate
	funded  int
}

// maxCandidates bounds the rows that are kept in memory.
const maxCandidates = 100_000

// findTotals sets f.totals.
func (f *File) findTotals(ctx context.Context) error {
	f.totals = map[int]*candidate{}

	mayHaveTotals := f.opt.Kind == Wallets || f.opt.Kind != Usage && f.shapes.hasLabels()
	if !mayHaveTotals {
		return nil
	}

	t := &totalFinder{File: f, all: tallies{}, section: tallies{}, richest: map[string]*candidate{}}
	if f.opt.Kind == Wallets {
		f.table.OnSummary = t.visitSummary
		defer func() { f.table.OnSummary = nil }()
	}

	err := f.eachRow(ctx, nil, func(in *table.Row) error {
		t.rows++

		r := &row{File: f, in: in}
		if in.Err == nil && r.passesFilters() {
			t.visit(r)
		}

		if len(f.totals) > maxCandidates {
			return fmt.Errorf("it has more than %d rows that look like totals; remove them", maxCandidates)
		}
		return nil
	})

	t.finish()
	return err
}

func (t *totalFinder) visit(r *row) {
	c, own := t.candidateOf(r)

	// A list without balances has too little arithmetic, so only a label that names a total is judged there.
	isJudged := t.opt.Kind == Wallets || c.named && c.isLabel()
	isBlank := c.id == "" && !c.formula
	if isBlank || !isJudged {
		t.all.add(c.currency, own, 1)
		return
	}

	c.sums = t.all.match(c)
	c.nearSum = t.all.isNear(c)
	if c.sums == 0 && (c.short || t.delimitsSections(c)) {
		c.sums = t.section.match(c)
	}

	v := t.note(c)
	endsRows := v >= ambiguousTotal && c.sums > 0
	if c.odd || endsRows {
		t.endSection()
	}
	if endsRows {
		c.equalsRest = c.sums >= fewestOthers
		t.passTotal()
		return
	}

	t.all.add(c.currency, own, 1)
	t.largest = max(t.largest, c.amount)
	if t.rows == 1 {
		t.first = c
	} else {
		t.largestLater = max(t.largestLater, c.amount)
	}

	t.noteAmount(c)
	t.groups.add(r, c, own)

	if c.short && c.sums == 0 {
		t.hasShortCodes = true
	}

	mayBeSubtotal := c.short && c.sums > 1
	if mayBeSubtotal {
		t.endSection()
		return
	}
	if !c.odd {
		t.section.add(c.currency, own, 1)
		t.footer = nil
		return
	}
	if t.delimitsSections(c) {
		t.head = c
	}
	if t.footer != nil && len(t.footer) < maxProblems {
		t.footer = append(t.footer, c)
	}
}

// visitSummary notes a row such as "Total", which ends the rows above it. Another amount than their sum means that the
// file lacks rows, or that this is a customer's name.
func (t *totalFinder) visitSummary(in *table.Row) {
	c, _ := t.candidateOf(&row{File: t.File, in: in})
	if c.amount == 0 {
		return
	}

	c.labelled = true
	c.sums = cmp.Or(t.all.match(c), t.section.match(c))
	if t.rows == 0 { // it may add up the rows below
		return
	}

	t.note(c)
	t.endSection()
	if c.sums > 0 {
		t.passTotal()
	}
}

// passTotal notes that a total has added up the rows so far.
func (t *totalFinder) passTotal() {
	t.footer = []*candidate{}
	clear(t.richest)
}

// delimitsSections reports whether a row may be a subtotal. Among IDs of all shapes, short sections would match by chance.
func (t *totalFinder) delimitsSections(c *candidate) bool {
	mostAreSerials := 2*t.shapes.count[serial] >= t.shapes.rows
	return c.named || c.odd && mostAreSerials
}

func (t *totalFinder) candidateOf(r *row) (*candidate, tally) {
	id := subjectOf(r.in)
	c := &candidate{line: r.in.Line, id: id, shape: shapeOf(id), named: namesTotal(id), atEdge: t.rows == 1 || t.rows == t.Rows}
	c.odd = t.shapes.isOdd(id, c.shape)
	c.ofTwo = t.Rows == 2
	c.amongSerials = t.shapes.count[serial] > 0
	c.sparse = t.shapes.isSparse(r.in, c.shape)
	c.isCode = r.in.Get("code") != ""
	c.short = c.isCode && c.shape == serial && 2*len(id) <= t.shapes.longest

	own := tally{rows: 1}
	if t.opt.Kind != Wallets {
		c.amount = r.count("used", 0)
		own.sum = c.amount
		return c, own
	}

	// A total often lacks the currency.
	cell := r.in.At(t.fields["balance"])
	c.currency = r.currency()
	c.amount = r.amount("balance", cmp.Or(c.currency, t.shapes.currency))
	c.cell, c.formula = cell.Name(), cell.IsSum()
	c.exceeds = c.amount > t.largest && t.rows > 1

	isRowCount := id == strconv.Itoa(t.rows-1) && len(id)+2 < t.shapes.longest
	c.odd = c.odd || isRowCount

	own.sum = c.amount
	if r.in.WasRounded() {
		own.inexact = 1
	}
	return c, own
}

func (t *totalFinder) note(c *candidate) verdict {
	v := c.verdict()
	if v != isRecord {
		t.totals[c.line] = c
	}
	return v
}

// endSection compares the section with the row above it.
func (t *totalFinder) endSection() {
	if head := t.head; head != nil && t.section.match(head) > 0 {
		head.sums = t.section.match(head)
		if t.note(head) >= ambiguousTotal {
			t.all.add(head.currency, tally{sum: head.amount, rows: 1}, -1)
		}
	}

	t.head = nil
	clear(t.section)
}

// fewestOthers is the number of rows whose sum another row is unlikely to have by chance, as 30 has beside 10 and 20.
const fewestOthers = 3

func (t *totalFinder) noteAmount(c *candidate) {
	if c.amount <= 0 {
		return
	}

	t.funded++
	if other := t.richest[c.currency]; other == nil || c.amount > other.amount {
		t.richest[c.currency] = c
	}
}

// weighRichest compares the largest amount of each currency with all other rows.
func (t *totalFinder) weighRichest() {
	if t.funded <= fewestOthers {
		return
	}

	for _, c := range t.richest {
		others := maps.Clone(t.all)
		others.add(c.currency, tally{sum: c.amount, rows: 1}, -1)

		// A total is above or below its rows. One that a sort has moved among them still has its label.
		isExposed := c.sums > 0 || c.look() > usualRow
		c.equalsRest = isExposed && others.match(c) >= fewestOthers
		c.nearRest = c.atEdge && others.isNear(c) && others[c.currency].rows >= fewestOthers
		t.note(c)
	}
}

func (t *totalFinder) finish() {
	t.endSection()
	t.weighRichest()

	if c := t.first; c != nil && c.sums == 0 {
		t.all.add(c.currency, tally{sum: c.amount, rows: 1}, -1)
		c.sums = t.all.match(c)
		c.nearSum = t.all.isNear(c)
		c.exceeds = c.amount > t.largestLater && t.rows > 2

		// Of two equal rows, the second is the total if either is.
		if c.sums == 1 && len(t.totals) > 0 && t.totals[c.line] == nil {
			c.sums = 0
		}
		t.note(c)
	}

	// Short IDs such as Store-01 are unlikely to be an older kind of code if each of them adds up other rows.
	for _, c := range t.totals {
		if c.short && !t.hasShortCodes {
			c.odd = true
		}
	}

	for _, c := range t.footer {
		c.belowTotal = true
		t.note(c)
	}

	for _, c := range slices.Concat(t.groups.above, t.groups.below) {
		c.summarizes = t.groups.match(c, cmp.Or(c.currency, t.shapes.currency))
		t.note(c)
	}
}

// isNoTotal skips or rejects a total. KeepIDs accepts a row that only may be one.
func (r *row) isNoTotal() bool {
	const stop = "%s; remove the row if it is one, or else %s"

	switch c := r.totals[r.in.Line]; {
	case c == nil, c.verdict() == isRecord:
		return true
	case c.verdict() == isTotal:
		r.skipped = "summary row"
	case c.isPlainTotal():
		r.failf(stop, c.describe(), "import it from a file of its own")
	case !r.opt.KeepIDs:
		r.failf(stop, c.describe(), "pass --keep-ids")
	default:
		return true
	}
	return false
}

func (f *File) totalWarnings() (warnings []string) {
	for _, line := range slices.Sorted(maps.Keys(f.totals)) {
		c, outcome := f.totals[line], ""
		switch {
		case c.verdict() == isTotal:
			outcome = "it is left out"
		case c.verdict() != isRecord && f.opt.KeepIDs && !c.isPlainTotal():
			outcome = "it is imported because of --keep-ids, so remove it if it is one"
		}

		if outcome != "" && len(warnings) < maxTotalWarnings {
			warnings = append(warnings, fmt.Sprintf("line %d: %s; %s", line, c.describe(), outcome))
		}
	}
	return warnings
}
