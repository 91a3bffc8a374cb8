package table

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/currency"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/files/internal/workbook"
)

// Cell is a cell of a row. That of a workbook also knows its type.
type Cell struct {
	// Text is what the cell displays.
	Text string

	typed  workbook.Cell
	row    *Row
	column int
}

// At returns the cell at a position.
func (r *Row) At(i int) Cell {
	c := Cell{Text: r.Cells[i], row: r, column: i}
	if r.typed != nil {
		c.typed = r.typed[i]
	}
	return c
}

// Cell returns the cell of a column, which is empty if the table lacks the column.
func (r *Row) Cell(key string) Cell {
	if i, ok := r.reader.index[key]; ok {
		return r.At(i)
	}
	return Cell{}
}

// Name returns a name such as B2, or "" outside a workbook.
func (c Cell) Name() string {
	if c.row == nil || c.row.typed == nil {
		return ""
	}
	return workbook.CellName(c.column+1, c.row.Line)
}

// IsCopy reports whether the cell is merged with the one above it.
func (c Cell) IsCopy() bool { return c.typed.Copy }

// IsSum reports whether the cell has a formula that adds up its column.
func (c Cell) IsSum() bool { return c.typed.Sum }

// Period returns the length of a date that is shown as a month or a year, or else 0.
func (c Cell) Period() (months int) {
	switch c.typed.Kind {
	case workbook.Month:
		return 1
	case workbook.Year:
		return 12
	default:
		return 0
	}
}

func (c Cell) isDate() bool { return c.typed.Kind == workbook.Date || c.Period() > 0 }

// Check rejects a formula that was never calculated.
func (c Cell) Check() error {
	if c.typed.Kind == workbook.Uncalculated {
		return fmt.Errorf("the formula in cell %s was never calculated; recalculate the workbook in a spreadsheet, and save it", c.Name())
	}
	return nil
}

// CheckID is like the function CheckID, and also rejects an ID that a spreadsheet has turned into a date.
func (c Cell) CheckID(field string, keepDamaged bool) error {
	if c.isDate() && !keepDamaged {
		return fmt.Errorf("%s %q in cell %s is a date, to which a spreadsheet converts text such as MAR10; "+
			"format the column as text and enter it again, or pass --keep-ids if this is the ID", field, c.Text, c.Name())
	}
	return CheckID(field, c.Text, keepDamaged)
}

// Exact returns the cells for a copy of the row as text. The amount in the given column is as it is stored.
func (r *Row) Exact(key string) []string {
	c := r.Cell(key)
	if c.typed.Kind != workbook.Number || c.typed.Copy || strings.Contains(c.Text, "%") {
		return r.Cells
	}

	cells := slices.Clone(r.Cells)
	cells[c.column] = c.typed.Stored
	if _, decimals, _ := strings.Cut(c.typed.Stored, "."); len(decimals) == 3 {
		cells[c.column] += "0" // so that the point cannot be taken for a thousands separator
	}
	return cells
}

// shownNumber splits a text around its only number.
var shownNumber = regexp.MustCompile(`^(\D*)(\d+(?:\.\d+)?)(\D*)$`)

// Unrounded returns Text with up to six decimals that a workbook's format hides: 12.5% for a cell that shows 13%.
func (c Cell) Unrounded() string {
	if c.typed.Kind != workbook.Number {
		return c.Text
	}
	parts := shownNumber.FindStringSubmatch(c.Text)
	stored, err := strconv.ParseFloat(c.typed.Stored, 64)
	if parts == nil || err != nil {
		return c.Text
	}
	shown, _ := strconv.ParseFloat(parts[2], 64)

	// The format 0% multiplies by 100, but 0"%" does not.
	factors := []float64{1}
	if strings.Contains(c.Text, "%") {
		factors = []float64{100, 1}
	}

	const millionths = 1e6
	for _, factor := range factors {
		exact := math.Abs(stored) * factor
		switch hidden := math.Abs(exact - shown); {
		case hidden < 1/millionths:
			return c.Text
		case hidden < 1:
			return parts[1] + strconv.FormatFloat(math.Round(exact*millionths)/millionths, 'f', -1, 64) + parts[3]
		}
	}
	return c.Text
}

// Scale is the unit of a column of amounts.
type Scale int

// Scales. See [Numbers.Amount], [Numbers.Minor] and [Numbers.Hundredths].
const (
	InMajorUnits Scale = iota
	InMinorUnits
	InHundredths
)

// Read returns the signed amount of a cell in minor units. A workbook's number counts as it is stored, whatever its
// format, and says nothing about the decimal mark of amounts that are text.
func (n *Numbers) Read(field string, c Cell, currency string, scale Scale) (minor int64, err error) {
	text := c.Text
	if c.typed.Kind == workbook.Number {
		text, n = c.rounded(currency, scale), new(NewNumbers(false, true))
	}

	if err = c.checkAmount(currency); err != nil {
		err = fmt.Errorf("%s %.40q %w", field, c.Text, err)
	} else {
		minor, err = n.readText(field, text, currency, scale)
	}

	if err != nil && c.Name() != "" {
		return 0, fmt.Errorf("cell %s: %w", c.Name(), err)
	}
	return minor, err
}

func (n *Numbers) readText(field, text, currency string, scale Scale) (int64, error) {
	if scale == InMajorUnits {
		minor, negative, err := n.Amount(field, text, currency)
		if negative {
			minor = -minor
		}
		return minor, err
	}

	parse := n.Minor
	if scale == InHundredths {
		parse = n.Hundredths
	}
	minor, err := parse(text, currency)
	if err != nil {
		return 0, fmt.Errorf("%s %.40q %w", field, text, err)
	}
	return minor, nil
}

// checkAmount rejects a workbook's cell whose value is not the amount of its row.
func (c Cell) checkAmount(unit string) error {
	switch {
	case c.typed.Copy && c.typed.Stored != "0":
		return errors.New("is merged over several rows, and may be meant for each or for all together; give each row its own amount")
	case c.isDate():
		return errors.New("is a date, to which a spreadsheet converts text such as 12.05; format the column as a number and enter it again")
	case c.typed.Kind != workbook.Number:
		return nil
	case strings.Contains(c.Text, "%"):
		return errors.New("is a percentage, not an amount")
	}

	sign := strings.TrimFunc(c.Text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsSymbol(r) })
	meant := symbols[sign]
	if _, err := currency.ParseISO(sign); err == nil && sign == strings.ToUpper(sign) {
		meant = []string{sign}
	}

	if base, _, _ := strings.Cut(unit, "/"); meant != nil && !slices.Contains(meant, base) {
		return fmt.Errorf("has the sign %s, but the currency is %s", sign, unit)
	}
	return nil
}

// noise is the largest error of binary arithmetic that is removed without a warning.
var noise = big.NewRat(1, 1e10)

// rounded returns a number without the digits below the minor unit. Halves are rounded away from zero.
func (c Cell) rounded(unit string, scale Scale) string {
	digits := 0
	if scale == InMajorUnits {
		digits = ledger.Digits(unit)
	}

	const maxStoredBytes = 400 // of the smallest float
	stored := c.typed.Stored
	_, decimals, _ := strings.Cut(stored, ".")
	if len(decimals) <= digits || len(stored) > maxStoredBytes || !allDigits(decimals) {
		return stored
	}

	exact, ok := new(big.Rat).SetString(stored)
	if !ok {
		return stored
	}
	text := exact.FloatString(digits)
	difference, _ := new(big.Rat).SetString(text)
	if difference.Sub(difference, exact).Abs(difference).Cmp(noise) <= 0 {
		return text
	}

	// Decimals that are shown where there can be none suggest that the unit is wrong. The parser rejects them.
	countsUnits := scale != InMajorUnits || digits == 0 && len(unit) > 3
	if countsUnits && strings.Contains(c.Text, ".") {
		return stored
	}

	c.row.reader.noteRounding(c, text)
	return text
}

// rounding counts the amounts that were rounded.
type rounding struct {
	count int
	// example describes the first, and last names the latest cell.
	example, last string
}

func (r *Reader) noteRounding(c Cell, result string) {
	if r.rounding.count == 0 {
		r.rounding.example = fmt.Sprintf("%s in cell %s to %s", c.typed.Stored, c.Name(), result)
	}
	if r.rounding.last != c.Name() {
		r.rounding.count++
	}
	r.rounding.last, c.row.wasRounded = c.Name(), true
}

// WasRounded reports whether [Numbers.Read] has rounded an amount of the row.
func (r *Row) WasRounded() bool { return r.wasRounded }

// Warnings describes what the rows so far hold beyond what a spreadsheet shows.
func (r *Reader) Warnings() (warnings []string) {
	if r.Hidden > 0 {
		warnings = append(warnings, fmt.Sprintf("hidden rows that are read like the others: %d", r.Hidden))
	}
	if r.rounding.count > 0 {
		warnings = append(warnings, fmt.Sprintf("amounts rounded to the minor unit: %d, such as %s", r.rounding.count, r.rounding.example))
	}
	return warnings
}

// continuesMerge reports whether all that is read of a row belongs to the row above.
func (r *Row) continuesMerge() (continues bool) {
	for _, i := range r.reader.index {
		switch c := r.At(i); {
		case c.IsCopy():
			continues = true
		case c.Text != "":
			return false
		}
	}
	return continues
}

// checkCells returns the error of the first column that is read and has no value.
func (r *Row) checkCells() error {
	for _, column := range r.reader.opt.Columns {
		if err := r.Cell(column.Key).Check(); err != nil {
			return err
		}
	}
	return nil
}
