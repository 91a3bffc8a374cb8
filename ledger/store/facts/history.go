package facts

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// listener passes new facts about payments to the histories of their orders, in the transaction that stores them. A
// payment is thereby bound to the revision that is current when its fact is accepted, however late the fact is applied.
type listener struct {
	store  *Store
	tx     kv.Tx
	orders map[string]*history.Order
	// registered holds the reads that show whether the payments are registered, by payment ID.
	registered map[string]kv.Value
}

// listen starts the reads for the given facts, which belong to one tenant.
func (s *Store) listen(tx kv.Tx, facts []fact.Fact) *listener {
	l := &listener{store: s, tx: tx, orders: map[string]*history.Order{}, registered: map[string]kv.Value{}}
	for i := range facts {
		f := &facts[i]
		if _, ok := f.Message(); !ok {
			continue
		}
		if l.orders[f.Order] == nil {
			l.orders[f.Order] = history.ReadToChange(s.db, tx, f.Tenant, f.Order)
		}
		if f.Ref != "" {
			l.registered[f.Ref] = tx.Get(s.keys.PaymentName(f.Tenant, f.Ref))
		}
	}
	return l
}

// checkStated rejects a new success that says too little about the payment of an order with a total.
func (l *listener) checkStated(f *fact.Fact) error {
	m, ofOrder := f.Message()
	omitted := ledger.OmittedOfPayment(f.Revision, f.Amount, f.Ref)
	if !ofOrder || f.Kind != fact.PaymentSucceeded || omitted == ledger.OmitsNothing || f.Resent {
		return nil
	}

	o, err := l.load(f.Order)
	if schema.IsCorrupt(err) { // the fact must be kept
		return nil
	}
	if err != nil {
		return err
	}

	r := o.History.CheckStated(m, omitted)
	if r == nil {
		return nil
	}
	if omitted == ledger.OmitsPaymentID {
		r.Field = "reference_id"
	}
	return r
}

// load waits for an order on first use.
func (l *listener) load(id string) (*history.Order, error) {
	o := l.orders[id]
	if o.History != nil {
		return o, nil
	}
	return o, o.Adopt()
}

// hear passes a new fact to its order's history, unless the rules for single benefits apply to it.
func (l *listener) hear(now time.Time, f *fact.Fact) error {
	m, ok := f.Message()
	if !ok {
		return nil
	}
	o, err := l.load(f.Order)
	if err != nil {
		return err
	}
	if o.History.Payment(m.ID) == nil {
		if binds, err := l.binds(o, f); err != nil || !binds {
			return err
		}
		if err := l.hearEarlierClaim(now, o, f); err != nil {
			return err
		}
	}
	o.Record(l.tx, now, m)
	return nil
}

// hearEarlierClaim lets a success from store format 3 claim the commit without a payment ID that the new success f would
// otherwise take for its own. That format has no record of claims. Few orders get as far as the read.
func (l *listener) hearEarlierClaim(now time.Time, o *history.Order, f *fact.Fact) error {
	if f.Kind != fact.PaymentSucceeded || f.Revision != 0 || !o.History.HasEditBehindCommit() {
		return nil
	}

	stored, err := schema.Facts.DecodeAll(l.store.keys, l.store.ReadFacts(l.tx, f.Tenant, f.Order))
	for i := range stored {
		earlier := &stored[i]
		m, ok := earlier.Message()
		if ok && earlier.Kind == fact.PaymentSucceeded && earlier.State == fact.Applied && o.History.Payment(m.ID) == nil {
			o.Record(l.tx, now, m)
			break
		}
	}
	return err
}

// binds reports whether a fact binds a payment that its order has not heard of.
func (l *listener) binds(o *history.Order, f *fact.Fact) (bool, error) {
	if f.Ref != "" { // a registered payment without a binding began before store format 4
		if _, registered, err := l.registered[f.Ref].Wait(); err != nil || registered {
			return false, err
		}
	}
	if o.History.Started() || o.Unrecorded() {
		return o.History.Started(), nil
	}
	rows, _, err := o.Reservations().Wait()
	if len(rows) == 0 || err != nil {
		return err == nil, err
	}
	res, err := l.store.keys.DecodeReservationRow(rows[0])
	return err == nil && res.Archive == 0 && (f.Revision != 0 || res.InCart), nil
}

// SubmitPlanned stores facts that the ledger has generated about one order, unless they exist. v lacks only the order's
// facts. A fact that can never apply becomes an exception at once, and the others are due now.
func (s *Store) SubmitPlanned(tx kv.Tx, v *fact.View, facts []fact.Fact) (err error) {
	if v.Facts, err = schema.Facts.DecodeAll(s.keys, s.ReadFacts(tx, facts[0].Tenant, facts[0].Order)); err != nil {
		return err
	}
	stored := len(v.Facts)
	for _, f := range facts {
		if !slices.ContainsFunc(v.Facts, func(r fact.Row) bool { return r.ID == f.ID }) {
			v.Facts = append(v.Facts, s.newInternal(v.Now, f))
		}
	}
	verdicts := fact.Plan(v)
	// The amount at stake in an archived benefit is known only to the worker, which reads the archive.
	archived := slices.ContainsFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 })
	for _, row := range v.Facts[stored:] {
		i := slices.IndexFunc(verdicts, func(verdict fact.Verdict) bool { return verdict.ID == row.ID })
		if bound, _ := v.Bound(&row.Fact); bound && !archived && verdicts[i].State == fact.Exception {
			row, _ = fact.Mark(v.Now, row, &verdicts[i], s.internalSchedule())
		}
		if err := s.putFact(tx, nil, &row); err != nil {
			return err
		}
	}
	return nil
}

// FollowFullRefund makes an order's zero-cost benefits follow its full refund, or the failure of that refund.
func (s *Store) FollowFullRefund(tx kv.Tx, now time.Time, tenant, order string, refunded bool) error {
	v, err := s.ReadOrder(tx, tenant, order)()
	if err != nil {
		return err
	}
	if f, ok := v.FullRefund(tenant, order, refunded); ok {
		return s.SubmitInternal(tx, now, f)
	}
	return nil
}
