package facts

import (
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// planCollection returns the changes after which an order has one open fact for what is to collect, or none.
func (s *Store) planCollection(o Unbalanced, stored []fact.Row) (changes []factChange) {
	v, h := o.View, o.View.History
	open := openFacts(stored, fact.OrderToCollect)
	v.Facts = open

	standing := h.Standing(revision.BenefitsOf(v.Reservations))
	amount, date := standing.Account.ToCollect, standing.CollectBy()

	outdated := len(open) == 0 || amount > h.Collecting.Amount || !date.Equal(h.Collecting.By)
	h.Collecting.Amount, h.Collecting.By = amount, date

	if amount > 0 && outdated {
		h.Collecting.Reports++
		next := s.newInternal(v.Now, fact.OfCollection(o.Tenant, o.Order, h))
		next.Deadline = date

		// Neither a later date nor the undo of a collection moves the order to the end of the list.
		for i := range stored {
			if f := &stored[i]; f.Kind == fact.OrderToCollect && f.Received.Before(next.Received) {
				next.Received = f.Received
			}
		}
		v.Facts = append(v.Facts, next)
	}
	return s.planReports(v, len(open), true)
}
