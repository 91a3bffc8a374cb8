package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// From format 5 on, a short history is stored inline, in the order's row, which every change writes anyway. A history is
// either all inline or all in TableHistory.

// maxInlineHistory bounds the bytes that each change of an order writes again.
const maxInlineHistory = 4 << 10

// InlineHistory returns the value for the InlineHistory field of an order's row. It is empty if h does not fit.
func InlineHistory(o *order.Row, h *revision.History) string {
	e := make(enc, 0, 160)
	e.flag(h.HasBindings())
	if h.HasBindings() {
		e.raw(EncodeBindings(&h.Bindings))
	}

	e.uvarint(uint64(len(h.Revisions)))
	for i := range h.Revisions {
		e.uvarint(h.Revisions[i].Number)
		e.raw(EncodeRevision(&h.Revisions[i]))
	}

	e.uvarint(uint64(len(h.Refunds)))
	for i := range h.Refunds {
		e.raw(EncodeOrderRefund(&h.Refunds[i]))
	}

	// The quotes of a pending change may need nearly the whole value.
	crowded := o.Pending != nil && len(EncodeOrderRow(o)) > kv.MaxValueBytes/2
	if crowded || len(e) > maxInlineHistory {
		return ""
	}
	return string(e)
}

// ReadInlineHistory is like [Keys.DecodeHistory] for a row whose InlineHistory is set.
func ReadInlineHistory(o *order.Row) (*revision.History, error) {
	h, d := &revision.History{}, &dec{b: []byte(o.InlineHistory)}
	part := func() []byte { return d.take(d.uvarint()) }
	check := func(err error) {
		if err != nil {
			d.fail(err)
		}
	}

	if d.flag() {
		bindings, err := DecodeBindings(part())
		check(err)
		h.Bindings = bindings
	}

	for range d.bounded(maxInlineHistory) {
		r, err := DecodeRevision(d.uvarint(), part())
		check(err)
		h.Revisions = append(h.Revisions, r)
		h.Accepted, h.Decided = r.Number, r.Number
	}

	for range d.bounded(maxInlineHistory) {
		r, err := DecodeOrderRefund(o.Tenant, part())
		check(err)
		h.Refunds = append(h.Refunds, r)
	}

	if err := d.end(); err != nil {
		return nil, Corrupt("history of order "+ledger.Excerpt(o.ID), err)
	}
	return h, nil
}

// AwaitHistory returns an order's history, wherever it is stored.
func (s *Keys) AwaitHistory(tenant, id string, from OrderRows) (*revision.History, error) {
	rows, _, err := from.History.Wait()
	if err != nil {
		return nil, err
	}
	if len(rows) > 0 || from.Row == nil {
		return s.DecodeHistory(rows)
	}

	o, _, err := s.AwaitOrder(tenant, id, from)
	if err != nil {
		return nil, err
	}
	if o == nil || o.InlineHistory == "" {
		return &revision.History{}, nil
	}
	return ReadInlineHistory(o)
}
