package ingest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// columnKinds lists the column keys of a statement layout.
var columnKinds = []string{
	"payment", "refund", "reference", "modification", "amount", "credit", "debit", "currency", "date", "type", "status",
	"side", "original_amount", "original_currency", "payment_fallback", "order",
}

// rowClass classifies a row's type or status. If a layout lists a value in several classes, the class that
// comes first below applies.
type rowClass int

const (
	rowUnknown rowClass = iota
	rowPaid
	rowReturned
	rowReversed
	rowReview
	rowIgnored
)

// Complete reports whether the layout names all required columns.
func (l *Layout) Complete() bool { return l.check() == nil }

func (l *Layout) check() error {
	if err := checkKeys(l.Columns, columnKinds); err != nil {
		return err
	}
	has := func(kind string) bool { return l.Columns[kind] != "" }
	for _, kind := range []string{"payment", "date"} {
		if !has(kind) {
			return fmt.Errorf("no %s column is configured; specify it with --column %s=NAME, or use --layout", kind, kind)
		}
	}
	switch {
	case !has("currency") && l.Currency == "":
		return errors.New("no currency column is configured; specify it with --column currency=NAME, or pass --currency")
	case has("amount") == (has("credit") && has("debit")):
		return errors.New("configure either one amount column (--column amount=NAME) or both a credit and a debit column")
	}
	return nil
}

func (l *Layout) options() table.Options {
	opt := table.Options{BareQuotes: true, SkipRows: l.skipRows}
	// A data row has a date. The minimum length rules out summary rows, which may have a row count in that column.
	opt.IsData = func(r *table.Row) bool {
		return len(r.Get("date")) >= len("4.3.26") && strings.ContainsFunc(r.Get("date"), unicode.IsDigit)
	}
	for _, kind := range columnKinds {
		if name := l.Columns[kind]; name != "" {
			opt.Columns = append(opt.Columns, l.headings.column(kind, name))
		}
	}
	return opt
}

// valueFormats holds the formats of amounts, dates and statuses inferred for a file.
type valueFormats struct {
	numbers table.Numbers
	dates   table.Dates
	// booksNo has the positions of the status columns in which "no" is not a failure.
	booksNo map[int]bool
}

// bookingRows converts the rows of a CSV statement to bookings.
type bookingRows struct {
	*Layout
	*valueFormats
	table           *table.Reader
	sum             *StatementSum
	types, statuses map[string]rowClass
	purchaseTypes   map[string]rowClass
	statusColumns   []*statusColumn
	unknown         map[string]valueCounts // unrecognized values, by column
	shortest        map[string]int         // length of the shortest id or decimal part so far, by column
	skippedDays     period                 // period spanned by skipped rows
}

// readColumns parses a CSV statement. It continues after an ambiguous value so that the amount and date formats
// are inferred from all rows.
func readColumns(text io.Reader, l *Layout, formats *valueFormats, validating bool, sum *StatementSum, emit func(booking) error) error {
	t, err := table.NewReader(text, l.options())
	if err != nil {
		return err
	}
	sum.Columns = t.Mapping()
	r := &bookingRows{
		Layout: l, valueFormats: formats, table: t, sum: sum, unknown: map[string]valueCounts{"type": {}, "status": {}}, shortest: map[string]int{},
		types:    classify[rowClass](l.Paid, l.Returned, l.Reversed, l.Review, l.Ignored),
		statuses: classify[rowClass](l.statuses.Booked, nil, nil, l.statuses.Review, l.statuses.Ignored),
	}
	r.purchaseTypes = classify[rowClass](l.purchases.Paid, l.purchases.Returned)
	if len(r.statuses) > 0 {
		maps.Copy(r.statuses, classify[rowClass](l.Booked))
	}
	r.statusColumns = r.findStatusColumns()
	unread, unmapped := r.findUnreadColumns(), r.findUnmappedColumns()
	err = eachRow(t, validating, func(row *table.Row) error {
		if r.isOwnPurchase(row) {
			r.skip(row, row.Get("type")+" (own purchase)")
			return nil
		}
		if !r.isBooking(row) {
			return nil
		}
		b, err := r.booking(row)
		switch {
		case !r.statusAllows(row, b.GetReturned()): // before the error, because a failed row may lack its amount or date
			return nil
		case err != nil:
			return err
		case b.AmountMinor == 0:
			r.skip(row, "zero amount")
			return nil
		}
		unread.add(row, b)
		unmapped.add(row, b, validating)
		return emit(b)
	})
	switch {
	case err != nil && !errors.Is(err, table.ErrAmbiguous):
		return err
	case len(r.unknown["type"]) > 0:
		return fmt.Errorf("it has rows of unknown types: %v; classify them with --paid, --returned or --ignore, or in a layout file", r.unknown["type"])
	case len(r.unknown["status"]) > 0:
		return fmt.Errorf("it has rows of unknown statuses: %v; name those whose money has moved with --booked, or list them under statuses in a layout file", r.unknown["status"])
	}
	maps.Copy(sum.Skipped, t.Skipped)
	sum.Warnings = t.Warnings()
	statusErr := r.judgeStatusColumns()
	r.judgeUnmappedColumns(unmapped)
	if sum.Bookings == 0 {
		sum.extendPeriod(r.skippedDays.from, r.skippedDays.to)
	}
	return cmp.Or(err, statusErr, r.checkUnreadColumns(unread))
}

// maxProblems is the number of bad rows after which the validation of a file stops.
const maxProblems = 1000

// RowErrors holds the errors of several rows. Its own message is that of the first.
type RowErrors []error

func (e RowErrors) Error() string { return e[0].Error() }

// eachRow calls visit for each row. It stops at a malformed row or an error from visit, unless it is validating the
// file. It returns the first ErrAmbiguous only after the last row, and only if there is no other error.
func eachRow(t *table.Reader, validating bool, visit func(*table.Row) error) (ambiguous error) {
	var problems RowErrors
	for len(problems) == 0 || validating && len(problems) < maxProblems {
		row, err := t.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		switch {
		case err != nil:
			return err
		case row.Err != nil:
			err = row.Annotate("", row.Err)
		default:
			err = visit(row)
		}
		if errors.Is(err, table.ErrAmbiguous) {
			ambiguous = cmp.Or(ambiguous, err)
		} else if err != nil {
			problems = append(problems, err)
		}
	}
	switch len(problems) {
	case 0:
		return ambiguous
	case 1:
		return problems[0]
	}
	return problems
}

// isBooking reports whether a row's type and status make it a booking. It counts any other row as unknown, needing
// review, or skipped.
func (r *bookingRows) isBooking(row *table.Row) bool {
	for _, column := range [...]string{"type", "status"} {
		if !r.table.Has(column) || column == "status" && len(r.statuses) == 0 {
			continue
		}
		value, classes, label := row.Get(column), r.types, row.Get("type")
		if column == "status" {
			classes, label = r.statuses, statusLabel(row, value)
		}
		switch classes[table.Fold(value)] {
		case rowUnknown:
			r.unknown[column].add(value)
		case rowReview:
			r.review(row, label)
		case rowIgnored:
			r.skip(row, label)
		default:
			continue
		}
		return false
	}
	return true
}

// review records a row that is not booked, as unclear if it names a payment.
func (r *bookingRows) review(row *table.Row, label string) {
	if row.Get("payment") == "" {
		r.skip(row, label)
		return
	}
	r.sum.addUnclear(Reject{Line: row.Line, Order: strings.Clone(row.Get("payment")), Reason: fmt.Sprintf("a row of type %.60q refers to the payment but was not booked", label)})
}

// skip records a row that is not booked: it counts the row under the given label and notes its date.
func (r *bookingRows) skip(row *table.Row, label string) {
	r.sum.ignore(label)
	if day, err := r.dates.Day(row.Get("date")); err == nil {
		r.skippedDays.add(day, day)
	}
}

func (r *bookingRows) booking(row *table.Row) (b booking, err error) {
	payment := "payment"
	if row.Get(payment) == "" {
		payment = "payment_fallback"
	}
	for _, kind := range [...]string{payment, "refund", "reference", "modification"} {
		if err := row.Cell(kind).CheckID(kind, r.KeepIDs); err != nil {
			return b, row.Annotate(kind, err)
		}
	}
	if err := r.checkTruncation(row); err != nil {
		return b, err
	}
	class := rowUnknown
	if r.table.Has("type") {
		class = r.types[table.Fold(row.Get("type"))]
	}
	reference, refund := row.Get("reference"), row.Get("refund")
	if class != rowPaid {
		reference = cmp.Or(row.Get("modification"), reference)
	} else if refund == "0" { // placeholder for "no refund"
		refund = ""
	}
	b.line, b.StatementBooking = row.Line, &cofferv1.StatementBooking{
		PaymentId: strings.Clone(row.Get(payment)), RefundId: strings.Clone(refund), ChannelReference: strings.Clone(reference),
		Currency: currencyOf(row, r.Currency), Reversal: class == rowReversed,
	}

	// Without its order, a booking is still found by its payment.
	if id := row.Get("order"); row.Cell("order").CheckID("order", r.KeepIDs) == nil && ledger.CheckID("order", id) == nil {
		b.OrderId = strings.Clone(id)
	}

	b.day, err = r.dates.Day(row.Get("date"))
	if err != nil {
		err = row.Annotate("date", err)
	}
	var amountErr error
	b.AmountMinor, b.Returned, amountErr = r.amount(row, b.Currency, class == rowReturned)
	return b, cmp.Or(err, amountErr, r.readSide(row, b), r.readOriginal(row, b))
}

// readSide sets the direction of a booking, if a column gives it.
func (r *bookingRows) readSide(row *table.Row, b booking) error {
	if !r.table.Has("side") {
		return nil
	}

	isDebit, ok := table.Side(row.Get("side"))
	if !ok {
		return row.Annotate("side", fmt.Errorf("side %.40q is unknown (allowed: credit and debit, CR and DR, C and D, H and S, Bij and Af, + and -)", row.Get("side")))
	}

	b.Returned = isDebit
	return nil
}

// readOriginal sets the amount of a booking before its conversion, if the row has one.
func (r *bookingRows) readOriginal(row *table.Row, b booking) (err error) {
	currency := strings.Clone(strings.ToUpper(row.Get("original_currency")))
	if currency == "" || currency == b.Currency || row.Get("original_amount") == "" {
		return nil
	}
	b.OriginalCurrency = currency
	if b.OriginalAmountMinor, _, err = r.parseAmount(row.Cell("original_amount"), currency); err != nil {
		return row.Annotate("original_amount", err)
	}
	return nil
}

// parseAmount returns the absolute value of an amount in minor units, and its sign.
func (r *bookingRows) parseAmount(c table.Cell, currency string) (minor int64, negative bool, err error) {
	scale := table.InMajorUnits
	switch {
	case r.MinorUnits && r.hundredths:
		scale = table.InHundredths
	case r.MinorUnits:
		scale = table.InMinorUnits
	}

	minor, err = r.numbers.Read("amount", c, currency, scale)
	return max(minor, -minor), minor < 0, err
}

// currencyOf returns a row's currency, or fallback, in upper case.
func currencyOf(row *table.Row, fallback string) string {
	return strings.Clone(strings.ToUpper(norm.NFKC.String(cmp.Or(row.Get("currency"), fallback))))
}

// amount returns a row's amount and direction. Either the credit or the debit column must be empty or zero, unless
// the row's type marks it as returned.
func (r *bookingRows) amount(row *table.Row, currency string, returned bool) (minor int64, isReturn bool, err error) {
	kinds := []string{"amount"}
	if !r.table.Has("amount") {
		kinds = []string{"credit", "debit"}
	}
	allEmpty := row.Get(kinds[0])+row.Get("debit") == ""
	for _, kind := range kinds {
		if row.Get(kind) == "" && !allEmpty {
			continue
		}
		n, negative, err := r.parseAmount(row.Cell(kind), currency)
		switch {
		case err != nil:
			return 0, false, row.Annotate(kind, err)
		case n != 0 && minor != 0 && !returned:
			return 0, false, row.Annotate(kind, fmt.Errorf("amount %.40q conflicts with %.40q in the other column; one of them must be empty or zero", row.Get("debit"), row.Get("credit")))
		case n != 0:
			minor, isReturn = n, returned || (kind == "debit") != negative
		}
	}
	return minor, isReturn, nil
}

// checkTruncation rejects a file that looks truncated: it has no final line break, and its last cell is shorter than
// all others in that column. Only id and amount columns are checked, because a truncated value in another column
// fails to parse.
func (r *bookingRows) checkTruncation(row *table.Row) error {
	for i, kind := range [...]string{"payment", "amount", "credit", "debit"} {
		text := row.Get(kind)
		if text == "" {
			continue
		}
		if i > 0 { // for an amount, measure only the decimal part
			text = strings.TrimLeft(text, "+-0123456789")
			text = text[max(0, strings.LastIndexAny(text, ".,")):]
		}
		n := utf8.RuneCountInString(text)
		if shortest, ok := r.shortest[kind]; !ok || n < shortest {
			if r.shortest[kind] = n; ok && row.EndsFile(kind) {
				return row.Annotate(kind, fmt.Errorf("its last line is unterminated, and %.40q may be truncated; if the file is complete, end it with a line break", row.Get(kind)))
			}
		}
	}
	return nil
}
