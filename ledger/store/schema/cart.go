package schema

import (
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// PaymentCarts is the number of the sub-table of TablePayment that holds [Carts]. It requires store format 3.
const PaymentCarts = 16

// Carts is the table of carts: the benefits that each payment covers. A cart is written once, when its payment starts.
// The cart has its own row so that status reports, which rewrite the payment, do not rewrite the cart. Carts is
// declared as an Index for its key layout only. It is not among Payments.Indexes, because a cart cannot be derived from
// its payment.
var Carts = &Index[payment.Payment]{
	Name: "cart table", Layout: layout[payment.Payment](TablePayment, paymentTenant, PaymentCarts, paymentSlot, paymentOrder, paymentID),
}

// CartsOf returns the key prefix of the carts of an order's payments.
func (s *Keys) CartsOf(tenant, order string) Key {
	return Carts.Prefix(s, tenant, orderSlot(tenant, order), order)
}

// Cart returns the key of a payment's cart.
func (s *Keys) Cart(tenant, order, id string) Key { return s.CartsOf(tenant, order).Str(id) }

// EncodeCart encodes a cart.
func EncodeCart(c fact.Cart) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.lines(c)
	return e
}

// DecodeCart decodes a cart.
func DecodeCart(v []byte) (fact.Cart, error) {
	d := newDec(v)
	c := d.lines(fact.MaxLines)
	return c, d.end()
}

// DecodeCartRows waits for a CartsOf range read and returns the carts by payment ID.
func (s *Keys) DecodeCartRows(pending kv.Rows) (map[string]fact.Cart, error) {
	rows, _, err := pending.Wait()
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	carts := make(map[string]fact.Cart, len(rows))
	for _, row := range rows {
		p, err := Carts.Parse(s, row.Key)
		if err == nil {
			carts[p.ID], err = DecodeCart(row.Value)
		}
		if err != nil {
			return nil, Corrupt("cart of payment "+p.ID, err)
		}
	}
	return carts, nil
}
