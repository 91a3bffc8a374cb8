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
	// Payment is the payment that may still succeed.
	Payment payment.Payment
}

// HoldsAwaitingPayment returns the holds whose order has a payment that may still succeed. A successful payment commits
// every hold of its order, regardless of attempt.
func (s *Store) HoldsAwaitingPayment(ctx context.Context, holds []schema.DueKey) (pending []PendingHold, err error) {
	holds = slices.DeleteFunc(slices.Clone(holds), func(h schema.DueKey) bool { return h.IsJob() })
	err = s.db.Read(ctx, func(r kv.Reader) error {
		pending = nil
		if rows, _, err := r.Range(s.keys.LaneOf(schema.LanePayment).All(), kv.RangeOptions{Limit: 1}).Wait(); err != nil || len(rows) == 0 {
			return err // if no payment at all is scheduled for a check, no hold can be waiting for one
		}
		paymentReads, reservationReads := make([]kv.Rows, len(holds)), make([]kv.Value, len(holds))
		for i, h := range holds {
			paymentReads[i] = s.keys.OrderPayments(r, h.Tenant, h.Order)
			reservationReads[i] = r.Get(s.keys.Reservation(h.OrderKey))
		}
		var v fact.View // only used to load budgets
		for i, h := range holds {
			orderPayments, err := schema.Payments.DecodeAll(s.keys, paymentReads[i])
			if err != nil {
				return err
			}
			raw, ok, err := reservationReads[i].Wait()
			if err != nil {
				return err
			}
			inFlight := slices.IndexFunc(orderPayments, func(p payment.Payment) bool { return p.Holds() })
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
