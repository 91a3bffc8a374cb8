package terminal

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

// MaxWidth is the maximum width of a table with a single row; a wider one is printed with one line per value. Tables
// with more rows are limited by the width of the screen.
const MaxWidth = 100

// width returns the number of columns that a table may take. A pipe has no limit, because scripts read a row from each line.
func (s *Screen) width() int { return cmp.Or(s.Columns, math.MaxInt32) }

// Table collects rows and prints them to stdout. Columns that are empty in all rows are omitted.
type Table struct {
	screen       *Screen
	header       []string
	rightAligned map[string]bool // keyed by column heading
	rows         [][]string
}

// Table returns an empty table with the given header. The columns listed in rightAligned are aligned to the right.
func (s *Screen) Table(header []string, rightAligned ...string) *Table {
	t := &Table{screen: s, header: slices.Clone(header), rightAligned: map[string]bool{}}
	for _, name := range rightAligned {
		t.rightAligned[name] = true
	}
	return t
}

// Row adds a row with one cell per column. Control characters are escaped.
func (t *Table) Row(cells ...any) {
	row := make([]string, max(len(cells), len(t.header)))
	for i, c := range cells {
		row[i] = t.screen.sanitize(fmt.Sprint(c), "")
	}
	t.rows = append(t.rows, row)
}

// Print writes the table.
func (t *Table) Print() {
	t.dropEmpty()
	for i, h := range t.header {
		if h == "state" || strings.HasPrefix(h, "state ") {
			for _, r := range t.rows {
				r[i] = t.screen.Colourize(r[i])
			}
		}
	}
	lines := t.render(false, nil)
	maxWidth := t.screen.width()
	if len(t.rows) == 1 {
		maxWidth = min(maxWidth, MaxWidth)
	}
	if len(t.rows) > 0 && widest(lines) > maxWidth {
		lines = t.fit(maxWidth)
	}
	for _, l := range lines {
		t.screen.Printf("%s\n", l)
	}
}

// dropEmpty removes the columns that are empty in all rows.
func (t *Table) dropEmpty() {
	if len(t.rows) == 0 {
		return
	}
	for i := len(t.header) - 1; i >= 0; i-- {
		if !slices.ContainsFunc(t.rows, func(r []string) bool { return r[i] != "" }) {
			t.drop(i)
		}
	}
}

func (t *Table) drop(column int) {
	t.header = slices.Delete(t.header, column, column+1)
	for i, r := range t.rows {
		t.rows[i] = slices.Delete(r, column, column+1)
	}
}

// render returns the table's lines without trailing spaces. If tight is set, a single space separates the columns. If
// wrap is not nil, it configures one column to be wrapped.
func (t *Table) render(tight bool, wrap *table.ColumnConfig) []string {
	w := table.NewWriter()
	style := table.StyleLight
	style.Format.Header = text.FormatDefault
	style.Options.SeparateRows = false
	style.Options.DrawBorder = false
	style.Options.SeparateColumns = false
	if tight {
		style.Box.PaddingLeft = ""
	}
	w.SetStyle(style)
	w.AppendHeader(anyRow(t.header))
	var cfg []table.ColumnConfig
	for i, name := range t.header {
		if t.rightAligned[name] {
			cfg = append(cfg, table.ColumnConfig{Number: i + 1, Align: text.AlignRight, AlignHeader: text.AlignRight})
		}
	}
	if wrap != nil {
		cfg = append(cfg, *wrap)
	}
	w.SetColumnConfigs(cfg)
	for _, r := range t.rows {
		w.AppendRow(anyRow(r))
	}
	lines := strings.Split(w.Render(), "\n")
	for i, l := range lines {
		lines[i] = strings.TrimRight(l, " ")
	}
	return lines
}

func anyRow(cells []string) table.Row {
	out := make(table.Row, len(cells))
	for i, c := range cells {
		out[i] = c
	}
	return out
}
