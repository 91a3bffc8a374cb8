package schema

import (
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// PaymentCarts is the number of the sub-table of TablePayment that holds [Carts]. It requires store format 3.
const PaymentCarts = 16

// Carts is the table of the benefits that payments have recorded before store format 11. Nothing writes or uses them any more,
// and only the audit reads them. Carts is declared as an Index for its key layout only.
var Carts = &Index[payment.Payment]{
	Name: "cart table", Layout: layout[payment.Payment](TablePayment, paymentTenant, PaymentCarts, paymentSlot, paymentOrder, paymentID),
}

// EncodeCart encodes a cart.
func EncodeCart(c []fact.Line) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.lines(c)
	return e
}

// DecodeCart decodes a cart.
func DecodeCart(v []byte) ([]fact.Line, error) {
	d := newDec(v)
	c := d.lines(fact.MaxLines)
	return c, d.end()
}
