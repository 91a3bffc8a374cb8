package ingest

import (
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// isOwnPurchase reports whether a row is a payment by the shop, or a refund to it. Such a row has the supplier's
// invoice number, which may equal the ID of one of the shop's payments.
func (r *bookingRows) isOwnPurchase(row *table.Row) bool {
	kind := table.Fold(row.Get("type"))
	class, listed := r.purchaseTypes[kind]
	if !listed || class != r.types[kind] { // a flag such as --returned overrides the layout
		return false
	}

	minor, isDebit, err := r.amount(row, currencyOf(row, r.Currency), false)
	b := booking{StatementBooking: &cofferv1.StatementBooking{Returned: isDebit}}
	if err != nil || minor == 0 || r.readSide(row, b) != nil {
		return false // the row is judged like any other
	}

	if b.Returned {
		return class == rowPaid
	}
	return class == rowReturned
}
