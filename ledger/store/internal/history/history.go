// Package history reads and writes the history of an order (see package revision) within one transaction attempt.
package history

import (
	"bytes"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ReadReservations starts reading an order's reservations, and one more if it has too many.
func ReadReservations(keys *schema.Keys, r kv.Reader, tenant, id string) kv.Rows {
	return r.Range(keys.OrderPrefix(tenant, id).All(), kv.RangeOptions{Limit: order.MaxReservations + 1})
}

// ReadPlaces starts reading every place in which an order's row or history can be.
func ReadPlaces(keys *schema.Keys, r kv.Reader, tenant, id string) schema.OrderRows {
	return schema.OrderRows{
		Row:          r.Get(keys.Order(tenant, id)),
		Reservations: ReadReservations(keys, r, tenant, id),
		History:      r.Range(keys.HistoryOf(tenant, id).All(), kv.RangeOptions{}),
	}
}

// Rows is the stored history of one order, for a transaction that may change it.
type Rows struct {
	keys       *schema.Keys
	tenant, id string
	read       kv.Rows
	stored     []kv.KeyValue
	// refunds is the number of refunds that were read, and claims the result of claimsOf at that time.
	refunds int
	claims  []string
}

// Of returns the history of an order, and reads nothing yet.
func Of(keys *schema.Keys, tenant, id string) Rows { return Rows{keys: keys, tenant: tenant, id: id} }

// IsInline reports whether an order's row, which may be nil, holds its history.
func IsInline(row *order.Row) bool { return row != nil && row.InlineHistory != "" }

// Prefetch issues the read of the history's own rows on first use. Wait needs it unless the history is inline.
func (s *Rows) Prefetch(r kv.Reader) {
	if s.read == nil {
		s.read = r.Range(s.keys.HistoryOf(s.tenant, s.id).All(), kv.RangeOptions{})
	}
}

// Wait returns the history. row is the order's row, or nil if it has none.
func (s *Rows) Wait(row *order.Row) (*revision.History, error) {
	h, err := s.decode(row)
	if err != nil {
		return nil, err
	}

	if row != nil {
		h.Accepted, h.Decided = row.Accepted, row.Revision
	}
	s.refunds, s.claims = len(h.Refunds), claimsOf(h)
	return h, nil
}

func (s *Rows) decode(row *order.Row) (_ *revision.History, err error) {
	if IsInline(row) {
		return schema.ReadInlineHistory(row)
	}

	s.stored, _, err = s.read.Wait()
	if err != nil {
		return nil, err
	}
	return s.keys.DecodeHistory(s.stored)
}

// Write stores h. If inline is set and h fits, it goes into the order's row. Write reports whether it has changed that
// row, which the caller must then store.
func (s *Rows) Write(tx kv.Tx, h *revision.History, row *order.Row, inline bool) (rowChanged bool) {
	before := row.InlineHistory
	if inline {
		row.InlineHistory = schema.InlineHistory(row, h)
	}

	if IsInline(row) {
		s.replace(tx, nil)
	} else {
		s.replace(tx, s.keys.HistoryRows(s.tenant, s.id, h))
	}
	return row.InlineHistory != before
}

// replace writes the differences between rows and those that are stored.
func (s *Rows) replace(tx kv.Tx, rows []kv.KeyValue) {
	find := func(list []kv.KeyValue, key []byte) int {
		return slices.IndexFunc(list, func(row kv.KeyValue) bool { return bytes.Equal(row.Key, key) })
	}
	for _, old := range s.stored {
		if find(rows, old.Key) < 0 {
			tx.Clear(old.Key)
		}
	}
	for _, row := range rows {
		if i := find(s.stored, row.Key); i < 0 || !bytes.Equal(s.stored[i].Value, row.Value) {
			tx.Set(row.Key, row.Value)
		}
	}
	s.stored = rows
}

// Order is an order's row and history, for a transaction that runs no commands on the order.
type Order struct {
	// History is set by Wait.
	History *revision.History
	// Overfull is set by Wait if the order has more than [order.MaxReservations]. Its row and history may then be
	// missing, since their carrier may not have been read.
	Overfull bool

	places  schema.OrderRows
	rows    Rows
	row     *order.Row          // nil if the order has none
	carrier *ledger.Reservation // nil unless the row is inline

	// found is the order as it was read or last stored. It is nil unless keepsLog is set and the order is paid.
	keepsLog bool
	found    *order.Observation
}

// ReadOrder starts reading an order's row and history.
func ReadOrder(keys *schema.Keys, r kv.Reader, tenant, id string) *Order {
	o := &Order{places: ReadPlaces(keys, r, tenant, id), rows: Of(keys, tenant, id)}
	o.rows.read = o.places.History
	return o
}

// Reservations returns the order's read of [ReadReservations].
func (o *Order) Reservations() kv.Rows { return o.places.Reservations }

// Wait waits for the reads.
func (o *Order) Wait() error {
	reservations, _, err := o.places.Reservations.Wait()
	if err != nil {
		return err
	}
	o.Overfull = len(reservations) > order.MaxReservations

	s := &o.rows
	o.row, o.carrier, err = s.keys.AwaitOrder(s.tenant, s.id, o.places)
	if err != nil {
		return err
	}

	o.History, err = s.Wait(o.row)
	if err == nil {
		o.observe()
	}
	return err
}

// Benefits decodes the order's reservations.
func (o *Order) Benefits() (revision.Benefits, error) {
	rows, _, err := o.places.Reservations.Wait()
	if err != nil {
		return nil, err
	}

	reservations := make([]ledger.Reservation, len(rows))
	for i, row := range rows {
		res, err := o.rows.keys.DecodeReservationRow(row)
		if err != nil {
			return nil, err
		}
		reservations[i] = *res
	}
	return revision.BenefitsOf(reservations), nil
}

// Row returns the order's row, which is empty if it has none.
func (o *Order) Row() order.Row {
	if o.row == nil {
		return order.Row{Tenant: o.rows.tenant, ID: o.rows.id}
	}
	return *o.row
}

// Unsettled reports whether the order has a pending change, or work that a payment has left.
func (o *Order) Unsettled() bool { return o.row != nil && !o.row.Due.IsZero() }

// Record records a message about a payment. If that leaves work for the order, it makes the order due, so that the scanner
// does the work if nobody else has. An overfull order records nothing, so the payment becomes a case.
func (o *Order) Record(tx kv.Tx, now time.Time, m revision.Message) {
	if o.Overfull {
		return
	}

	_, work := o.History.Record(m)
	o.Store(tx, now, work)
}

// IsBlockedReversal reports whether r is a reversal that waits only because its benefits may not return.
func (o *Order) IsBlockedReversal(r *revision.Refund) (bool, error) {
	benefits, err := o.Benefits()
	if err != nil || o.Overfull {
		return false, err
	}
	return o.History.Standing(benefits).IsBlockedReversal(r), nil
}

// KeepBenefits counts the blocked reversal r without its benefits.
func (o *Order) KeepBenefits(tx kv.Tx, now time.Time, r *revision.Refund, person string) error {
	if o.Unsettled() { // the reversal may be about to fit
		return ledger.OrderIsPending(o.rows.id)
	}

	revision.KeepBenefits(o.History.Funding(), r)
	o.Store(tx, now, true, order.Act{Kind: order.KeptBenefits, By: person, Payment: r.Request.Payment})
	return nil
}

// Store writes the changes of the history, and makes the order due if they leave work. acts are for its log.
func (o *Order) Store(tx kv.Tx, now time.Time, work bool, acts ...order.Act) {
	o.log(tx, now, acts)
	o.rows.IndexPayments(tx, now, o.History)

	next := o.Row()
	changed := o.rows.Write(tx, o.History, &next, IsInline(o.row))
	if work && o.row != nil && !o.Unsettled() {
		next.Due = now.Add(order.ResumeAfter)
		changed = true
	}

	if changed {
		o.put(tx, &next)
	}
}

// put stores the order's row under its own key.
func (o *Order) put(tx kv.Tx, next *order.Row) {
	keys := o.rows.keys
	if o.carrier != nil {
		o.carrier.InlineOrder = ""
		tx.Set(keys.Reservation(o.carrier.Key), schema.AppendReservation(nil, o.carrier))
	}

	schema.Orders.Put(keys, tx, o.row, next)
	o.row, o.carrier = next, nil
}
