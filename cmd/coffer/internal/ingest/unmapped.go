package ingest

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// A capture of 45.00 and its settlement would count as 90.00 paid in, although each alone is a payment. This file only looks
// at whether the rows of a payment differ.

// Doubt is the finding that the incoming rows of a payment differ in an unmapped column of types or statuses. They may
// be two captures, but may also be steps or fees of one.
type Doubt struct {
	// Payments holds the PaymentHash of each such payment.
	Payments map[uint64]bool
	// Text describes the first such payment, and says how to map the column.
	Text string
}

// unmappedColumn is a column of types or statuses that the layout does not name.
type unmappedColumn struct {
	position int
	heading  string
	isStatus bool
	// values lists the column's values in the order of their first booking, and numbers is its index.
	values  []string
	numbers map[string]uint16
	// first has the number of the value in each payment's first incoming row, by PaymentHash.
	first map[uint64]uint16
	// differing has the payments with another value in a later incoming row. example describes the first of them.
	differing map[uint64]bool
	example   string
}

type unmappedColumns []*unmappedColumn

func (r *bookingRows) findUnmappedColumns() (columns unmappedColumns) {
	for i, h := range r.sum.Columns {
		isStatus := h.Key == "status" && !r.table.Has("status")
		isType := r.isUnmapped(h) && !r.table.Has("type") && typeHeading.MatchString(table.Fold(h.Name))
		if isStatus || isType {
			columns = append(columns, &unmappedColumn{
				position: i, heading: h.Name, isStatus: isStatus,
				numbers: map[string]uint16{}, first: map[uint64]uint16{}, differing: map[uint64]bool{},
			})
		}
	}
	return columns
}

// add notes the values of a booked row. It compares the rows of a payment only while the file is validated.
func (columns unmappedColumns) add(row *table.Row, b booking, validating bool) {
	isPayment := b.PaymentId != "" && !b.Returned && !b.Reversal

	for _, c := range columns {
		if c.position >= len(row.Cells) {
			continue
		}

		number, ok := c.numberOf(row.Cells[c.position])
		if ok && isPayment && validating {
			c.compare(b.PaymentId, number)
		}
	}
}

// numberOf returns the number of a value, or false if the value is no type or status.
func (c *unmappedColumn) numberOf(value string) (uint16, bool) {
	// A type may be a code such as T0006. Longer values with digits belong to columns such as "Event ID".
	const maxCodeBytes = 5
	isIDOrDate := len(value) > maxCodeBytes && strings.ContainsFunc(value, unicode.IsDigit)
	if isIDOrDate || len(value) > maxTypeBytes {
		return 0, false
	}

	key := table.Fold(value)
	number, known := c.numbers[key]
	if known || len(c.values) == maxTypes {
		return number, known
	}

	number = uint16(len(c.values))
	c.numbers[strings.Clone(key)] = number
	c.values = append(c.values, strings.Clone(value))
	return number, true
}

// compare checks the value of an incoming row against that of its payment's first one.
func (c *unmappedColumn) compare(payment string, number uint16) {
	hash := PaymentHash(payment)
	first, known := c.first[hash]
	if !known {
		c.first[hash] = number
		return
	}
	if first == number {
		return
	}

	c.differing[hash] = true
	if c.example == "" {
		c.example = fmt.Sprintf("payment %.60q has rows with %q and %q in column %q, and both count as money paid in",
			payment, c.values[first], c.values[number], c.heading)
	}
}

// judgeUnmappedColumns sets the statement's doubt, and adds a warning for the case that the ledger agrees with the rows.
func (r *bookingRows) judgeUnmappedColumns(columns unmappedColumns) {
	for _, c := range columns {
		holdsPlaces := c.isStatus && r.sum.Columns[c.position].Key == ""
		if holdsPlaces || len(c.differing) == 0 {
			continue
		}

		advice := r.howToMap(c)
		r.sum.addDoubt(c.differing, c.example+"; "+advice)
		r.sum.Warnings = append(r.sum.Warnings, fmt.Sprintf("column %q is not mapped, so rows with %s are booked alike; %s", c.heading, c.shownValues(), advice))
	}
}

func (s *StatementSum) addDoubt(payments map[uint64]bool, text string) {
	if s.Doubt == nil {
		s.Doubt = &Doubt{Payments: map[uint64]bool{}, Text: text}
	}
	for hash := range payments {
		s.Doubt.Payments[hash] = true
	}
}

func (r *bookingRows) howToMap(c *unmappedColumn) string {
	if r.table.Has("type") {
		return fmt.Sprintf("pass --column status=%q, or classify its values under statuses in a layout file", c.heading)
	}
	return howToMapTypes(c.heading)
}

func (c *unmappedColumn) shownValues() string {
	const most = 5

	var shown []string
	for _, value := range c.values[:min(most, len(c.values))] {
		shown = append(shown, fmt.Sprintf("%q", value))
	}
	if len(c.values) > most {
		shown = append(shown, "…")
	}
	return strings.Join(shown, ", ")
}
