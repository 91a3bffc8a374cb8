package facts

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// MarkOrder reads an order, runs fact.Plan and stores the new states of its facts in one transaction (two round
// trips). It is the usual last step after an order's commands have run. The map rejected holds the rejections of those
// commands.
//
// If the order is then settled, MarkOrder returns its final view. It returns nil if more work remains, such as
// further commands; the caller must then continue with OrderFacts and MarkFacts.
func (s *Store) MarkOrder(ctx context.Context, tenant, order string, rejected map[fact.CommandKey]*ledger.Rejection, schedule fact.Schedule) (settled *fact.View, err error) {
	err = s.db.TransactRecent(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		settled = nil
		v, err := s.orderFactsIn(tx, tenant, order)
		if err != nil || slices.ContainsFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 }) {
			return err // leave an archived order to OrderFacts, because a transaction cannot read archive files
		}
		v.Refused = rejected
		updated, ok := planUpdates(v, schedule)
		if !ok || len(updated) > markBatchSize {
			return nil
		}
		var old, next []fact.Row
		for i, row := range updated {
			old, next = append(old, v.Facts[i]), append(next, row)
			v.Facts[i] = row
		}
		if err := s.putFacts(tx, old, next); err != nil {
			return err
		}
		// Plan again, because the new state of one fact may let another fact proceed.
		if updated, ok = planUpdates(v, schedule); ok && len(updated) == 0 {
			settled = v
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return settled, nil
}

// planUpdates runs fact.Plan and returns the facts that change, keyed by their index in v.Facts. ok is false if the
// plan has commands, which must run first.
func planUpdates(v *fact.View, schedule fact.Schedule) (updated map[int]fact.Row, ok bool) {
	updated = map[int]fact.Row{}
	for _, verdict := range fact.Plan(v) {
		if len(verdict.Send) > 0 {
			return nil, false
		}
		i := slices.IndexFunc(v.Facts, func(f fact.Row) bool { return f.ID == verdict.ID })
		if next, changed := fact.Mark(v.Now, v.Facts[i], &verdict, schedule); changed {
			updated[i] = next
		}
	}
	return updated, true
}
