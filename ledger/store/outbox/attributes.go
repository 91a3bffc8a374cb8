package outbox

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// reservationsPerTx is the number of reservations that AddAttributes reads in one transaction.
const reservationsPerTx = 1024

// AddAttributes adds order attributes to events. Each event whose attempt has attributes is replaced, in the slice, by
// a copy that includes them.
//
// Attributes may be personal data, so blocks do not store them, and AddAttributes reads them from the reservations. An
// order is archived only after its events have been delivered, so its row is still in the store. If a row is
// unreadable, its events get no attributes; the audit reports the row.
func (s *Outbox) AddAttributes(ctx context.Context, events []*event.Event) error {
	for batch := range slices.Chunk(events, reservationsPerTx) {
		var orders []*event.Order
		err := s.db.Read(ctx, func(r kv.Reader) (err error) {
			orders, err = s.ordersOf(r, batch)
			return err
		})
		if err != nil {
			return err
		}
		for i, order := range orders {
			if order != nil {
				e := *batch[i]
				e.Order, batch[i] = order, &e
			}
		}
	}
	return nil
}

// ordersOf returns the order data for each event, or nil if it has none.
func (s *Outbox) ordersOf(r kv.Reader, events []*event.Event) ([]*event.Order, error) {
	keys, reads := make([]ledger.OrderKey, len(events)), make([]kv.Value, len(events))
	for i, e := range events {
		keys[i] = ledger.OrderKey{Tenant: e.Bucket.Budget.Tenant, Order: e.Entry.Order, Benefit: e.Entry.Benefit}
		if m := e.Milestone; m != nil && len(m.Benefits) > 0 {
			keys[i].Order, keys[i].Benefit = m.Order, m.Benefits[0].Benefit
		}
		if keys[i].Order != "" {
			reads[i] = r.Get(s.keys.Reservation(keys[i]))
		} else if e.Entry.Type == ledger.EntryNote && coupon.IsID(e.Entry.Correlation) {
			reads[i] = r.Get(s.keys.Code(keys[i].Tenant, e.Entry.Correlation))
		}
	}
	orders := make([]*event.Order, len(events))
	for i, read := range reads {
		if read == nil {
			continue
		}
		raw, _, err := read.Wait()
		if err != nil {
			return nil, err
		}
		if keys[i].Order == "" { // the note of a code, whose holder stands for the customer
			if c, err := schema.DecodeCode(keys[i].Tenant, events[i].Entry.Correlation, raw); err == nil && c.Holder != "" {
				orders[i] = &event.Order{Attributes: map[string]string{ledger.CustomerAttribute: c.Holder}}
			}
			continue
		}
		res, err := schema.DecodeReservation(keys[i], raw)
		if err != nil {
			continue
		}
		a := res.Attempt(events[i].Entry.Attempt)
		if events[i].Milestone != nil {
			a = revision.Latest(res)
		}
		if a != nil && len(a.Attributes) > 0 {
			orders[i] = &event.Order{Attributes: make(map[string]string, len(a.Attributes))}
			for _, attribute := range a.Attributes {
				orders[i].Attributes[attribute.Name] = attribute.Value
			}
		}
	}
	return orders, nil
}
