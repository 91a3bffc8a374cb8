package console

import (
	"slices"
	"strings"
)

// A cart spends the credit of its exact customer ID. Support often has only an e-mail address, or the name of a team's member.

// recipient returns the customer whose carts would spend credit that is meant for id. If nothing is known of id, it returns
// id, because credit may come before the first order.
func (v *visit) recipient(id string) (string, error) {
	matches, err := v.searchServices().Address(v.ctx, id)
	if err := ignoreFailedLookup(err); err != nil {
		return "", err
	}

	var customers []string
	for _, m := range matches {
		if m.Kind == "customer" {
			customers = append(customers, m.ID)
		}
	}

	switch {
	case slices.Contains(customers, id):
		return id, nil
	case len(customers) == 1:
		return customers[0], nil
	case len(customers) > 1:
		return "", formError("The customers " + strings.Join(customers, " and ") + " have used the address " + id + ". Give the credit to one of them.")
	}

	// A checkout can name this wallet instead of a customer.
	if w, err := v.customerWallet(""); w.GetWallet() == id || err != nil {
		return id, err
	}
	if len(matches) > 0 {
		return "", formError(id + " has ordered only as a guest, so no cart could spend this credit. Give a gift card, or goodwill on the order.")
	}
	return id, v.checkNotMember(id)
}

// checkNotMember rejects the ID of a team's member who is no customer.
func (v *visit) checkNotMember(id string) error {
	teams, err := v.searchServices().Teams(v.ctx, id)
	if len(teams) == 0 {
		return err
	}

	if d, err := v.customerHistory(id); err != nil || d.Known() {
		return err
	}
	return formError(id + " is a team's member, and spends from " + strings.Join(teams, " and ") + ". Grant the credits to that wallet.")
}

// checkRecipient rejects credit for the parameter id if no cart would spend it.
func (v *visit) checkRecipient() error {
	id := v.arg("id")

	customer, err := v.recipient(id)
	if err == nil && customer != id {
		return formError(id + " is the address of the customer " + customer + ". Enter that ID, because carts spend only its credit.")
	}
	return err
}
