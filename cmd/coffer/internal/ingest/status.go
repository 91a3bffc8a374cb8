package ingest

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// A provider's list of payments includes declined attempts, so statuses are read even if no layout lists them.
// The patterns match text that table.Fold has normalized.
var (
	// statusHeading leaves out the status of anything but the row's own money, such as "CVC status" or "Order status".
	statusHeading = regexp.MustCompile(`^(payment(intent)?|transaction(al)?|txn?|charge|capture|settlement|booking|refund|` +
		`zahlungs|transaktions|buchungs|交易|支付|退款)?` +
		`(status|state|result|outcome|success|ergebnis|statut|état|estado|stato|esito|situação|状态)(code|text|description)?$`)

	failedStatus = regexp.MustCompile(`fail|declin|denied|refus|reject|cancel|void|expir|block|abandon|abort|error|timed?out|` +
		`incomplete|(un|not)(paid|success|captured|complete|approved|authori)|^requires|^false$|` +
		`fehlgeschlagen|abgelehnt|abgebrochen|storniert|[eé]chou|[eé]chec|annul|fall[ií][dt]|rechaz|recus|falh|rifiut|mislukt|geweigerd|失败`)

	// bookedStatus includes the later states of a payment, such as refunded, because its money did arrive.
	bookedStatus = regexp.MustCompile(`^` + statusSubject + `(ok|true|yes|noerror|paid|succeeded|success(ful)?|completed?|captured|settled|cleared|booked|posted|` +
		`available|processed|approved|(partially)?refunded|disputed|reversed|` +
		`bezahlt|gebucht|erfolgreich|abgeschlossen|payé|réussi|pagado|pago|pagato|betaald|(交易|支付|退款)?成功)` + statusSubject + `$`)

	// laterStatus says what has happened after a payment. A file may leave the status of all other rows empty.
	laterStatus = regexp.MustCompile(`refunded|disputed|reversed`)

	aboutReturn = regexp.MustCompile(`refund|chargeback|dispute|reversal|退款`)
)

// statusColumn is a column of statuses that the layout does not classify.
type statusColumn struct {
	position int
	heading  string
	// named is set if the user has mapped the column.
	named bool
	// failed has the codes that built-in layouts ignore under this heading, such as PayPal's D.
	failed []string
	// unknown counts the values that say neither that the money has moved nor that it has not.
	unknown valueCounts
	// hasStatus is set once a value has shown that the column holds no places.
	hasStatus bool
	// saysMoved is set once a value has said that a row's money has moved.
	saysMoved bool
	// empty counts the rows without a status, and firstEmpty is the line of the first.
	empty, firstEmpty int
}

// findStatusColumns returns the columns to judge by their words, and marks them as read in the mapping.
func (r *bookingRows) findStatusColumns() (columns []*statusColumn) {
	named := r.table.Has("status")
	if named && len(r.statuses) > 0 {
		return nil
	}

	for i, h := range r.sum.Columns {
		isStatus := r.isUnmapped(h) && statusHeading.MatchString(table.Fold(h.Name))
		if named {
			isStatus = i == r.table.Index("status")
		}
		if !isStatus {
			continue
		}

		column := &statusColumn{position: i, heading: h.Name, named: named, unknown: valueCounts{}}
		for _, l := range Layouts {
			if table.Fold(l.Columns["status"]) == table.Fold(h.Name) {
				column.failed = append(column.failed, l.statuses.Ignored...)
			}
		}
		columns = append(columns, column)
		r.sum.Columns[i].Key = "status"
	}
	return columns
}

// statusAllows reports whether the status columns let a row be booked. It counts any other row as skipped or unclear.
func (r *bookingRows) statusAllows(row *table.Row, isDebit bool) bool {
	// A row of a type such as refund_failure is the money that moved because of the failure.
	if len(r.statusColumns) == 0 || strings.Contains(table.Fold(row.Get("type")), "fail") {
		return true
	}

	isConfirmed := false
	for _, column := range r.statusColumns {
		status := table.Fold(row.Cells[column.position])
		saysMoved := bookedStatus.MatchString(status) && !laterStatus.MatchString(status)

		column.hasStatus = column.hasStatus || namesStatus(status)
		column.saysMoved = column.saysMoved || saysMoved
		isConfirmed = isConfirmed || saysMoved
	}

	for _, column := range r.statusColumns {
		value := row.Cells[column.position]
		status := table.Fold(value)

		switch {
		case bookedStatus.MatchString(status), table.Among(value, r.Booked):
		case !isDebit && aboutReturn.MatchString(table.Fold(column.heading)+status):
			// A payment stays paid if its refund fails.
		case status == "" && isConfirmed:
		case status == "":
			column.empty++
			column.firstEmpty = cmp.Or(column.firstEmpty, row.Line)
		case failedStatus.MatchString(status), table.Among(value, column.failed), status == "no" && !r.booksNo[column.position]:
			r.skip(row, statusLabel(row, value))
			return false
		case column.named:
			r.review(row, statusLabel(row, value))
			return false
		default:
			column.unknown.add(value)
		}
	}
	return true
}

// statusLabel returns the label under which a row is counted if its status keeps it from being booked.
func statusLabel(row *table.Row, status string) string {
	return strings.TrimSpace(row.Get("type") + " (" + status + ")")
}

// judgeStatusColumns decides, after the last row, which columns hold statuses, and rejects the unknown ones. Even "pending"
// has two meanings: a bank has not got the money yet, whereas Stripe has, but cannot pay it out yet.
func (r *bookingRows) judgeStatusColumns() (err error) {
	for _, column := range r.statusColumns {
		holdsPlaces := !column.named && !column.hasStatus && placeHeading.MatchString(table.Fold(column.heading))

		switch {
		case holdsPlaces:
			r.booksNo[column.position], r.sum.Columns[column.position].Key = true, ""
		case len(column.unknown) > 0 && err == nil:
			err = fmt.Errorf("column %q has unknown statuses: %v; name those whose money has moved with --booked, "+
				"and pass --column status=%[1]q to leave the others out, or --ignore-column %[1]q if it holds no statuses", column.heading, column.unknown)
		case column.empty > 0 && column.saysMoved && err == nil: // beside only "Failed", an empty cell is how the file says "Paid"
			err = fmt.Errorf("column %q is empty in %d of the rows, first on line %d, whereas others say that their money has moved; "+
				"fill in the status or remove those rows, or pass --booked=- if their money has moved too", column.heading, column.empty, column.firstEmpty)
		}
	}
	return err
}
