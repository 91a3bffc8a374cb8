package console

import (
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ignoreBalances is the option that erases a customer who still has money.
const ignoreBalances = "Erase anyway"

func (v *visit) confirmErase() (*confirmation, error) {
	id := v.arg("id")
	if id == "" {
		return nil, formError("Look up a customer first.")
	}
	return &confirmation{
		Title: "Erase customer " + id, Area: "Customers", Button: "Erase for good", Danger: true,
		Back: v.To("customer", "id", id),
		Text: "This cannot be undone. Orders lose their personal details, the customer's coupons stop working, and " +
			"limits start from zero. Balances stay the same, and orders can still be refunded.",
		Fields: []field{
			{Name: "reference", Label: "Reference", Hint: "Such as a ticket number; no names", Value: v.arg("reference"), Max: 64},
			{Name: "balances", Label: "If a wallet has money", Value: v.arg("balances"), Options: []string{"Wait", ignoreBalances}},
		},
	}, nil
}

func (v *visit) erase() (string, error) {
	res, err := v.customers.EraseCustomer(v.ctx, &cofferv1.EraseCustomerRequest{
		ErasureId: v.arg("reference"), Customer: v.arg("id"), IgnoreBalances: v.arg("balances") == ignoreBalances,
	})
	return v.successURL(err, "erasure", "id", res.GetErasure().GetErasureId())
}

func (v *visit) erasure() (*page, error) {
	id := v.arg("id")
	res, err := v.customers.GetErasure(v.ctx, &cofferv1.GetErasureRequest{ErasureId: id})
	if err != nil {
		return nil, err
	}
	return &page{
		Title: "Erasure " + id, Area: "Customers", Name: "erasure", Data: res.GetErasure(),
		CLI: "coffer customer erasure " + shellQuote(id),
	}, nil
}
