package facts

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// OrderFacts reads the input of fact.Plan for an order in one transaction: its facts, reservations and payments, and
// the budgets that planning needs.
func (s *Store) OrderFacts(ctx context.Context, tenant, order string) (v *fact.View, err error) {
	err = s.db.ReadFollowUp(ctx, func(r kv.Reader) (err error) {
		v, err = s.orderFactsIn(r, tenant, order)
		return err
	})
	if err == nil {
		s.readArchived(ctx, v)
	}
	return v, err
}

func (s *Store) orderFactsIn(r kv.Reader, tenant, order string) (*fact.View, error) {
	revisions := history.ReadOrder(s.keys, r, tenant, order)
	awaitView := s.readView(r, tenant, order, revisions.Reservations())
	cartsRead := r.Range(s.keys.CartsOf(tenant, order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder})
	payments, err := schema.Payments.DecodeAll(s.keys, s.keys.OrderPayments(r, tenant, order))
	if err != nil {
		return nil, err
	}
	carts, err := s.keys.DecodeCartRows(cartsRead)
	if err != nil {
		return nil, err
	}
	v, err := awaitView()
	if err != nil {
		return nil, err
	}
	if err := revisions.Wait(); err != nil {
		return nil, err
	}

	v.Payments = payment.Summaries(payments, carts)
	v.Unsettled = revisions.Unsettled()
	if !revisions.Overfull {
		v.History = revisions.History
	}

	// Planning needs a budget only for its late_commit policy, so most orders need no further reads.
	return v, s.loadBudgets(r, v, func(a *ledger.Attempt) bool { return a.State == ledger.StateReleased || a.Returned() > 0 })
}

// Archive reads reservations, including archived ones. *views.Views implements it.
type Archive interface {
	Reservation(ctx context.Context, k ledger.OrderKey) (*ledger.Reservation, error)
}

// UseArchive makes OrderFacts include archived reservations. Call it before any other method.
func (s *Store) UseArchive(a Archive) { s.archive = a }

// readArchived adds the archived reservations of an order that has an open fact. It skips a reservation that cannot be
// read. The fact moves to state EXCEPTION with or without the reservation, which only supplies the amount at stake.
func (s *Store) readArchived(ctx context.Context, v *fact.View) {
	if s.archive == nil || !slices.ContainsFunc(v.Facts, func(f fact.Row) bool { return f.State.Open() }) {
		return
	}
	for i := range v.Reservations {
		if stub := &v.Reservations[i]; stub.Archive != 0 {
			if res, err := s.archive.Reservation(ctx, stub.Key); err == nil {
				v.Archived = append(v.Archived, *res)
			}
		}
	}
}

// ReadFacts starts reading all facts of an order.
func (s *Store) ReadFacts(r kv.Reader, tenant, order string) kv.Rows {
	return r.Range(s.keys.FactsOf(tenant, order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder * 2})
}

// ReadOrder starts reading an order's facts and reservations and returns a function that waits for the result.
func (s *Store) ReadOrder(r kv.Reader, tenant, order string) func() (*fact.View, error) {
	return s.readView(r, tenant, order, history.ReadReservations(s.keys, r, tenant, order))
}

// readView is like ReadOrder for a caller that has started [history.ReadReservations].
func (s *Store) readView(r kv.Reader, tenant, order string, reservationsRead kv.Rows) func() (*fact.View, error) {
	now := s.db.Now()
	factsRead := s.ReadFacts(r, tenant, order)
	return func() (*fact.View, error) {
		facts, err := schema.Facts.DecodeAll(s.keys, factsRead)
		if err != nil {
			return nil, err
		}
		v := &fact.View{Now: now, Facts: facts}
		rows, _, err := reservationsRead.Wait()
		if err != nil {
			return nil, err
		}
		if len(rows) > fact.MaxLines {
			rows, v.More = rows[:fact.MaxLines], true
		}
		for _, row := range rows {
			res, err := s.keys.DecodeReservationRow(row)
			if err != nil {
				return nil, err
			}
			v.Reservations = append(v.Reservations, *res)
		}
		return v, nil
	}
}

// loadBudgets fills v.Budgets with the budgets of the attempts for which wanted is true.
func (s *Store) loadBudgets(r kv.Reader, v *fact.View, wanted func(*ledger.Attempt) bool) error {
	v.Budgets = map[ledger.BudgetID]*ledger.Budget{}
	reads := map[ledger.BudgetID]kv.Value{}
	for i := range v.Reservations {
		for j := range v.Reservations[i].Attempts {
			a := &v.Reservations[i].Attempts[j]
			if id := a.Leg.Bucket.Budget; !id.IsZero() && reads[id] == nil && wanted(a) {
				reads[id] = r.Get(s.keys.Budget(id))
			}
		}
	}
	for id, p := range reads {
		raw, ok, err := p.Wait()
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if v.Budgets[id], err = schema.DecodeBudget(id, raw); err != nil {
			return schema.Corrupt("budget "+id.String(), err)
		}
	}
	return nil
}
