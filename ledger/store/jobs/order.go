package jobs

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
func (s *Jobs) OrderFacts(ctx context.Context, tenant, order string) (v *fact.View, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		view := s.readOrder(r, tenant, order)
		cartRows := r.Range(s.keys.CartsOf(tenant, order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder})
		payments, err := s.OrderPayments(r, tenant, order)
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
		return s.loadBudgets(r, v)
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
func (s *Jobs) UseArchive(a Archive) { s.archive = a }

// readArchived adds the archived reservations of an order that has an open fact. It skips unreadable rows: the fact
// becomes an exception either way and only lacks the amount.
func (s *Jobs) readArchived(ctx context.Context, v *fact.View) {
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

// readOrder starts reading an order's facts and reservations and returns a function that waits for the result.
func (s *Jobs) readOrder(r kv.Reader, tenant, order string) func() (*fact.View, error) {
	now := s.db.Now()
	facts := r.Range(s.keys.FactsOf(tenant, order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder * 2})
	reservations := r.Range(s.keys.OrderPrefix(tenant, order).All(), kv.RangeOptions{Limit: fact.MaxLines + 1})
	return func() (*fact.View, error) {
		v := &fact.View{Now: now}
		rows, _, err := facts.Wait()
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			f, err := s.keys.DecodeFactRow(row)
			if err != nil {
				return nil, err
			}
			v.Facts = append(v.Facts, f)
		}
		if rows, _, err = reservations.Wait(); err != nil {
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

// recordCart starts reading the cart of a new payment and returns a function that waits for the result and writes the
// cart. No cart is written below store format 3, or if the order has more than fact.MaxLines benefits.
func (s *Jobs) recordCart(tx kv.Tx, r *payment.Request) func() error {
	format3, view := s.db.Format3(tx), s.readOrder(tx, r.Tenant, r.Order)
	return func() error {
		hasFormat3, err := format3.Wait()
		if err != nil {
			return err
		}
		v, err := view()
		if err == nil && hasFormat3 && !v.More {
			tx.Set(s.keys.Cart(r.Tenant, r.Order, r.ID), schema.EncodeCart(v.Cart()))
		}
		return err
	}
}

// loadBudgets fills v.Budgets with the budgets of v's reservations.
func (s *Jobs) loadBudgets(r kv.Reader, v *fact.View) error {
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
