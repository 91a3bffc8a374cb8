package views

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// OrderSummary describes a whole order from one snapshot. It reads archived benefits from their files.
func (s *Views) OrderSummary(ctx context.Context, tenant, id string) (*order.Summary, error) {
	var o *order.Order
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		o, err = s.ReadOrder(r, tenant, id)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := s.restoreBenefits(ctx, o); err != nil {
		return nil, err
	}
	return o.Summarize()
}

// restoreBenefits replaces the stubs of an order with their reservations from the archive.
func (s *Views) restoreBenefits(ctx context.Context, o *order.Order) error {
	for i, stub := range o.Benefits {
		if stub.Archive == 0 {
			continue
		}

		res, err := s.Reservation(ctx, stub.Key)
		if err != nil {
			return err
		}
		o.Benefits[i] = res
	}
	return nil
}

// isUnreadable reports whether [Views.ReadOrder] has failed because its order is damaged or overfull.
func isUnreadable(err error) bool {
	return schema.IsCorrupt(err) || errors.Is(err, &ledger.Rejection{Code: ledger.OperationLimit})
}

// ReadableOrder is like ReadOrder for callers that visit many orders. It returns nil for one that is damaged or overfull.
func (s *Views) ReadableOrder(r kv.Reader, tenant, id string) (*order.Order, error) {
	o, err := s.ReadOrder(r, tenant, id)
	if isUnreadable(err) {
		return nil, nil
	}
	return o, err
}

// ReadOrder reads an order with its history and its benefits, of which the archived ones are stubs.
func (s *Views) ReadOrder(r kv.Reader, tenant, id string) (*order.Order, error) {
	record := history.ReadOrder(s.keys, r, tenant, id)
	stored, _, err := record.Reservations().Wait()
	if err != nil {
		return nil, err
	}
	if len(stored) > order.MaxReservations {
		return nil, &ledger.Rejection{
			Code: ledger.OperationLimit, Field: "order_id", Value: ledger.Excerpt(id),
			Message: "has too many benefits", Instead: "read single benefits",
		}
	}
	if err := record.Wait(); err != nil {
		return nil, err
	}
	o := &order.Order{Row: record.Row(), History: record.History, Now: s.db.Now()}
	for _, row := range stored {
		res, err := s.keys.DecodeReservationRow(row)
		if err != nil {
			return nil, err
		}
		if !res.Key.IsCharge() {
			o.Benefits = append(o.Benefits, res)
		}
	}
	return o, nil
}
