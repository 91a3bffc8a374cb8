package terminal

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

// Wrapping never makes a text column narrower than any of these: minWrapWidth, the column's original width divided by
// maxShrinkFactor, and the column's longest word.
const (
	minWrapWidth    = 12
	maxShrinkFactor = 3
)

// fit renders the table within maxWidth. It tries, in order: tighter column spacing, moving values common to all rows
// into a heading, wrapping a text column, moving the widest columns below their rows, and one line per value. A table
// with a single row goes straight to one line per value, which is easiest to read.
func (t *Table) fit(maxWidth int) []string {
	if len(t.rows) == 1 {
		return t.vertical()
	}
	narrowed, shared := t.extractCommon(maxWidth)
	lines := narrowed.render(true, nil)
	if excess := widest(lines) - maxWidth; excess > 0 {
		wrap := narrowed.wrapColumn(excess)
		if wrap == nil {
			return t.fold(maxWidth)
		}
		lines = narrowed.render(true, wrap)
	}
	if len(shared) == 0 {
		return lines
	}
	return append(wrapLines("all rows: "+strings.Join(shared, ", "), maxWidth), lines...)
}

func (t *Table) clone() *Table {
	c := &Table{screen: t.screen, header: slices.Clone(t.header), rightAligned: t.rightAligned}
	for _, r := range t.rows {
		c.rows = append(c.rows, slices.Clone(r))
	}
	return c
}

// extractCommon removes values that all rows share until the table fits, and returns the narrowed table and the
// removed values. It removes constant columns from right to left.
func (t *Table) extractCommon(maxWidth int) (narrowed *Table, shared []string) {
	narrowed = t.clone()
	fits := func() bool { return widest(narrowed.render(true, nil)) <= maxWidth }
	for i := len(t.header) - 1; i > 0 && !fits(); i-- { // keep the first column, which identifies the row
		value := narrowed.rows[0][i]
		if !slices.ContainsFunc(narrowed.rows, func(r []string) bool { return r[i] != value }) {
			shared = append(shared, t.header[i]+" "+value)
			narrowed.drop(i)
		}
	}
	return narrowed, shared
}

// widest returns the display width of the longest line.
func widest(lines []string) int {
	width := 0
	for _, l := range lines {
		width = max(width, text.StringWidthWithoutEscSequences(l))
	}
	return width
}

// wrapLines wraps words to maxWidth and returns the lines. It never splits a word, which could be an ID or an amount.
func wrapLines(words string, maxWidth int) []string {
	maxWidth = max(maxWidth, widest(strings.Fields(words)))
	lines := strings.Split(text.WrapSoft(words, maxWidth), "\n")
	for i, l := range lines {
		lines[i] = strings.TrimRight(l, " ")
	}
	return lines
}

// wrapColumn returns a configuration that makes the widest text column narrower by excess characters. It returns nil if
// the column would become too narrow to read, or if a word would have to be split, since the word could be an amount.
func (t *Table) wrapColumn(excess int) *table.ColumnConfig {
	column, colWidth, longestWord := -1, 0, 0
	for i, h := range t.header {
		hasSpaces, width, wordWidth := false, 0, 0
		cells := []string{h}
		for _, r := range t.rows {
			hasSpaces = hasSpaces || strings.Contains(r[i], " ")
			cells = append(cells, r[i])
		}
		for _, cell := range cells {
			width, wordWidth = max(width, widest([]string{cell})), max(wordWidth, widest(strings.Fields(cell)))
		}
		if hasSpaces && width > colWidth {
			column, colWidth, longestWord = i, width, wordWidth
		}
	}
	if column < 0 || colWidth-excess < max(minWrapWidth, colWidth/maxShrinkFactor, longestWord) {
		return nil
	}
	return &table.ColumnConfig{Number: column + 1, WidthMax: colWidth - excess, WidthMaxEnforcer: text.WrapSoft}
}

// fold moves the widest text columns to lines below their rows until the rest fits, so that a list with several long
// IDs keeps its amounts in columns.
func (t *Table) fold(maxWidth int) []string {
	rest := t.clone()
	below := make([][]string, len(t.rows))
	for widest(rest.render(true, nil)) > maxWidth {
		column := rest.widestText()
		if column == 0 {
			return t.vertical()
		}

		for n, r := range rest.rows {
			below[n] = append(t.labelled("    "+rest.header[column]+": ", r[column]), below[n]...)
		}
		rest.drop(column)
	}

	const headerLines = 2
	lines := rest.render(true, nil)
	for n, values := range slices.Backward(below) {
		lines = slices.Insert(lines, headerLines+n+1, values...)
	}
	return lines
}

// widestText returns the widest left-aligned column after the first, or 0. Of equal columns, it returns the last.
func (t *Table) widestText() (column int) {
	most := 0
	for i, h := range t.header {
		for _, r := range t.rows {
			if width := widest(r[i : i+1]); i > 0 && !t.rightAligned[h] && width >= most {
				column, most = i, width
			}
		}
	}
	return column
}

// vertical renders one line per value, with a blank line between rows.
func (t *Table) vertical() (out []string) {
	for n, r := range t.rows {
		if n > 0 {
			out = append(out, "")
		}
		for i, h := range t.header {
			out = append(out, t.labelled(fmt.Sprintf(" %-*s  ", widest(t.header), h), r[i])...)
		}
	}
	return out
}

// labelled renders a value beside its label, wrapped to the screen. An empty value has no lines.
func (t *Table) labelled(label, value string) (lines []string) {
	if value == "" {
		return nil
	}

	for _, part := range wrapLines(value, t.screen.width()-len(label)) {
		lines = append(lines, label+part)
		label = strings.Repeat(" ", len(label))
	}
	return lines
}
