//go:build long

package totals

import "slices"

// files is what the provider's statement and the shop's order file say about a history. It follows from the events and
// the shop's books, not from Coffer's view of the order.
type files struct {
	statement []row

	// state is empty while the order is open. The order file knows no disputes, and its discount is net of refunds.
	state                    string
	paid, refunded, discount int
}

// The states of an order file.
const (
	filePaid      = "paid"
	fileRefunded  = "refunded"
	fileCancelled = "cancelled"
)

// row is a row of a statement, with one of Stripe's categories. A debit has a negative amount.
type row struct {
	category, reference string
	payment, amount     int
	// day is relative to today.
	day int
}

var reversalCategories = map[string]string{"refund": "refund_failure", "dispute": "dispute_reversal"}

// isVoid reports whether an event cancels an authorization, which therefore never appears in a statement.
func (e event) isVoid() bool { return e.kind == reverses && !e.keep }

func (b *books) wasVoided(payment int) bool {
	return b.has(func(r giveback) bool { return r.isVoid() && r.payment == payment })
}

// history returns the position after each event, oldest first.
func (at *position) history() []*position {
	if at.previous == nil {
		return nil
	}
	return append(at.previous.history(), at)
}

// since returns the part of the history that follows an earlier position.
func (at *position) since(earlier *position) []*position {
	return at.history()[len(earlier.history()):]
}

func filesOf(end *position) files {
	f := files{statement: statementOf(end), discount: discountOf(end)}
	for _, r := range f.statement {
		switch r.category {
		case "charge":
			f.paid += r.amount
		case "refund", "refund_failure":
			f.refunded -= r.amount
		}
	}

	cancels := func(e event) bool { return e.kind == releases || e.isVoid() }
	switch {
	case end.books.isCancelled():
		f.state, f.discount = fileRefunded, 0
	case f.paid > 0:
		f.state = filePaid
	case slices.ContainsFunc(end.events(), cancels):
		f.state = fileCancelled
	}
	return f
}

// statementOf has a row for each change in what the shop has of a captured payment.
func statementOf(end *position) (rows []row) {
	for _, at := range end.history() {
		for id := range at.books.payments {
			moved := at.books.standing(id) - at.previous.books.standing(id)
			if moved != 0 && !end.books.wasVoided(id) {
				rows = append(rows, rowOf(at, id, moved))
			}
		}
	}
	return rows
}

func rowOf(at *position, payment, amount int) row {
	e := at.last
	if e.kind == pays {
		return row{"charge", "ch_" + paymentID(payment), payment, amount, 0}
	}

	category := "refund"
	if at.books.refunds[e.refund].kind == reverses {
		category = "dispute"
	}
	if e.kind == undoes {
		category = reversalCategories[category]
	}
	return row{category, refundID(e.refund), payment, amount, 0}
}

// discountOf returns the coupon of the last cart that was paid, less the refunds since.
func discountOf(end *position) (discount int) {
	var gross [maxRevision + 1]int
	for _, at := range end.history() {
		switch e := at.last; {
		case e.kind == holds:
			gross[e.revision] = e.benefits[coupon] + at.books.refundedDiscount()
		case e.kind == pays && !end.books.wasVoided(e.payment):
			discount = gross[e.revision]
		}
	}
	return discount - end.books.refundedDiscount()
}

func (b *books) refundedDiscount() (sum int) {
	for _, r := range b.refunds {
		if !r.undone {
			sum += r.benefits[coupon]
		}
	}
	return sum
}
