package search

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	emailAttribute = "email"
	// maxAddressed is the number of benefits that a search for an e-mail address reads for each attribute.
	maxAddressed = 100
	// maxExplained is the number of charges, and of orders without a benefit, whose customers it reads.
	maxExplained = 10
)

// Address returns the orders and charges that have an e-mail address in any case, after their customers. It returns nothing
// if q is no address.
func (s Services) Address(ctx context.Context, q string) ([]Match, error) {
	name, address, ok := Attribute(q)
	if !ok || name != emailAttribute {
		return nil, nil
	}

	var customers, unread []string // only a benefit comes with its attributes
	var orders []Match
	for _, attribute := range []string{emailAttribute, ledger.CustomerAttribute} { // some shops use the address as the ID
		res, err := s.Reservations.FindReservations(ctx, &cofferv1.FindReservationsRequest{
			Id: address, Attribute: attribute, PageSize: maxAddressed,
		})
		if err != nil {
			return nil, err
		}

		for _, r := range res.GetReservations() {
			customers = append(customers, r.GetAttributes()[ledger.CustomerAttribute])
			orders = append(orders, Match{"order", r.GetOrderId(), r.GetOrderId(), "placed by " + r.GetAttributes()[attribute]})
		}
		for _, id := range res.GetOrderIds() {
			unread = append(unread, id)
			orders = append(orders, Match{"order", id, id, "placed by " + address})
		}
		for _, id := range res.GetRefusedOrderIds() {
			orders = append(orders, Match{"order", id, id, "refused"})
		}
		for _, j := range res.GetJobs() {
			unread = append(unread, j.GetJobId())
			orders = append(orders, Match{"charge", j.GetJobId(), j.GetJobId(), "charged to " + j.GetWallet()})
		}
	}

	buyers, err := s.customersOf(ctx, unread[:min(len(unread), maxExplained)])

	var matches []Match
	for _, id := range slices.Concat(customers, buyers) {
		if id != "" {
			matches = append(matches, customer(id, 1)...)
		}
	}
	return distinct(append(matches, orders...)), err
}

// customersOf returns the customer of each order or charge, or "" for a guest.
func (s Services) customersOf(ctx context.Context, orders []string) ([]string, error) {
	customers := make([]string, len(orders))

	var g errgroup.Group
	for i, id := range orders {
		g.Go(func() error {
			res, err := s.Ledger.ExplainOrder(ctx, &cofferv1.ExplainOrderRequest{OrderId: id})
			customers[i] = res.GetAttributes()[ledger.CustomerAttribute]
			for _, r := range res.GetReservations() {
				customers[i] = cmp.Or(customers[i], r.GetAttributes()[ledger.CustomerAttribute])
			}
			return ignoreMiss(err)
		})
	}
	return customers, g.Wait()
}
