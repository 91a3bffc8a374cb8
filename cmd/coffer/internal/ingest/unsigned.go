package ingest

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Without a column of types or sides, only the amount's sign gives a row's direction. A sale and a refund of 45.00, both
// without a sign, would count as 90.00 paid in, so the import stops at a column that says otherwise.
// The patterns match text that table.Fold has normalized.
var (
	typeHeading  = regexp.MustCompile(`type|kind|category|event|^(trans)?action$|operation|typ$|art$|vorgang|tipo|soort|类型`)
	sideHeading  = regexp.MustCompile(`^((transaction|entry)?type|kind|side|direction|[cd]r?/?[cd]r?|s/?h|收/?支)$|credit.*debit|debit.*credit|soll.*haben`)
	stateHeading = regexp.MustCompile(`status|state|reason|policy`)

	returnName = regexp.MustCompile(`^(partial|full|payment|teil)?(` + returnWords + `)$`)
	returnType = regexp.MustCompile(returnWords + `|^(return(ed)?|reversal|void|dispute|creditnote)$`)
	debitSide  = regexp.MustCompile(`^(d|dr|dbit|debit|out|outgoing|soll|支出)$`)
	// notAReturn matches money that comes in again, as in "chargeback reversal", and "non-refundable".
	notAReturn = regexp.MustCompile(`.revers|revers.*(refund|chargeback)|fail|won$|refundable|^no`)
)

const returnWords = `refund|chargeback|(rück)?erstattung|rücklastschrift|rückzahlung|e?storno|remboursement|reembolso|devolución|` +
	`rimborso|terugbetaling|退款`

// maxTypeBytes and maxTypes bound the values of a column that can be its rows' types.
const maxTypeBytes, maxTypes = 40, 1000

// unreadColumn is a column that may hold the rows' types.
type unreadColumn struct {
	position int
	heading  string
	isStatus bool
	// hasDebit says for each value whether any of its rows is negative.
	hasDebit map[string]bool
}

type unreadColumns []unreadColumn

// findUnreadColumns returns nil if the layout gives the direction of a row.
func (r *bookingRows) findUnreadColumns() (columns unreadColumns) {
	if r.table.Has("type") || r.table.Has("side") || !r.table.Has("amount") {
		return nil
	}

	for i, h := range r.sum.Columns {
		isStatus := h.Key == "status"
		mayBeType := h.Key == "" && !stateHeading.MatchString(table.Fold(h.Name))
		if isStatus || mayBeType {
			columns = append(columns, unreadColumn{position: i, heading: h.Name, isStatus: isStatus, hasDebit: map[string]bool{}})
		}
	}
	return columns
}

func (columns unreadColumns) add(row *table.Row, isDebit bool) {
	for _, c := range columns {
		if c.position >= len(row.Cells) {
			continue
		}

		value := row.Cells[c.position]
		hasDebit, known := c.hasDebit[value]

		isNew := !known && len(value) <= maxTypeBytes && len(c.hasDebit) < maxTypes
		isFirstDebit := known && isDebit && !hasDebit
		if isNew || isFirstDebit {
			c.hasDebit[strings.Clone(value)] = isDebit
		}
	}
}

// check rejects a kind of return of which no row is negative.
func (columns unreadColumns) check() error {
	for _, c := range columns {
		values := slices.Sorted(maps.Keys(c.hasDebit))
		hasSales := table.Among("sale", values)

		for _, value := range values {
			if !c.isStatus && !c.hasDebit[value] && namesReturn(table.Fold(c.heading), table.Fold(value), hasSales) {
				return fmt.Errorf("its rows with %q have no minus sign, and would count as payments; "+
					"pass --column type=%q, and classify that column's values with --paid and --returned", value, c.heading)
			}
		}
	}
	return nil
}

// warnings is like check for the status "refunded", which many reports put on the row of the payment.
func (columns unreadColumns) warnings() (all []string) {
	for _, c := range columns {
		for _, value := range slices.Sorted(maps.Keys(c.hasDebit)) {
			if c.isStatus && !c.hasDebit[value] && table.Fold(value) == "refunded" {
				all = append(all, fmt.Sprintf("the rows with %q count as payments; if they are the refunds themselves, "+
					"their orders will look overpaid, so refund nothing, and pass --column type=%q in future", value, c.heading))
			}
		}
	}
	return all
}

func namesReturn(heading, value string, hasSales bool) bool {
	switch {
	case returnName.MatchString(value):
		return true
	case value == "credit": // a bank's credit comes in, but that of a card processor undoes a sale
		return hasSales
	case debitSide.MatchString(value):
		return sideHeading.MatchString(heading)
	}
	return typeHeading.MatchString(heading) && returnType.MatchString(value) && !notAReturn.MatchString(value)
}
