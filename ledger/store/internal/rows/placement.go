package rows

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// This file reads and writes an order's row, which is either inline in a reservation or has its own key; see
// [schema.FitsInline].

// maxCarrierBytes is the size above which a reservation gives up the order's row. Its receipts alone may fill a value.
const maxCarrierBytes = 8 << 10

// Placement says which parts of an order need no read of their own.
type Placement struct{ InlineRow, InlineHistory bool }

// Placement returns where the order was read from or, after Flush, where it is stored.
func (o *Order) Placement() Placement {
	return Placement{
		InlineRow:     o.carrier != nil && o.carrier.Value.InlineOrder != "",
		InlineHistory: o.InlineHistory != "",
	}
}

// PrefetchPlaces issues the reads of the rows and histories that are not expected to be inline, one table after the
// other. If an expectation is wrong, Load takes further round trips.
func (s *Rows) PrefetchPlaces(expected func(*Order) Placement) {
	var withTable []*Order
	for _, o := range s.sortedOrders {
		p := expected(o)
		if !p.InlineRow {
			o.stored.Prefetch(s.tx, cell.Serializable)
		}
		if !p.InlineHistory {
			withTable = append(withTable, o)
		}
	}

	for _, o := range withTable {
		o.history.Prefetch(s.tx)
	}
}

// loadRow loads the row of an order whose reservations are loaded.
func (s *Rows) loadRow(o *Order) (err error) {
	if o.carrier != nil {
		var row *order.Row
		row, err = schema.DecodeInlineOrder(&o.carrier.Value)
		o.stored.Fill(row, cell.Serializable)
	} else {
		err = o.stored.Load(s.tx, cell.Serializable, func(raw []byte) (*order.Row, error) {
			return schema.Orders.Decode(s.keys, kv.KeyValue{Key: o.stored.Key, Value: raw})
		})
	}

	if !history.IsInline(o.stored.Value) {
		o.history.Prefetch(s.tx)
	}
	return err
}

// putRow stores an order's row. It may change a reservation, so those are written afterwards.
func (s *Rows) putRow(o *Order) {
	fits := schema.FitsInline(&o.Row)
	if fits && !o.stored.Exists {
		o.carrier = s.chooseCarrier(o)
	}

	inline := ""
	if fits && o.carrier != nil {
		inline = s.keys.PutInlineOrder(s.tx, o.stored.Value, &o.Row)
	} else {
		schema.Orders.Put(s.keys, s.tx, o.stored.Value, &o.Row)
	}

	if o.carrier != nil {
		o.carrier.Value.InlineOrder = inline
		o.carrier.Dirty = true
	}
}

// chooseCarrier returns the first reservation of a cart that is written anyway and is no placeholder, or nil.
func (s *Rows) chooseCarrier(o *Order) *Row {
	for _, res := range o.Benefits {
		if row := s.rows[res.Key]; row.Dirty && res.InCart && len(res.Attempts) > 0 {
			return row
		}
	}
	return nil
}

// encode encodes a reservation into buf, without the order's row if the two have grown too large.
func (s *Rows) encode(buf []byte, res *ledger.Reservation) []byte {
	buf = schema.AppendReservation(buf[:0], res)
	if len(buf) <= maxCarrierBytes || res.InlineOrder == "" {
		return buf
	}

	s.keys.MoveOrderOut(s.tx, res)
	return schema.AppendReservation(buf[:0], res)
}
