package console

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/search"
)

// The attributes that name a guest and a team's member.
const (
	emailAttribute  = "email"
	memberAttribute = "member"
)

// sampledOrders is the number of orders from which an erasure's form learns how an attribute is spelled.
const sampledOrders = 5

// personAttributes lists the attributes that name one person, in the order in which an erasure prefers them. It guesses
// no others: if customer 17 is archived, store=17 would erase the orders of a whole store.
var personAttributes = []string{customerAttribute, emailAttribute, memberAttribute}

// findSubjects returns the people that a query on the page of customers may mean, the most likely one first. If no
// recent record matches, it returns one guess, because the person may be in the archive.
func (v *visit) findSubjects(query string) ([]ledger.Attribute, error) {
	var candidates []ledger.Attribute
	for _, name := range personAttributes {
		candidates = append(candidates, ledger.Attribute{Name: name, Value: query})
	}

	name, value, isAttribute := search.Attribute(query)
	stated := ledger.Attribute{Name: name, Value: value}
	if isAttribute && !slices.Contains(candidates, stated) {
		candidates = append(candidates, stated)
	}

	spellings, err := mapConcurrently(candidates, v.findSpellings)
	if err != nil {
		return nil, err
	}
	found := slices.Concat(spellings...)

	customer := ledger.Attribute{Name: customerAttribute, Value: query}
	isCustomer, err := v.hasCustomer(query)
	if err != nil {
		return nil, err
	}

	switch {
	case isCustomer:
		others := slices.DeleteFunc(found, func(a ledger.Attribute) bool { return a == customer })
		return slices.Insert(others, 0, customer), nil
	case len(found) > 0:
		return found, nil
	case isAttribute && slices.Contains(personAttributes, name):
		return []ledger.Attribute{stated}, nil
	}
	return []ledger.Attribute{customer}, nil
}

// hasCustomer reports whether an order, a refusal, a coupon or a wallet has exactly this customer ID.
func (v *visit) hasCustomer(id string) (bool, error) {
	d, err := v.customerHistory(id)
	if err != nil {
		return false, err
	}

	d.Carts = nil // these match in any case
	err = v.loadWallets(d)
	return d.Known() || len(d.Wallets) > 0, err
}

// findSpellings returns an attribute in each case in which recent orders and charges have it. The given one comes first.
func (v *visit) findSpellings(typed ledger.Attribute) ([]ledger.Attribute, error) {
	res, err := v.reservations.FindReservations(v.ctx, &cofferv1.FindReservationsRequest{
		Attribute: typed.Name, Id: typed.Value, PageSize: sampledOrders,
	})
	if err != nil {
		return nil, ignoreFailedLookup(err)
	}

	orders := res.GetOrderIds()
	for _, r := range res.GetReservations() {
		orders = append(orders, r.GetOrderId())
	}
	for _, j := range res.GetJobs() {
		orders = append(orders, j.GetJobId())
	}

	values, err := mapConcurrently(orders, func(id string) (string, error) { return v.attributeOf(id, typed.Name) })
	if err != nil {
		return nil, err
	}

	wasRefused := len(res.GetRefusedOrderIds()) > 0
	if wasRefused || slices.Contains(values, typed.Value) {
		values = slices.Insert(values, 0, typed.Value)
	}

	var found []ledger.Attribute
	for _, value := range values {
		spelling := ledger.Attribute{Name: typed.Name, Value: value}
		if strings.EqualFold(value, typed.Value) && !slices.Contains(found, spelling) {
			found = append(found, spelling)
		}
	}
	return found, nil
}

// attributeOf returns the value of an attribute of an order or a charge.
func (v *visit) attributeOf(order, name string) (string, error) {
	res, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: order})
	if err != nil {
		return "", ignoreFailedLookup(err)
	}
	return newOrderPage(res).Attributes[name], nil
}
