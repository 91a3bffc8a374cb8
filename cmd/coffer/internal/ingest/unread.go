package ingest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Without a column of types, a positive amount is a payment and a negative one is a refund. A booking cannot be taken back,
// so the import stops if a column that no flag maps says otherwise. A fee of -2.69 would leave an order of 90.00
// underpaid, and a sale and a refund of 45.00, both without a sign, would count as 90.00 paid in.

// maxTypeBytes and maxTypes bound the values of a column that can be its rows' types.
const maxTypeBytes, maxTypes = 40, 1000

// unreadColumn is a column that may say what its rows are.
type unreadColumn struct {
	position int
	heading  string
	// isStatus is set for the column of statuses, and holdsTypes if the heading names the type of the row itself.
	isStatus, holdsTypes bool
	values               map[string]*cellValue
}

// cellValue describes the booked rows that have one value in a column.
type cellValue struct {
	hasCredit, hasDebit bool
	// line and payment are those of the first row. namesPayment is set if any row has a payment.
	line         int
	payment      string
	namesPayment bool
}

type unreadColumns []unreadColumn

func (r *bookingRows) findUnreadColumns() (columns unreadColumns) {
	for i, h := range r.sum.Columns {
		isStatus := h.Key == "status"
		if isStatus || r.isUnmapped(h) {
			holdsTypes := !isStatus && rowTypeHeading.MatchString(table.Fold(h.Name))
			columns = append(columns, unreadColumn{i, h.Name, isStatus, holdsTypes, map[string]*cellValue{}})
		}
	}
	return columns
}

// isUnmapped reports whether no flag or layout says what a column means.
func (r *bookingRows) isUnmapped(h table.Heading) bool {
	return h.Key == "" && !table.Among(h.Name, r.IgnoredColumns)
}

func (columns unreadColumns) add(row *table.Row, b booking) {
	for _, c := range columns {
		if c.position >= len(row.Cells) {
			continue
		}

		text := row.Cells[c.position]
		isFlag := text == "0" || text == "1"
		isIDOrRemark := len(text) > maxTypeBytes || !isFlag && strings.ContainsFunc(text, unicode.IsDigit)
		if isIDOrRemark && !c.holdsTypes {
			continue
		}

		text = ledger.Truncate(text, maxTypeBytes)
		value := c.values[text]
		if value == nil && len(c.values) == maxTypes {
			continue
		}
		if value == nil {
			value = &cellValue{line: row.Line, payment: b.PaymentId}
			c.values[strings.Clone(text)] = value
		}

		value.hasDebit = value.hasDebit || b.Returned
		value.hasCredit = value.hasCredit || !b.Returned
		value.namesPayment = value.namesPayment || b.PaymentId != ""
	}
}

// checkUnreadColumns returns an error for the first value whose rows may not be what they were booked as.
func (r *bookingRows) checkUnreadColumns(columns unreadColumns) error {
	for _, c := range columns {
		texts := slices.Sorted(maps.Keys(c.values))
		for _, text := range texts {
			if objection := r.objection(&c, text, texts); objection != "" {
				value := c.values[text]
				return fmt.Errorf("line %d: payment %.60q has %q in column %q, %s", value.line, value.payment, text, c.heading, objection)
			}
		}
	}
	return nil
}

// objection says why the rows with a value cannot be booked and what to do, or returns "". texts lists all of the
// column's values.
func (r *bookingRows) objection(c *unreadColumn, text string, texts []string) string {
	heading, word, value := table.Fold(c.heading), table.Fold(text), c.values[text]
	hasTypes := r.table.Has("type")
	goesBySign := !hasTypes && !r.table.Has("side") && r.table.Has("amount")

	mapTypes := howToMapTypes(c.heading)
	orIgnore := fmt.Sprintf("; pass --ignore-column %q only if it does not describe the row's money", c.heading)

	if c.isStatus {
		// Many reports put this status on the row of the payment. A file with negative rows gives its refunds their own.
		mayBeRefund := goesBySign && len(r.sum.WentBack) == 0 && returnedStatus.MatchString(word)
		if mayBeRefund && !table.Among(text, r.Booked) {
			return fmt.Sprintf("and may be a refund without a minus sign; if such rows are the payments, pass --booked %q, or else %s", text, mapTypes)
		}
		return ""
	}

	isAboutRow := !otherSubject.MatchString(heading)
	hasSales := table.Among("sale", texts)
	isUnsignedReturn := !value.hasDebit && !stateHeading.MatchString(heading) && namesReturn(heading, word, hasSales)

	mayHoldSides := isAboutRow && !r.table.Has("side") && !cardHeading.MatchString(heading)
	isUnsignedDebit := mayHoldSides && value.hasCredit && table.MeansDebit(c.heading, text, texts)

	switch {
	case namesTestMode(heading, word, texts):
		return "so it seems to come from test mode, in which no money moves; remove such rows" + orIgnore
	case !r.table.Has("currency") && namesOtherCurrency(c.heading, text, texts, r.Currency):
		return fmt.Sprintf("but would be booked in %s; pass --column currency=%q", strings.ToUpper(r.Currency), c.heading) + orIgnore
	case isAboutRow && namesUnpaid(heading, word):
		return fmt.Sprintf("so its money may not have moved; pass --column status=%q", c.heading) + orIgnore
	case isUnsignedDebit:
		return fmt.Sprintf("but no minus sign, and would count as a payment; pass --column side=%q, or else %s", c.heading, mapTypes) + orIgnore
	case hasTypes:
	case goesBySign && isUnsignedReturn:
		return "but no minus sign, and would count as a payment; " + mapTypes + orIgnore
	case c.holdsTypes && !typeFitsSigns(text, value), isAboutRow && value.namesPayment && namesOtherMoney(heading, text, value):
		return "which may be neither a payment nor a refund; " + mapTypes + orIgnore
	}
	return ""
}

func howToMapTypes(heading string) string {
	return fmt.Sprintf("pass --column type=%q, and classify its values with --paid, --returned and --ignore", heading)
}
