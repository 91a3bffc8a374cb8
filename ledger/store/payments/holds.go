package payments

import (
	"cmp"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// PendingHold is a hold whose order has a payment in flight.
type PendingHold struct {
	Key     ledger.OrderKey
	Attempt ledger.Attempt
	Budget  *ledger.Budget
	// Payment is the payment that may still succeed, or whose success has yet to be applied. It is empty if the
	// hold is pinned by the payment of a revision.
	Payment payment.Payment
}

// HoldsAwaitingPayment returns the holds whose order has a payment that may still succeed, or whose success has yet to
// be applied. A payment that is bound to a revision keeps only the holds that it pins; any other keeps them all.
//
// A corrupt row affects only the holds that depend on it; the audit reports the row. A hold is returned if corrupt
// payments or facts may hide a success. It is left out if its reservation is corrupt, and has no Budget if that row is.
func (s *Store) HoldsAwaitingPayment(ctx context.Context, holds []schema.DueKey) (pending []PendingHold, err error) {
	holds = slices.DeleteFunc(slices.Clone(holds), func(h schema.DueKey) bool { return h.IsCharge() })
	err = s.db.Read(ctx, func(r kv.Reader) error {
		pending = nil
		holds, histories, err := s.mayWait(r, holds)
		if err != nil {
			return err
		}
		reads := make([]holdReads, len(holds))
		for i, h := range holds {
			reads[i] = holdReads{
				payments:    s.keys.OrderPayments(r, h.Tenant, h.Order),
				facts:       s.facts.ReadFacts(r, h.Tenant, h.Order),
				reservation: r.Get(s.keys.Reservation(h.OrderKey)),
				history:     histories[orderOf(h)],
			}
		}
		for i, h := range holds {
			hold, err := s.pendingHold(h, reads[i])
			if err != nil {
				return err
			}
			if hold != nil {
				pending = append(pending, *hold)
			}
		}
		return s.loadBudgets(r, pending)
	})
	return pending, err
}

// historyReads holds a function for each order that waits for its history.
type historyReads map[ledger.OrderKey]func() (*revision.History, error)

func orderOf(h schema.DueKey) ledger.OrderKey {
	return ledger.OrderKey{Tenant: h.Tenant, Order: h.Order}
}

// mayWait returns the holds that may be waiting for a payment. While no payment is scheduled for a check and no fact is
// pending, only the paid part of a split payment can keep a hold, and then its order has bindings.
func (s *Store) mayWait(r kv.Reader, holds []schema.DueKey) (candidates []schema.DueKey, histories historyReads, err error) {
	reservations := map[ledger.OrderKey]kv.Rows{}
	for _, h := range holds {
		if reservations[orderOf(h)] == nil {
			reservations[orderOf(h)] = history.ReadReservations(s.keys, r, h.Tenant, h.Order)
		}
	}
	occupied, err := db.OccupiedLanes(s.keys, r, []uint64{schema.LanePayment, schema.LaneFact})
	if err != nil {
		return nil, nil, err
	}

	histories = historyReads{}
	for k, rows := range reservations {
		histories[k] = history.ReadAfter(s.keys, r, k.Tenant, k.Order, rows)
	}
	if len(occupied) > 0 {
		return holds, histories, nil
	}

	for _, h := range holds {
		revisions, err := histories[orderOf(h)]()
		if err != nil && !schema.IsCorrupt(err) {
			return nil, nil, err
		}
		if err != nil || len(revisions.Payments) > 0 {
			candidates = append(candidates, h)
		}
	}
	return candidates, histories, nil
}

// holdReads are the reads that decide whether a hold awaits a payment.
type holdReads struct {
	payments, facts kv.Rows
	reservation     kv.Value
	history         func() (*revision.History, error)
}

// pendingHold returns nil unless h is still held and awaits a payment.
func (s *Store) pendingHold(h schema.DueKey, reads holdReads) (*PendingHold, error) {
	revisions, err := reads.history()
	if err != nil && !schema.IsCorrupt(err) {
		return nil, err
	}
	inFlight, err := s.paymentInFlight(reads, revisions)
	if err != nil || inFlight == nil && !revisions.IsOrder() {
		return nil, err
	}
	raw, ok, err := reads.reservation.Wait()
	if err != nil || !ok {
		return nil, err
	}
	res, err := schema.DecodeReservation(h.OrderKey, raw)
	if err != nil {
		return nil, nil //nolint:nilerr // the hold's own expiry fails on this row
	}
	a := res.Attempt(h.Attempt)
	if a == nil || a.State != ledger.StateReserved {
		return nil, nil
	}
	if inFlight == nil && len(revision.Settle(revisions, revision.Benefits{res}).Pins()) == 0 {
		return nil, nil
	}
	return &PendingHold{Key: res.Key, Attempt: *a, Payment: *cmp.Or(inFlight, &payment.Payment{})}, nil
}

// paymentInFlight returns the payment without a revision that an order waits for, or nil. If the order's payments are corrupt, it returns
// an empty payment.
func (s *Store) paymentInFlight(reads holdReads, revisions *revision.History) (*payment.Payment, error) {
	all, err := schema.Payments.DecodeAll(s.keys, reads.payments)
	if schema.IsCorrupt(err) {
		return &payment.Payment{}, nil
	}
	if err != nil {
		return nil, err
	}
	facts, err := schema.Facts.DecodeAll(s.keys, reads.facts)
	factsCorrupt := schema.IsCorrupt(err)
	if err != nil && !factsCorrupt {
		return nil, err
	}
	for i := range all {
		p := &all[i]
		if revisions.IsOrder() && revisions.Payment(p.ID) != nil {
			continue
		}
		if p.Holds() || successPending(p, facts) || factsCorrupt && p.State == payment.Succeeded {
			return p, nil
		}
	}
	return nil, nil
}

// loadBudgets sets the Budget of each hold, unless its row is missing or corrupt.
func (s *Store) loadBudgets(r kv.Reader, holds []PendingHold) error {
	reads := map[ledger.BudgetID]kv.Value{}
	for i := range holds {
		if id := holds[i].Attempt.Leg.Bucket.Budget; reads[id] == nil {
			reads[id] = r.Get(s.keys.Budget(id))
		}
	}
	budgets := map[ledger.BudgetID]*ledger.Budget{}
	for id, read := range reads {
		raw, _, err := read.Wait()
		if err != nil {
			return err
		}
		if b, err := schema.DecodeBudget(id, raw); err == nil {
			budgets[id] = b
		}
	}
	for i := range holds {
		holds[i].Budget = budgets[holds[i].Attempt.Leg.Bucket.Budget]
	}
	return nil
}

// successPending reports whether the fact of p's success is pending. facts holds the facts of p's order.
func successPending(p *payment.Payment, facts []fact.Row) bool {
	return slices.ContainsFunc(facts, func(f fact.Row) bool {
		return f.State == fact.Pending && f.Source == fact.SourcePayment && f.Kind == fact.PaymentSucceeded && f.Ref == p.ID
	})
}
