package search

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	emailAttribute = "email"
	// maxAddressed is the number of benefits that a search for an e-mail address reads for each attribute.
	maxAddressed = 100
)

// address finds the orders and charges that have an e-mail address in any case, and their customers.
func (s Services) address(ctx context.Context, q string) ([]Match, error) {
	name, address, ok := Attribute(q)
	if !ok || name != emailAttribute {
		return nil, nil
	}

	var customers, orders []Match
	for _, attribute := range []string{emailAttribute, ledger.CustomerAttribute} { // some shops use the address as the ID
		res, err := s.Reservations.FindReservations(ctx, &cofferv1.FindReservationsRequest{
			Id: address, Attribute: attribute, PageSize: maxAddressed,
		})
		if err != nil {
			return nil, err
		}

		for _, r := range res.GetReservations() {
			if id := r.GetAttributes()[ledger.CustomerAttribute]; id != "" {
				customers = append(customers, customer(id, 1)...)
			}
			orders = append(orders, Match{"order", r.GetOrderId(), r.GetOrderId(), "placed by " + r.GetAttributes()[attribute]})
		}
		for _, id := range res.GetOrderIds() {
			orders = append(orders, Match{"order", id, id, "placed by " + address})
		}
		for _, id := range res.GetRefusedOrderIds() {
			orders = append(orders, Match{"order", id, id, "refused"})
		}
		for _, j := range res.GetJobs() {
			orders = append(orders, Match{"charge", j.GetJobId(), j.GetJobId(), "charged to " + j.GetWallet()})
		}
	}

	return slices.Concat(customers, orders), nil
}
