package privacy

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// anonymizeOrder changes a reservation and its rows in the order index, or the attributes in an order's row.
func (r *run) anonymizeOrder(row kv.KeyValue) (*change, error) {
	res, err := hints.Decode(r.keys, row)
	if err != nil {
		return nil, err
	}
	selected, busy := r.survey(res)
	terms := schema.ReservationTerms(res)
	before := slices.Clone(res.Attempts)
	changed := r.anonymizeAttempts(res, selected)
	if !changed {
		return nil, nil
	}
	c := &change{Record: Record{Kind: KindOrder, ID: res.Key.Order}, order: res.Key.Order}
	if isOrderRow := res.Key.Benefit == ""; isOrderRow {
		c.write, err = r.relabel(row, res.Attempts[0].Attributes)
		return c, err
	}

	c.totals = charges.LeavesOf(res)
	if busy {
		return c, nil
	}
	c.write = func(tx kv.Tx) {
		r.task.CleanFrom = 0
		tx.Set(row.Key, schema.AppendReservation(nil, res))
		r.keys.Rehint(tx, row.Key, without(terms, schema.ReservationTerms(res)), nil)
		for i := range before {
			r.reindex(tx, res.Key, &before[i], &res.Attempts[i])
			r.leaveUsage(tx, &before[i], &res.Attempts[i])
		}
	}
	return c, nil
}

// relabel returns the write that replaces the attributes in an order's row. An erasure also drops its correlation ID.
func (r *run) relabel(row kv.KeyValue, attributes []ledger.Attribute) (func(kv.Tx), error) {
	old, err := schema.Orders.Decode(r.keys, row)
	if err != nil {
		return nil, err
	}

	next := *old
	next.Attributes = attributes
	if r.erases() {
		next.Correlation = ""
	}

	return func(tx kv.Tx) {
		r.task.CleanFrom = 0
		schema.Orders.Put(r.keys, tx, old, &next)
	}, nil
}

// anonymizeAttempts changes a reservation after its survey, and reports whether there was anything to change.
func (r *run) anonymizeAttempts(res *ledger.Reservation, selected []*ledger.Attempt) (changed bool) {
	for i := range res.Attempts {
		switch a := &res.Attempts[i]; {
		case slices.Contains(selected, a):
			changed = a.Anonymize(r.task.ID, r.keep) || changed
		case r.erases() && r.hasSubject(a.FormerAttributes()): // the cart passed to somebody else
			a.ForgetFormerAttributes()
			changed = true
		}
	}
	return changed
}

func without(all, some []schema.Term) []schema.Term {
	return slices.DeleteFunc(slices.Clone(all), func(t schema.Term) bool { return slices.Contains(some, t) })
}

// reindex deletes the index rows of the attributes that an attempt has lost, and lists it under its erasure.
func (r *run) reindex(tx kv.Tx, key ledger.OrderKey, old, next *ledger.Attempt) {
	for _, at := range slices.Concat(old.Attributes, old.FormerAttributes()) {
		if !slices.Contains(next.Attributes, at) {
			tx.Clear(r.keys.With(key.Tenant, at).Attempt(key, old))
		}
	}
	mark := ledger.Attribute{Name: ledger.ErasedAttribute, Value: r.task.ID}
	if r.erases() && next.State != ledger.StateRejected && slices.Contains(next.Attributes, mark) {
		tx.Set(r.keys.With(key.Tenant, mark).Attempt(key, next), nil)
	}
}

// leaveUsage records as past usage what an attempt has used of the counters that it no longer counts in. The ID is
// random, so that it does not lead back to the order.
func (r *run) leaveUsage(tx kv.Tx, old, next *ledger.Attempt) {
	for _, u := range old.Uses {
		if used := old.Usage(&u); used != 0 && !slices.Contains(next.Uses, u) {
			past := schema.PastUse{Stated: used, Window: u.Window, Subject: u.Subject(old.Attributes)}
			key := r.keys.PastUse(r.task.Tenant, &u, rand.Text())
			tx.Set(key, schema.EncodePastUse(past))
			if r.writesHints() {
				r.keys.Rehint(tx, key, nil, r.keys.CounterTerms(r.keys.Count(r.task.Tenant, &u, past.Subject)))
			}
		}
	}
}

// forgetRejections deletes an order's logged calls, and anonymizes the rejection of its cart. They can quote attributes
// that no reservation has.
func (r *run) forgetRejections(tx kv.Tx, rd kv.Reader, id string) error {
	for generation := range uint64(schema.CallGenerations) {
		tx.ClearRange(r.keys.CallsOf(generation, r.task.Tenant, id).All())
	}
	key := r.keys.Order(r.task.Tenant, id)
	o, err := schema.Orders.Get(r.keys, rd, key)
	if o != nil && len(o.Refusals) > 0 {
		tx.Set(key, withoutSubjects(o))
	}
	if schema.IsCorrupt(err) {
		return nil // anonymizeCart reports it
	}
	return err
}

// withoutSubjects anonymizes the rejections in an order's row, and encodes it.
func withoutSubjects(o *order.Row) []byte {
	for _, f := range o.Refusals {
		f.Rejection.AnonymizeLimits()
	}
	return schema.EncodeOrderRow(o)
}

// anonymizeCart changes the stored rejection of a cart. It has no time, so a sweep takes every one.
func (r *run) anonymizeCart(row kv.KeyValue) (*change, error) {
	o, err := schema.Orders.Decode(r.keys, row)
	if err != nil {
		return nil, err
	}
	if p := o.Pending; p != nil && r.erases() && r.hasSubject(p.Command.Attributes) {
		r.wait("order %s has an open hold", o.ID)
	}
	var found string
	for _, f := range o.Refusals {
		found = cmp.Or(r.scrub(&f.Rejection.Message, &f.Rejection.Value), found)
	}
	if len(o.Refusals) == 0 || found == "" && !r.sweeps() {
		return nil, nil
	}
	return rewrite(Record{"refusal", o.ID, found}, row, withoutSubjects(o)), nil
}

// rewrite returns the change that gives a row a new value, or nil if it has that value.
func rewrite(record Record, row kv.KeyValue, value []byte) *change {
	if bytes.Equal(row.Value, value) {
		return nil
	}
	return &change{Record: record, write: func(tx kv.Tx) { tx.Set(row.Key, value) }}
}

// anonymizePointer drops all attributes from an outbox pointer that has one of the subject's. The order index then
// reads them from the reservations, as sinks always do.
func (r *run) anonymizePointer(row kv.KeyValue) (*change, error) {
	bucket, first, err := schema.DecodePointer(row.Value)
	if err != nil || bucket.Budget.Tenant != r.task.Tenant {
		return nil, err
	}
	entries, err := schema.DecodePointerAttributes(row.Value)
	personal := func(e schema.EntryAttributes) bool {
		return !namesAnother(e.Attributes, r.subject()) && r.owns(e.Attributes)
	}
	if !slices.ContainsFunc(entries, personal) {
		return nil, err
	}
	return rewrite(Record{}, row, schema.EncodePointer(bucket, first)), nil
}

// catchUpIndex brings the order index up to date, if there is one.
func (r *run) catchUpIndex(ctx context.Context) error {
	var exists bool
	err := r.db.Read(ctx, func(rd kv.Reader) (err error) {
		_, exists, err = rd.Get(r.keys.IndexCursor(0)).Wait()
		return err
	})
	if err != nil || !exists || !r.erases() {
		return err
	}
	_, more, err := r.lists.Follow(ctx)
	if err == nil && more {
		return errStepEnded
	}
	return err
}

// deleteCall deletes a logged call or refusal.
func (r *run) deleteCall(row kv.KeyValue) (*change, error) {
	logged, err := schema.DecodeCalls(schema.CallKey{}, row.Value)
	if err != nil {
		return nil, err
	}
	c := &change{write: func(tx kv.Tx) { tx.Clear(row.Key) }}

	k, err := r.keys.ReadRefusal(row.Key)
	record := Record{"refusal", k.Order, logged.Last.Format(time.RFC3339) + ": " + logged.Detail}
	if err == nil && r.isCustomer(k.Customer) {
		c.Record, c.order = record, k.Order
		return c, nil
	}
	if err == nil && calls.IsAddressKey(k.Customer) { // a refused cart leaves its address nowhere else
		c.Record = record
	}

	if logged.Last.Before(r.cutoff) || r.scrub(&logged.Detail) != "" {
		return c, nil
	}
	return nil, nil
}
