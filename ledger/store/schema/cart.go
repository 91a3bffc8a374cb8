package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// PaymentCarts is the sub-table of the carts that payments cover (format 3):
//
//	m, tenant, 16, h(order), order, payment
//
// A cart is written once, when its payment starts. It has a separate row so that status reports do not rewrite it.
const PaymentCarts = 16

// CartsOf returns the key prefix of the carts of an order's payments.
func (s *Keys) CartsOf(tenant, order string) Key {
	return s.payments(tenant, PaymentCarts).Uint(uint64(byte(ledger.Hash64(0, tenant, order)))).Str(order)
}

// Cart returns the key of a payment's cart.
func (s *Keys) Cart(tenant, order, payment string) Key { return s.CartsOf(tenant, order).Str(payment) }

// ReadCart parses a key built by Cart.
func (s *Keys) ReadCart(k []byte) (tenant, order, payment string, err error) {
	r := s.Read(k, TablePayment)
	tenant = r.Str()
	r.expect(PaymentCarts)
	r.Uint() // h(order)
	order, payment = r.Str(), r.Str()
	return tenant, order, payment, r.End()
}

// EncodeCart encodes a cart.
func EncodeCart(c fact.Cart) []byte {
	var e enc
	e.u(CodecVersion)
	e.lines(c)
	return e
}

// DecodeCart decodes a cart.
func DecodeCart(v []byte) (fact.Cart, error) {
	d := newDec(v)
	c := d.lines()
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
		_, _, id, err := s.ReadCart(row.Key)
		if err == nil {
			carts[id], err = DecodeCart(row.Value)
		}
		if err != nil {
			return nil, Corrupt("cart of payment "+id, err)
		}
	}
	return carts, nil
}
