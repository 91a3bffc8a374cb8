package search

import (
	"context"
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// numberedOrder finds the order 2001 by #2001, and the order #2001 by 2001. A shop may show the sign, and send either.
func (s Services) numberedOrder(ctx context.Context, q string) ([]Match, error) {
	id, hasSign := strings.CutPrefix(q, "#")
	if !hasSign {
		if isNumber := strings.Trim(q, "0123456789") == ""; !isNumber {
			return nil, nil
		}
		id = "#" + q
	}

	res, err := s.Reservations.FindReservations(ctx, &cofferv1.FindReservationsRequest{Id: id, PageSize: 1})

	// The call also finds the order of a payment with that ID.
	orders := slices.Concat(res.GetOrderIds(), res.GetRefusedOrderIds())
	for _, r := range res.GetReservations() {
		orders = append(orders, r.GetOrderId())
	}
	if !slices.Contains(orders, id) {
		return nil, err
	}
	return []Match{{Kind: "order", ID: id, Name: id}}, nil
}
