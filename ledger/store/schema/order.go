package schema

import (
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// OrderRows holds the pending reads of an order's rows. If Reservations is nil, only payments and facts are decoded,
// and Carts may be nil too.
type OrderRows struct{ Reservations, Payments, Facts, Carts kv.Rows }

// DecodeOrder waits for the reads of an order and decodes them into o.
func (s *Keys) DecodeOrder(o *difference.Order, from OrderRows) (err error) {
	if o.Payments, err = Payments.DecodeAll(s, from.Payments); err != nil {
		return err
	}
	if o.Facts, err = Facts.DecodeAll(s, from.Facts); err != nil || from.Reservations == nil {
		return err
	}
	rows, _, err := from.Reservations.Wait()
	if err != nil {
		return err
	}
	for _, row := range rows {
		res, err := s.DecodeReservationRow(row)
		if err != nil {
			return err
		}
		o.Reservations = append(o.Reservations, *res)
	}
	o.Carts, err = s.DecodeCartRows(from.Carts)
	return err
}
