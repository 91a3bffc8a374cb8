package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// IndexPayments brings the keys of h in [schema.Commits] up to date. Call it before Write.
func (s *Rows) IndexPayments(tx kv.Tx, now time.Time, h *revision.History) {
	for i := range h.Payments {
		p := &h.Payments[i]
		needsKey := p.Outcome == revision.Succeeded && !p.Anonymous && !p.IsRegistered()
		if p.Indexed || !needsKey || !h.Funding().HasAccount() {
			continue
		}

		key := func(channel string) []byte {
			return schema.Commits.Key(s.keys, &schema.Commit{Tenant: s.tenant, Channel: channel, Payment: p.ID, Order: s.id})
		}

		awaited := p.AwaitedChannel(h.Rows)
		if awaited != p.Channel {
			tx.Clear(key(p.Channel))
		}

		tx.Set(key(awaited), schema.EncodeOpened(now))
		p.Indexed = true
	}
}

// IndexRefunds lets the search find the order by the refunds that h has gained since it was read.
func (s *Rows) IndexRefunds(tx kv.Tx, h *revision.History) {
	for i := s.refunds; i < len(h.Refunds); i++ {
		tx.Set(s.keys.RefundedOrders(s.tenant, h.Refunds[i].ID).Str(s.id), nil)
	}

	for _, id := range claimsOf(h) {
		if !slices.Contains(s.claims, id) {
			tx.Set(s.keys.RefundedOrders(s.tenant, id).Str(s.id), nil)
		}
	}
}

// claimsOf returns the IDs that have claimed provisional returns.
func claimsOf(h *revision.History) (ids []string) {
	for i := range h.Refunds {
		if id := h.Refunds[i].Claim; id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// List puts an order into [schema.OrdersPaid] at the earliest time by which it is known to have been paid. An inline row
// stays inline. The order may come from a snapshot, so that only the rows that change can conflict with commands.
func (o *Order) List(tx kv.Tx, r kv.Reader, now time.Time) error {
	benefits, err := o.Benefits()
	if err != nil || o.row == nil {
		return err
	}

	paid, err := o.paidBy(r, cmp.Or(o.row.Paid, o.History.Changed, now))
	if err != nil {
		return err
	}

	next := order.Order{Row: *o.row, History: o.History, Benefits: benefits, Now: paid}
	next.Stamp()

	// An order was paid at 9:00 in format 7. A return at 11:00, after the raise, has listed it at that time.
	if paid.Before(next.Paid) {
		next.Paid = paid
	}
	if next.Paid.Equal(o.row.Paid) {
		return nil
	}

	keys := o.rows.keys
	if o.carrier == nil {
		tx.AddReadConflict(kv.KeyRange(schema.Orders.Key(keys, o.row)))
		schema.Orders.Put(keys, tx, o.row, &next.Row)
		return nil
	}

	o.carrier.InlineOrder = keys.PutInlineOrder(tx, o.row, &next.Row)
	key := keys.Reservation(o.carrier.Key)
	tx.AddReadConflict(kv.KeyRange(key))
	tx.Set(key, schema.AppendReservation(nil, o.carrier))
	return nil
}

// paidBy returns when the order's first payment got its key in [schema.Commits], unless that is unknown or after latest.
// Without a benefit, nothing else tells when an order of format 7 was paid.
func (o *Order) paidBy(r kv.Reader, latest time.Time) (time.Time, error) {
	payments := o.History.Payments.Successes()
	if len(payments) == 0 {
		return latest, nil
	}

	p := payments[0]
	commit := &schema.Commit{Tenant: o.rows.tenant, Channel: p.AwaitedChannel(o.History.Rows), Payment: p.ID, Order: o.rows.id}
	value, _, err := r.Get(schema.Commits.Key(o.rows.keys, commit)).Wait()

	if written, missing := schema.DecodeOpened(value); missing == nil && written.Before(latest) {
		return written, err
	}
	return latest, err
}

// Keep takes the order out of [schema.OrdersIdle].
func (o *Order) Keep(tx kv.Tx) {
	next := o.Row()
	next.Idle = time.Time{}
	o.put(tx, &next)
}

// Delete deletes an order that has no reservation.
func (o *Order) Delete(tx kv.Tx) {
	o.rows.replace(tx, nil)
	schema.Orders.Put(o.rows.keys, tx, o.row, nil)
}
