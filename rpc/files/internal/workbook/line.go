package workbook

import "strings"

// Kind is the type of a cell's value.
type Kind byte

// Kinds of cells.
const (
	Text   Kind = 0
	Number Kind = 'n'
	// Date also covers a time of day. Month and Year are the first day of one, shown without the day.
	Date  Kind = 'd'
	Month Kind = 'm'
	Year  Kind = 'y'
	// Uncalculated is a formula with a placeholder for its result.
	Uncalculated Kind = 'u'
)

// Cell is a cell of a sheet.
type Cell struct {
	Kind Kind
	// Shown is what the cell displays, without what depends on the viewer's locale: dates are in ISO 8601, and numbers
	// have a decimal point and no thousands separators.
	Shown string
	// Stored is the value of a Number in decimal notation.
	Stored string
	// Copy is set below the first row of a merged cell, and Sum for a formula that adds up the cell's own column.
	Copy, Sum bool
}

// A row is written as one line, whose structure is in control characters that no cell can contain:
//
//	line = (visibleRow | hiddenRow) cell {nextCell cell}
//	cell = [nextPart kind flags stored nextPart] shown
const (
	visibleRow = "\x1e\x01"
	hiddenRow  = "\x1e\x02"
	nextCell   = "\x1f"
	nextPart   = "\x1c"

	// The flags are added to noFlags.
	noFlags  = '0'
	copyFlag = 1
	sumFlag  = 2
)

var (
	escaper   = strings.NewReplacer("\r\n", "\x1d", "\r", "\x1d", "\n", "\x1d", "\x1c", " ", "\x1d", " ", "\x1e", " ", "\x1f", " ")
	unescaper = strings.NewReplacer("\x1d", "\n")
)

func appendLine(line []byte, cells []Cell, hidden bool) []byte {
	start := visibleRow
	if hidden {
		start = hiddenRow
	}
	line = append(line, start...)

	for i, c := range cells {
		if i > 0 {
			line = append(line, nextCell...)
		}
		line = c.appendTo(line)
	}
	return append(line, '\n')
}

func (c Cell) appendTo(line []byte) []byte {
	flags := byte(noFlags)
	if c.Copy {
		flags += copyFlag
	}
	if c.Sum {
		flags += sumFlag
	}

	if c.Kind != Text || flags != noFlags {
		line = append(line, nextPart[0], byte(c.Kind), flags)
		if c.Stored != c.Shown {
			line = append(line, c.Stored...)
		}
		line = append(line, nextPart...)
	}
	return append(line, escaper.Replace(c.Shown)...)
}

// ParseLine returns the cells of a line that [Convert] wrote, or nil for any other line.
func ParseLine(line string) (cells []Cell, hidden bool) {
	hidden = strings.HasPrefix(line, hiddenRow)
	if !hidden && !strings.HasPrefix(line, visibleRow) {
		return nil, false
	}

	cells = make([]Cell, 0, strings.Count(line, nextCell)+1)
	for text := range strings.SplitSeq(line[len(visibleRow):], nextCell) {
		cells = append(cells, parseCell(text))
	}
	return cells, hidden
}

func parseCell(text string) (c Cell) {
	if rest, isTyped := strings.CutPrefix(text, nextPart); isTyped && len(rest) > 2 {
		flags := rest[1] - noFlags
		c.Kind, c.Copy, c.Sum = Kind(rest[0]), flags&copyFlag != 0, flags&sumFlag != 0
		c.Stored, text, _ = strings.Cut(rest[2:], nextPart)
	}

	c.Shown = unescaper.Replace(text)
	if c.Kind == Number && c.Stored == "" {
		c.Stored = c.Shown
	}
	return c
}
