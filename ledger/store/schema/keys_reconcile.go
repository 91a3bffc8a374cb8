package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// tableReconcile holds the state of reconciliation:
//
//	r, 0, partition                       position in the partition's events
//	r, 1, time, tenant, order             marker: the order's payments or facts changed
//	r, 2, tenant, order                   order file line that caused a case
//	r, 3, tenant, funder, key, bucket     last entry whose event was reconciled
//	r, 4, h(order), time, tenant, order   marker of a changed order, spread over ChangedSlots ranges (format 3)
const tableReconcile = "r"

// Sub-tables of tableReconcile.
const (
	reconcileCursors = 0
	reconcileChanged = 1
	reconcileFiles   = 2
	reconcileSeen    = 3
	reconcileSpread  = 4
)

// ChangedSlots is the number of key ranges over which changed-order markers are spread. Marker keys increase with
// time, so with one range all writes would go to the same storage servers.
const ChangedSlots = 32

// OrderSlots is the number of shards of the reservation table. An order's reservations share a slot.
const OrderSlots = 256

// OrdersIn returns the range of a tenant's reservations in a slot.
func (s *Keys) OrdersIn(tenant string, slot uint64) kv.Range {
	return s.Table(TableReservation).Uint(slot).Str(tenant).All()
}

// ReconcileCursor returns the key of reconciliation's position in a partition's events.
func (s *Keys) ReconcileCursor(partition uint64) Key {
	return s.Table(tableReconcile).Uint(reconcileCursors).Uint(partition)
}

// SpreadChangedOrder returns the key of the marker that records a change to an order's payments or facts.
func (s *Keys) SpreadChangedOrder(at time.Time, tenant, order string) Key {
	return s.changedSlot(changedSlotOf(tenant, order)).Uint(keyMillis(at)).Str(tenant).Str(order)
}

func (s *Keys) changedSlot(slot uint64) Key {
	return s.Table(tableReconcile).Uint(reconcileSpread).Uint(slot)
}

func changedSlotOf(tenant, order string) uint64 {
	return ledger.Hash64(0, tenant, order) % ChangedSlots
}

// ChangedOrders returns the ranges of the markers that were written before a time, one for each slot.
func (s *Keys) ChangedOrders(before time.Time) []kv.Range {
	out := make([]kv.Range, ChangedSlots)
	for slot := range uint64(ChangedSlots) {
		k := s.changedSlot(slot)
		out[slot] = kv.Range{Begin: k.All().Begin, End: k.Uint(keyMillis(before))}
	}
	return out
}

// AllChangedOrders returns the range of all markers.
func (s *Keys) AllChangedOrders() kv.Range {
	return s.Table(tableReconcile).Uint(reconcileSpread).All()
}

// UnspreadChangedOrders returns the range of the markers of format 2, which have no slot.
func (s *Keys) UnspreadChangedOrders() kv.Range {
	return s.Table(tableReconcile).Uint(reconcileChanged).All()
}

// ReadChangedOrder parses a key built by SpreadChangedOrder, or one of UnspreadChangedOrders.
func (s *Keys) ReadChangedOrder(k []byte) (at time.Time, tenant, order string, err error) {
	r := s.Read(k, tableReconcile)
	sub, slot := r.Uint(), uint64(0)
	if sub == reconcileSpread {
		slot = r.Uint()
	}
	at = time.UnixMilli(int64(r.Uint())).UTC()
	tenant, order = r.Str(), r.Str()
	if r.Err == nil && sub != reconcileChanged && (sub != reconcileSpread || slot != changedSlotOf(tenant, order)) {
		r.Err = ErrKey
	}
	return at, tenant, order, r.End()
}

// OrderFile returns the key of an order's line from an imported order file.
func (s *Keys) OrderFile(tenant, order string) Key {
	return s.Table(tableReconcile).Uint(reconcileFiles).Str(tenant).Str(order)
}

// SeenEvents returns the key that records, for one bucket, the last entry whose event was reconciled.
func (s *Keys) SeenEvents(b ledger.BucketID) Key {
	return s.Table(tableReconcile).Uint(reconcileSeen).Bucket(b)
}

// Tags of a line that was compared with an order's account (format 7).
const (
	orderFileAccount tag = 1
	orderFilePayout  tag = 2
)

// EncodeOrderFile encodes an order's line from an imported order file.
func EncodeOrderFile(l *difference.Line) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(l.State))
	e.flag(l.Money)
	e.svarint(l.Paid)
	e.svarint(l.Refunded)
	e.str(l.Currency)
	e.uvarint(uint64(len(l.Benefits)))
	for _, b := range l.Benefits {
		e.str(b.Benefit)
		e.svarint(b.Amount)
	}
	e.tagged(orderFileAccount, l.Version != 0, func() {
		e.uvarint(l.Version)
		e.flag(l.IncludesWallets)
		e.flag(l.FullyRefunded)
	})
	e.tagged(orderFilePayout, l.Version != 0 && l.PayoutPending, func() { e.flag(l.PayoutPending) })
	return e
}

// DecodeOrderFile decodes a value written by EncodeOrderFile.
func DecodeOrderFile(v []byte) (*difference.Line, error) {
	d := newDec(v)
	l := &difference.Line{State: difference.State(d.bounded(255)), Money: d.flag(), Paid: d.svarint(), Refunded: d.svarint(), Currency: d.str()}
	for range d.bounded(fact.MaxLines) {
		l.Benefits = append(l.Benefits, fact.Line{Benefit: d.str(), Amount: d.svarint()})
	}
	d.tagged(orderFileAccount, func() { l.Version, l.IncludesWallets, l.FullyRefunded = d.uvarint(), d.flag(), d.flag() })
	d.tagged(orderFilePayout, func() { l.PayoutPending = d.flag() })
	if !l.State.Valid() {
		d.fail(ErrValue)
	}
	return l, d.end()
}

// EncodeSeen encodes a single number, such as the sequence number of the last entry seen, or a timestamp.
func EncodeSeen(n uint64) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(n)
	return e
}

// DecodeSeen decodes a value written by EncodeSeen. An empty value yields 0.
func DecodeSeen(v []byte) (uint64, error) {
	if len(v) == 0 {
		return 0, nil
	}
	d := newDec(v)
	n := d.uvarint()
	return n, d.end()
}
