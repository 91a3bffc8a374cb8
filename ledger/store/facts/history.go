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
	tx     kv.Tx
	orders map[string]*history.Order
}

// listen starts the reads for the given facts, which belong to one tenant.
func (s *Store) listen(tx kv.Tx, facts []fact.Fact) *listener {
	l := &listener{tx: tx, orders: map[string]*history.Order{}}
	for i := range facts {
		f := &facts[i]
		if _, ok := f.Message(); !ok {
			continue
		}
		if l.orders[f.Order] == nil {
			l.orders[f.Order] = history.ReadToChange(s.db, tx, f.Tenant, f.Order)
		}
	}
	return l
}

// checkNew rejects a new fact that lists benefits, or a success that says too little about the payment of an order.
func (l *listener) checkNew(f *fact.Fact) error {
	if r := f.CheckNew(); r != nil {
		return r
	}

	m, ofOrder := f.Message()
	omitted := ledger.OmittedOfPayment(f.Revision, f.Amount, f.Ref)
	if !ofOrder || f.Kind != fact.PaymentSucceeded || omitted == ledger.OmitsNothing || f.Resent {
		return nil
	}

	o, err := l.load(f.Order)
	if schema.IsCorrupt(err) { // the fact must be kept
		return nil
	}
	if err != nil || !o.History.IsOrder() {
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
	return o, o.Wait()
}

// hear passes a new fact to the history of its order, or of an ID that has nothing yet.
func (l *listener) hear(now time.Time, f *fact.Fact) error {
	m, ok := f.Message()
	if !ok {
		return nil
	}

	o, err := l.load(f.Order)
	if err != nil {
		return err
	}

	if !HasReservations(o) && !isArchived(o) {
		o.Record(l.tx, now, m)
	}
	return nil
}

// isArchived reports whether the history of an order has left the store with its benefits.
func isArchived(o *history.Order) bool {
	if o.History.Started() {
		return false
	}

	benefits, _ := o.Benefits() // HasReservations covers corrupt rows
	return slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool { return res.Archive != 0 })
}

// SubmitPlanned stores facts that the ledger has generated about one order, unless they exist. v lacks only the order's
// facts. A success that can never apply becomes an exception at once, and the others are due now.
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
		if row.Kind == fact.PaymentSucceeded && !archived && verdicts[i].State == fact.Exception {
			row, _ = fact.Mark(v.Now, row, &verdicts[i], s.internalSchedule())
		}
		if err := s.putFact(tx, nil, &row); err != nil {
			return err
		}
	}
	return nil
}
