package schema

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// From format 5 on, the row of a new order is stored inline in one of its reservations, the carrier, which a change of
// the cart reads and writes anyway. The row moves to TableOrder for good when
//
//   - it no longer satisfies [FitsInline],
//   - a message about a payment changes it, or
//   - its carrier grows large or is archived.
//
// It is never in both places.

// FitsInline reports whether a reservation can carry an order's row. Such a row has no work and no personal data, so
// scanners and erasures need not find it.
func FitsInline(o *order.Row) bool {
	settled := o.Pending == nil && o.Due.IsZero()
	personal := len(o.Refusals)+len(o.Attributes) > 0 || o.Correlation != ""
	return settled && !personal && o.InlineHistory != ""
}

// PutInlineOrder is like [Table.Put] for an inline row. It returns the value for the carrier, which the caller must store.
func (s *Keys) PutInlineOrder(tx kv.Tx, old, next *order.Row) string {
	before := cmp.Or(old, &order.Row{})
	if reindexed := !before.Paid.Equal(next.Paid) || !before.Idle.Equal(next.Idle); reindexed { // saves building the keys
		Orders.reindex(tx, Orders.Footprint(s, old), Orders.Footprint(s, next))
	}
	return string(EncodeOrderRow(next))
}

// DecodeInlineOrder decodes the order's row that a reservation carries.
func DecodeInlineOrder(carrier *ledger.Reservation) (*order.Row, error) {
	o, err := DecodeOrderRow(carrier.Key.Tenant, carrier.Key.Order, []byte(carrier.InlineOrder))
	if err != nil {
		return nil, Corrupt("order "+ledger.Excerpt(carrier.Key.Order), err)
	}
	return o, nil
}

// MoveOrderOut moves the order's row that a reservation carries, if any, to TableOrder. The caller must then replace the
// stored reservation.
func (s *Keys) MoveOrderOut(tx kv.Tx, res *ledger.Reservation) {
	if res.InlineOrder == "" {
		return
	}

	tx.Set(s.Order(res.Key.Tenant, res.Key.Order), []byte(res.InlineOrder))
	res.InlineOrder = ""
}

// AwaitOrder returns an order's row, or nil if it has none, and its carrier if it is inline. It needs from.Row and
// from.Reservations.
func (s *Keys) AwaitOrder(tenant, id string, from OrderRows) (o *order.Row, carrier *ledger.Reservation, err error) {
	raw, exists, err := from.Row.Wait()
	if err != nil {
		return nil, nil, err
	}
	if exists {
		o, err = Orders.Decode(s, kv.KeyValue{Key: s.Order(tenant, id), Value: raw})
		return o, nil, err
	}

	carrier, err = s.awaitCarrier(from.Reservations)
	if carrier == nil {
		return nil, nil, err
	}
	o, err = DecodeInlineOrder(carrier)
	return o, carrier, err
}

// awaitCarrier returns the carrier among an order's reservations, or nil. It fails if a damaged one may be the carrier.
func (s *Keys) awaitCarrier(reservations kv.Rows) (*ledger.Reservation, error) {
	rows, _, err := reservations.Wait()
	if err != nil || !slices.ContainsFunc(rows, isInCart) {
		return nil, err
	}

	var damage error
	for _, row := range rows {
		res, err := s.DecodeReservationRow(row)
		if err == nil && res.InlineOrder != "" {
			return res, nil
		}
		damage = cmp.Or(damage, err)
	}
	return nil, damage
}

func isInCart(row kv.KeyValue) bool {
	var res ledger.Reservation
	readCartPrefix(row.Value, &res)
	return res.InCart
}
