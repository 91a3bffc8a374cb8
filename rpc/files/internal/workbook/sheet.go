package workbook

import (
	"archive/zip"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

const maxMerges = 1 << 20

type sheet struct {
	*book
	name   string
	hidden bool
	part   *zip.File
}

// rawCell is the element c of a sheet. Rows and columns count from 1.
type rawCell struct {
	row, column, style   int
	kind, value, formula string
	hasValue, hasFormula bool
}

func (c *rawCell) name() string { return CellName(c.column, c.row) }

// CellName returns a name such as B2.
func CellName(column, row int) string {
	letters, _ := excelize.ColumnNumberToName(column)
	return letters + strconv.Itoa(row)
}

// visitor receives the elements of a sheet. Only cell is required.
type visitor struct {
	row   func(number int, hidden bool) error
	cell  func(*rawCell) error
	merge func(ref string) error
}

func (s sheet) walk(v visitor) error {
	if s.part == nil {
		return fmt.Errorf("its sheet %.40q is missing", s.name)
	}

	row, column := 0, 0
	return scan(s.part, func(in *scanner, e element) (err error) {
		switch name := e.Name.Local; {
		case name == "row" && in.parent() == "sheetData":
			if row, err = nextRow(row, e); err != nil {
				return err
			}
			column = 0
			if v.row != nil {
				return v.row(row, e.is("hidden"))
			}
		case name == "c" && in.parent() == "row":
			c := &rawCell{row: row, column: column + 1, style: e.number("s"), kind: e.attr("t")}
			if err := s.readCell(in, e, c); err != nil {
				return err
			}
			column = c.column
			return v.cell(c)
		case name == "mergeCell" && v.merge != nil:
			return v.merge(e.attr("ref"))
		}
		return nil
	})
}

func nextRow(previous int, e element) (int, error) {
	row := previous + 1
	if e.attr("r") != "" {
		row = e.number("r")
	}

	if row <= previous || row > excelize.TotalRows {
		return 0, fmt.Errorf("row %d is out of order or range", row)
	}
	return row, nil
}

// readCell consumes a cell's element.
func (s sheet) readCell(in *scanner, e element, c *rawCell) (err error) {
	if name := e.attr("r"); name != "" {
		if c.column, _, err = excelize.CellNameToCoordinates(name); err != nil {
			return err
		}
	}
	if c.column > excelize.MaxColumns {
		return fmt.Errorf("row %d has too many cells", c.row)
	}

	for depth := len(in.open); len(in.open) >= depth && err == nil; {
		if _, err = in.token(); err != nil || len(in.open) != depth+1 {
			continue
		}

		switch in.open[depth] {
		case "v", "is":
			c.hasValue = true
			c.value, err = in.text()
		case "f":
			c.hasFormula = true
			c.formula, err = in.text()
		}
	}
	if err != nil {
		return fmt.Errorf("cell %s: %w", c.name(), err)
	}

	if c.kind == "s" && c.value != "" {
		i, err := strconv.Atoi(strings.TrimSpace(c.value))
		if err != nil || i < 0 || i >= len(s.strings) {
			return fmt.Errorf("the text of cell %s is missing", c.name())
		}
		c.value = s.strings[i]
	}
	return nil
}

var errFound = errors.New("found")

func (s sheet) hasData() (bool, error) {
	err := s.walk(visitor{cell: func(c *rawCell) error {
		if strings.TrimSpace(c.value) != "" || c.hasFormula {
			return errFound
		}
		return nil
	}})

	if errors.Is(err, errFound) {
		return true, nil
	}
	return false, err
}

type position struct{ column, row int32 }

// outline is what has to be known before the first row is written.
type outline struct {
	width int
	// merges has the last row of each cell that is merged with those below it.
	merges map[position]int32
}

func (s sheet) outline() (*outline, error) {
	o := &outline{merges: map[position]int32{}}

	return o, s.walk(visitor{merge: o.addMerge, cell: func(c *rawCell) error {
		// Only a text can be empty.
		if c.hasFormula && c.value == "" && (!c.hasValue || c.kind == "" || c.kind == "n") {
			return fmt.Errorf("the formula in cell %s was never calculated", c.name())
		}

		if c.value != "" {
			o.width = max(o.width, c.column)
		}
		return nil
	}})
}

func (o *outline) addMerge(ref string) error {
	first, last, isRange := strings.Cut(ref, ":")
	if !isRange {
		return nil
	}

	column, top, firstErr := excelize.CellNameToCoordinates(first)
	_, bottom, lastErr := excelize.CellNameToCoordinates(last)
	if err := errors.Join(firstErr, lastErr); err != nil {
		return err
	}

	if bottom > top {
		o.merges[position{int32(column), int32(top)}] = int32(bottom)
	}
	if len(o.merges) > maxMerges {
		return fmt.Errorf("it has more than %d merged cells", maxMerges)
	}
	return nil
}

// typed applies a cell's type and format.
func (s sheet) typed(c *rawCell) (Cell, error) {
	style, err := s.formats.of(c.style)
	if err != nil {
		return Cell{}, err
	}

	switch c.kind {
	case "", "n":
	case "b":
		return Cell{Shown: strings.ToUpper(strconv.FormatBool(c.value == "1" || c.value == "true"))}, nil
	case "d":
		return isoCell(c.value, style), nil
	default:
		return textCell(c.value, style), nil
	}

	value, err := strconv.ParseFloat(strings.TrimSpace(c.value), 64)
	if isNumber := err == nil && !math.IsNaN(value) && !math.IsInf(value, 0); !isNumber {
		return Cell{Shown: c.value}, nil
	}

	cell, err := s.formats.number(value, style)
	cell.Sum = c.hasFormula && c.sumsColumn()

	// Libraries that cannot calculate store 0, and ask for a recalculation.
	if c.hasFormula && value == 0 && s.recalculates {
		cell.Kind = Uncalculated
	}
	return cell, err
}

var (
	// reference matches a cell or a range, and the end of its sheet's name if it has one.
	reference = regexp.MustCompile(`(!?)\$?\b([A-Z]{1,3})\$?\d+\b(?::\$?([A-Z]{1,3})\$?\d+\b)?`)
	// tableTotal matches the formula in the total row of a table.
	tableTotal = regexp.MustCompile(`^SUBTOTAL\(\d+,\w*\[[^]@#[]+][,)]`)
)

// sumsColumn reports whether a formula combines several cells of its own column, by any function. A single such cell is
// usual in a record, which may repeat or continue the one above.
func (c *rawCell) sumsColumn() bool {
	own, _ := excelize.ColumnNumberToName(c.column)

	cells := map[string]bool{}
	for _, m := range reference.FindAllStringSubmatch(c.formula, -1) {
		otherSheet, from, to := m[1] != "", m[2], m[3]
		switch {
		case otherSheet || from != own:
		case to == own:
			return true
		case to == "":
			cells[strings.ReplaceAll(m[0], "$", "")] = true
		}
	}
	return len(cells) > 1 || tableTotal.MatchString(c.formula)
}
