package payments

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// PendingHold is a hold whose order has a payment in flight.
type PendingHold struct {
	Key     ledger.OrderKey
	Attempt ledger.Attempt
	Budget  *ledger.Budget
	// Payment is the payment that may still succeed, or whose success has yet to be applied.
	Payment payment.Payment
}

// HoldsAwaitingPayment returns the holds whose order has a payment that may still succeed, or whose success has yet to
// be applied. A successful payment commits every hold of its order, regardless of attempt.
func (s *Store) HoldsAwaitingPayment(ctx context.Context, holds []schema.DueKey) (pending []PendingHold, err error) {
	holds = slices.DeleteFunc(slices.Clone(holds), func(h schema.DueKey) bool { return h.IsJob() })
	err = s.db.Read(ctx, func(r kv.Reader) error {
		pending = nil
		if found, err := s.anyInFlight(r); err != nil || !found {
			return err
		}
		paymentReads, factReads, reservationReads := make([]kv.Rows, len(holds)), make([]kv.Rows, len(holds)), make([]kv.Value, len(holds))
		for i, h := range holds {
			paymentReads[i] = s.keys.OrderPayments(r, h.Tenant, h.Order)
			factReads[i] = s.facts.ReadFacts(r, h.Tenant, h.Order)
			reservationReads[i] = r.Get(s.keys.Reservation(h.OrderKey))
		}
		var v fact.View // only used to load budgets
		for i, h := range holds {
			orderPayments, err := schema.Payments.DecodeAll(s.keys, paymentReads[i])
			if err != nil {
				return err
			}
			facts, err := schema.Facts.DecodeAll(s.keys, factReads[i])
			if err != nil {
				return err
			}
			raw, ok, err := reservationReads[i].Wait()
			if err != nil {
				return err
			}
			inFlight := slices.IndexFunc(orderPayments, func(p payment.Payment) bool { return p.Holds() || successPending(&p, facts) })
			if inFlight < 0 || !ok {
				continue
			}
			res, err := schema.DecodeReservation(h.OrderKey, raw)
			if err != nil {
				return schema.Corrupt("reservation", err)
			}
			if a := res.Attempt(h.Attempt); a != nil && a.State == ledger.StateReserved {
				v.Reservations = append(v.Reservations, *res)
				pending = append(pending, PendingHold{Key: res.Key, Attempt: *a, Payment: orderPayments[inFlight]})
			}
		}
		if err := s.facts.LoadBudgets(r, &v); err != nil {
			return err
		}
		for i := range pending {
			pending[i].Budget = v.Budgets[pending[i].Attempt.Leg.Bucket.Budget]
		}
		return nil
	})
	return pending, err
}

// anyInFlight reports whether any payment is scheduled for a check or any fact is pending. Otherwise no hold can be
// waiting for a payment.
func (s *Store) anyInFlight(r kv.Reader) (bool, error) {
	first := func(lane uint64) kv.Rows { return r.Range(s.keys.LaneOf(lane).All(), kv.RangeOptions{Limit: 1}) }
	for _, read := range []kv.Rows{first(schema.LanePayment), first(schema.LaneFact)} {
		if rows, _, err := read.Wait(); err != nil || len(rows) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// successPending reports whether the fact of p's success is pending. facts holds the facts of p's order.
func successPending(p *payment.Payment, facts []fact.Row) bool {
	return slices.ContainsFunc(facts, func(f fact.Row) bool {
		return f.State == fact.Pending && f.Source == fact.SourcePayment && f.Kind == fact.PaymentSucceeded && f.Ref == p.ID
	})
}
