package facts

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// OrderFacts reads the input of fact.Plan for an order in one transaction: its facts, reservations and history.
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
	v, err := s.readView(r, tenant, order, revisions.Reservations())
	if err != nil {
		return nil, err
	}
	if err := revisions.Wait(); err != nil {
		return nil, err
	}

	v.Unsettled = revisions.Unsettled()
	if !revisions.Overfull {
		v.History = revisions.History
	}
	return v, nil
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

// readView reads an order's facts, and waits for its [history.ReadReservations].
func (s *Store) readView(r kv.Reader, tenant, order string, reservationsRead kv.Rows) (*fact.View, error) {
	v := &fact.View{Now: s.db.Now()}

	var err error
	if v.Facts, err = schema.Facts.DecodeAll(s.keys, s.ReadFacts(r, tenant, order)); err != nil {
		return nil, err
	}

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

// HasReservations reports whether an ID, whose reads have completed, has reservations in place of an order. So it does if
// its rows are corrupt, because a person must then look at it.
func HasReservations(o *history.Order) bool {
	if o.History.IsOrder() {
		return false
	}

	benefits, err := o.Benefits()
	return err != nil || o.History.IsReservations(benefits)
}
