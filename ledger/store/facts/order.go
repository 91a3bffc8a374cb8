package facts

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// OrderFacts reads the input of an order's plan in one transaction: its facts, reservations and
// payments, and the budgets of the reservations.
func (s *Store) OrderFacts(ctx context.Context, tenant, order string) (v *fact.View, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		view := s.ReadOrder(r, tenant, order)
		cartRows := r.Range(s.keys.CartsOf(tenant, order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder})
		payments, err := schema.Payments.DecodeAll(s.keys, s.keys.OrderPayments(r, tenant, order))
		if err != nil {
			return err
		}
		carts, err := s.keys.DecodeCartRows(cartRows)
		if err != nil {
			return err
		}
		if v, err = view(); err != nil {
			return err
		}
		v.Payments = payment.Summaries(payments, carts)
		return s.LoadBudgets(r, v)
	})
	if err == nil {
		s.readArchived(ctx, v)
	}
	return v, err
}

// Archive reads reservations, including archived ones. *views.Views implements it.
type Archive interface {
	Reservation(ctx context.Context, k ledger.OrderKey) (*ledger.Reservation, error)
}

// UseArchive makes archived orders visible to plans. Call it before any other method.
func (s *Store) UseArchive(a Archive) { s.archive = a }

// readArchived adds the archived reservations of an order that has an open fact. It skips unreadable rows: the fact
// becomes an exception either way and only lacks the amount.
func (s *Store) readArchived(ctx context.Context, v *fact.View) {
	if s.archive == nil || !s.db.KnownFormat3() || !slices.ContainsFunc(v.Facts, func(f fact.Row) bool { return f.State.Open() }) {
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

// ReadOrder starts reading an order's facts and reservations and returns a function that waits for the result.
func (s *Store) ReadOrder(r kv.Reader, tenant, order string) func() (*fact.View, error) {
	now := s.db.Now()
	facts := r.Range(s.keys.FactsOf(tenant, order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder * 2})
	reservations := r.Range(s.keys.OrderPrefix(tenant, order).All(), kv.RangeOptions{Limit: fact.MaxLines + 1})
	return func() (*fact.View, error) {
		all, err := schema.Facts.DecodeAll(s.keys, facts)
		if err != nil {
			return nil, err
		}
		v := &fact.View{Now: now, Facts: all}
		rows, _, err := reservations.Wait()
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

// LoadBudgets fills v.Budgets with the budgets of v's reservations.
func (s *Store) LoadBudgets(r kv.Reader, v *fact.View) error {
	v.Budgets = map[ledger.BudgetID]*ledger.Budget{}
	values := map[ledger.BudgetID]kv.Value{}
	for i := range v.Reservations {
		for j := range v.Reservations[i].Attempts {
			if id := v.Reservations[i].Attempts[j].Leg.Bucket.Budget; !id.IsZero() && values[id] == nil {
				values[id] = r.Get(s.keys.Budget(id))
			}
		}
	}
	for id, p := range values {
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
