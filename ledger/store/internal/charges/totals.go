package charges

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// A row has at most maxEntryBytes for each of its entries, since it stays for ever, and must fit in a value.
	maxEntryBytes = 24
	maxRowBytes   = 90_000
	// maxColumns bounds the attribute names of a span.
	maxColumns = 33
	// An attribute with more than manyValues in a span is left out if nine charges in ten have a value of their own.
	manyValues = 100
)

// unnamed is the column of every attribute that none of a span's charges has.
const unnamed = ""

// totals is the row of a span.
type totals struct {
	// from and until are the earliest and the latest time at which it counts a charge, in Unix milliseconds.
	from, until int64
	// columns holds the lines by the name of an attribute. They are nil if the attribute is not totalled.
	columns map[string][]Line
}

// noTotals returns a row in which no attribute is totalled.
func noTotals() *totals { return &totals{from: math.MaxInt64, columns: map[string][]Line{}} }

// totalsOf returns what counts at one entry of a leaf, or nil if nothing does.
func totalsOf(en costEntry, a *ledger.Attempt, leaf span) *totals {
	byModel := Grouping{By: ledger.ModelAttribute}.LinesAt(en.Entry, a, leaf.first(), leaf.last())
	if byModel == nil {
		return nil
	}

	// There is no line if only a further model of the charge counts at this entry.
	whole := Grouping{By: unnamed}.LinesAt(en.Entry, a, leaf.first(), leaf.last())
	withValue := func(value string) []Line {
		lines := append([]Line{}, whole...)
		for i := range lines {
			lines[i].Value = value
		}
		return lines
	}

	t := &totals{from: en.at, until: en.at, columns: map[string][]Line{unnamed: withValue("")}}
	for _, attribute := range a.Attributes {
		t.columns[attribute.Name] = withValue(attribute.Value)
	}
	if slices.ContainsFunc(a.Costs(), func(c ledger.Cost) bool { return c.Model != "" }) {
		t.columns[ledger.ModelAttribute] = byModel
	}
	return t
}

// column returns the lines of an attribute, or nil if it is not totalled.
func (t *totals) column(name string) []Line {
	if lines, ok := t.columns[name]; ok {
		return lines
	}
	return t.columns[unnamed]
}

// merge returns the totals of a span, given those of all its parts.
func merge(s span, parts []*totals) *totals {
	t := noTotals()
	t.columns[unnamed] = nil
	for _, part := range parts {
		t.from, t.until = min(t.from, part.from), max(t.until, part.until)
		for name := range part.columns {
			t.columns[name] = nil
		}
	}
	if len(t.columns) > maxColumns {
		return noTotals()
	}

	for name := range t.columns {
		t.columns[name] = mergeColumn(s, parts, name)
	}
	t.shrink(int(min(s.entries()*maxEntryBytes, maxRowBytes)))
	return t
}

func mergeColumn(s span, parts []*totals, name string) []Line {
	merged, byValue := []Line{}, map[string]Line{}
	var count int64
	for _, part := range parts {
		lines := part.column(name)
		if lines == nil {
			return nil
		}

		for _, l := range lines {
			l, _ = l.Since(s.first())
			if len(l.Earlier) > 0 {
				merged = append(merged, l)
				continue
			}

			sum := byValue[l.Value]
			byValue[l.Value] = Line{Value: l.Value, Count: sum.Count + l.Count, Spent: sum.Spent + l.Spent, Tokens: sum.Tokens.Plus(l.Tokens)}
			count += l.Count
		}
	}

	values := int64(len(byValue))
	if nearlyUnique := values > manyValues && 10*values > 9*count; nearlyUnique {
		return nil
	}

	for _, value := range slices.Sorted(maps.Keys(byValue)) {
		merged = append(merged, byValue[value])
	}
	return merged
}

// shrink leaves out the largest columns until the lines fit in room bytes.
func (t *totals) shrink(room int) {
	sizes, fields := map[string]int{}, t.usageFields()
	for name, lines := range t.columns {
		sizes[name] = len(appendLines(nil, lines, fields))
	}

	smallestFirst := func(x, y string) int { return cmp.Or(sizes[x]-sizes[y], cmp.Compare(x, y)) }
	for _, name := range slices.SortedFunc(maps.Keys(sizes), smallestFirst) {
		room -= sizes[name]
		if room < 0 {
			t.columns[name] = nil
		}
	}
}
