package importer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/rpc/table"
)

// A total that is taken for a card creates as much money as the whole file holds. No list has every label, so a row is also
// judged by its amount, and by how it differs from the other rows.

// verdict says whether a row is a total.
type verdict int

const (
	isRecord       verdict = iota
	mayBeTotal             // it is imported with a warning
	ambiguousTotal         // it stops the import
	isTotal                // it is skipped with a warning
)

// candidate is a row with the evidence for its being a total.
type candidate struct {
	line         int
	id, currency string
	amount       int64
	// cell names the amount's cell in a workbook.
	cell  string
	shape shape

	// odd is set if the ID is unlike the others, and named if it has a word for a total. sparse is set if the row lacks a
	// cell that the others have.
	odd, named, sparse bool
	// amongSerials is set if the file has IDs with digits, beside which a label stands out.
	amongSerials bool
	// formula is set if the amount is a formula that adds up its column.
	formula bool
	// sums is the number of other rows that add up to the amount, or 0.
	sums int
	// atEdge is set for the first and the last row, and exceeds if no other row has as much.
	atEdge, exceeds bool
	// labelled is set if the table's reader skips the row for its label alone.
	labelled bool
	// belowTotal is set if only rows with odd IDs lie between a total and the end of the file.
	belowTotal bool
	// summarizes is set if the row is above or below the usual rows, and has their number or the sum of a group of them.
	summarizes bool
	// isCode is set if the ID is a code. A wallet or a customer is far more often named by a word.
	isCode bool
	// short is set if the ID has digits like the others, but at most half their length.
	short bool
}

func (c *candidate) isLabel() bool { return c.shape == phrase || c.shape == word }

func (c *candidate) standsOut() bool { return c.odd && c.isLabel() && c.amongSerials }

// isClearLabel reports whether a row stands out by more than its lack of digits.
func (c *candidate) isClearLabel() bool {
	return c.standsOut() && (c.shape == phrase || c.isCode && c.sparse)
}

func (c *candidate) verdict() verdict {
	isLabel, standsOut := c.isLabel(), c.standsOut()
	mayBeName := c.shape == word && !c.isCode

	// Two cards often have the same balance, so a match with one row needs a clear label.
	addsUp := c.sums > 1 || c.sums == 1 && (c.named || standsOut && (c.shape == phrase || c.sparse))

	switch {
	case c.labelled, c.formula && (c.odd || c.named || c.sparse):
		return isTotal
	case addsUp && c.named && c.shape != serial && (c.odd || c.sparse):
		return isTotal
	case addsUp && c.odd && isLabel && c.sparse && c.isCode:
		return isTotal

	case c.formula, addsUp && (c.odd || c.named && c.shape != serial || c.sparse && (isLabel || c.named)):
		return ambiguousTotal
	case c.odd && c.named && (c.shape == phrase || c.sparse):
		return ambiguousTotal
	case c.odd && isLabel && (c.belowTotal || c.atEdge && c.exceeds && c.sparse && !mayBeName):
		return ambiguousTotal
	case c.summarizes, c.sums > 1 && periodLabel.MatchString(c.id):
		return ambiguousTotal

	case addsUp && (c.atEdge || c.named), c.sums == 1 && standsOut, c.odd && (c.named || isLabel && c.atEdge && c.exceeds):
		return mayBeTotal
	case addsUp && c.short, c.isCode && c.isClearLabel():
		return mayBeTotal
	}
	return isRecord
}

// describe names the row and the evidence. It shows no ID that may be a code.
func (c *candidate) describe() string {
	subject := "this row"
	if c.odd && c.id != "" && c.isLabel() {
		subject = fmt.Sprintf("%.60q", c.id)
	}

	amount := "its amount"
	if c.cell != "" {
		amount = "cell " + c.cell
	}

	switch {
	case c.formula:
		return subject + " looks like a total: " + amount + " adds up its column"
	case c.sums > 0:
		return subject + " looks like a total: " + amount + " equals the sum of other rows"
	case c.summarizes:
		return subject + " looks like a total: " + amount + " equals the sum or the number of other rows"
	case c.labelled:
		return subject + " looks like a total, but " + amount + " is not the sum of the other rows"
	case c.cell != "":
		return subject + " looks like a total, with " + amount
	}
	return subject + " looks like a total"
}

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

// totalFinder compares each row with those above it, and a row that may head others with those below it.
type totalFinder struct {
	*File
	// all sums the rows that are no totals, and section those of them since the last total or odd row.
	all, section tallies
	largest      int64
	rows         int
	// first is the first row, and head the odd row above the section. Each is nil if it is a total of earlier rows.
	first, head *candidate
	// footer has the odd rows since the last total, or is nil if another row has followed it.
	footer []*candidate
	groups rowGroups
}

// maxCandidates bounds the rows that are kept in memory.
const maxCandidates = 100_000

// findTotals sets f.totals.
func (f *File) findTotals(ctx context.Context) error {
	f.totals = map[int]*candidate{}
	if f.opt.Kind == Usage || f.opt.Kind != Wallets && f.shapes.count[phrase] == 0 {
		return nil
	}

	t := &totalFinder{File: f, all: tallies{}, section: tallies{}}
	if f.opt.Kind == Wallets {
		f.table.OnSummary = t.visitSummary
		defer func() { f.table.OnSummary = nil }()
	}

	err := f.eachRow(ctx, nil, func(in *table.Row) error {
		t.rows++
		if r := (&row{File: f, in: in}); in.Err == nil && r.passesFilters() {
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
	if c.id == "" && !c.formula || t.opt.Kind != Wallets && !(c.named && c.shape == phrase) {
		t.all.add(c.currency, own, 1)
		return
	}

	c.sums = t.all.match(c)
	if c.sums == 0 && (c.short || t.delimitsSections(c)) {
		c.sums = t.section.match(c)
	}

	v := t.note(c)
	endsRows := v >= ambiguousTotal && c.sums > 0
	if c.odd || endsRows {
		t.endSection()
	}
	if endsRows {
		t.footer = []*candidate{}
		return
	}

	t.all.add(c.currency, own, 1)
	t.largest = max(t.largest, c.amount)
	if t.rows == 1 {
		t.first = c
	}

	t.groups.add(r, c, own)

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
		t.footer = []*candidate{}
	}
}

// delimitsSections reports whether a row may be a subtotal. Among IDs of all shapes, short sections would match by chance.
func (t *totalFinder) delimitsSections(c *candidate) bool {
	return c.named || c.odd && 2*t.shapes.count[serial] >= t.shapes.rows
}

func (t *totalFinder) candidateOf(r *row) (*candidate, tally) {
	id := subjectOf(r.in)
	c := &candidate{line: r.in.Line, id: id, shape: shapeOf(id), named: namesTotal(id), atEdge: t.rows == 1 || t.rows == t.Rows}
	c.odd = t.shapes.isOdd(id, c.shape)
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
	c.cell, c.formula, c.exceeds = cell.Name(), cell.IsSum(), c.amount > t.largest && t.rows > 1

	// The number of rows in place of an ID.
	c.odd = c.odd || id == strconv.Itoa(t.rows-1) && len(id)+2 < t.shapes.longest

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

func (t *totalFinder) finish() {
	t.endSection()

	if c := t.first; c != nil && c.sums == 0 {
		t.all.add(c.currency, tally{sum: c.amount, rows: 1}, -1)
		c.sums = t.all.match(c)
		c.exceeds = c.amount == t.largest && t.rows > 2

		// Of two equal rows, the second is the total if either is.
		if c.sums == 1 && len(t.totals) > 0 && t.totals[c.line] == nil {
			c.sums = 0
		}
		t.note(c)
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

// judgeTotal returns the verdict on a line. With KeepIDs, the user has settled the ambiguous ones.
func (f *File) judgeTotal(line int) verdict {
	c := f.totals[line]
	switch {
	case c == nil:
		return isRecord
	case f.opt.KeepIDs && c.verdict() == ambiguousTotal:
		return mayBeTotal
	}
	return c.verdict()
}

// isNoTotal skips or rejects a total.
func (r *row) isNoTotal() bool {
	switch r.judgeTotal(r.in.Line) {
	case isTotal:
		r.skipped = "summary row"
	case ambiguousTotal:
		r.failf("%s; remove the row if it is one, or else pass --keep-ids", r.totals[r.in.Line].describe())
	default:
		return true
	}
	return false
}

func (f *File) totalWarnings() (warnings []string) {
	for _, line := range slices.Sorted(maps.Keys(f.totals)) {
		outcome := map[verdict]string{mayBeTotal: "it is imported, so remove it if it is one", isTotal: "it is left out"}[f.judgeTotal(line)]
		if outcome != "" && len(warnings) < maxStateLabels {
			warnings = append(warnings, fmt.Sprintf("line %d: %s; %s", line, f.totals[line].describe(), outcome))
		}
	}
	return warnings
}
