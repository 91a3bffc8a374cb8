package console

import (
	"cmp"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// How a customer's first wallet is named.
const (
	namedAtRandom   = "Random"
	namedByCustomer = "The customer's ID"
)

// customerWallet is like namedWallet, but returns nil if the customer has none yet.
func (v *visit) customerWallet() (*cofferv1.Wallet, error) {
	w, err := v.namedWallet()
	if detailOf(err).GetReason() == "BUDGET_NOT_FOUND" {
		return nil, nil
	}
	return w, err
}

// assignedWallet returns the random name of a customer's goodwill wallet, or "".
func (v *visit) assignedWallet(customer string) (string, error) {
	if v.server.Privacy() == nil {
		return "", nil
	}
	name, err := v.server.Privacy().AssignedWallet(v.ctx, v.Tenant, customer)
	return name, v.storeError(err)
}

// naming returns how a new goodwill wallet is named. A shop that began with an earlier release may charge it by the
// customer's ID, so that stays its default.
func (v *visit) naming() (string, error) {
	if !v.erasable() {
		return namedByCustomer, nil
	}

	upgraded, err := v.server.Privacy().PredatesAssignedWallets(v.ctx)
	if upgraded {
		return cmp.Or(v.arg("naming"), namedByCustomer), nil
	}
	return cmp.Or(v.arg("naming"), namedAtRandom), v.storeError(err)
}

func (v *visit) confirmGoodwill() (*confirmation, error) {
	w, err := v.customerWallet()
	if err != nil {
		return nil, err
	}

	id := v.arg("id")
	form := &confirmation{
		Title: "Give goodwill credit to " + id, Area: "Customers", Button: "Give credit", Back: v.To("customer", "id", id),
		Text: "The credit counts as free, and goes to ", Fields: creditFields(v),
	}

	wallet := id
	switch {
	case w != nil:
		wallet = w.GetWallet()
		form.Text += "the wallet " + wallet + "."
		form.Fields[1].Options, form.Fields[1].Hint = []string{w.GetCurrency()}, ""
	case v.erasable():
		naming, err := v.naming()
		if err != nil {
			return nil, err
		}

		wallet = "WALLET"
		form.Text += "a new wallet."
		form.Fields = append(form.Fields, field{
			Name: "naming", Label: "Wallet name", Value: naming, Options: []string{namedAtRandom, namedByCustomer},
			Hint: "The name can never be erased. Choose the ID only if your checkout charges wallets by customer ID",
		})
	default:
		form.Text += "the wallet " + id + ". That wallet will be created."
	}
	form.Fields = append(form.Fields, reasonField(v, "Shown in the wallet's statement"))

	return v.withTwoSteps(form, func() error {
		g, err := v.newCredits()
		if err != nil || w == nil {
			return err
		}

		g.Wallet, g.Free = wallet, true
		return v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Grant{Grant: g}})
	}), nil
}

func (v *visit) goodwill() (string, error) {
	g, err := v.newCredits()
	if err != nil {
		return "", err
	}
	wallet, err := v.goodwillWallet(g.GetCurrency())
	if err != nil {
		return "", err
	}

	g.Wallet, g.Free = wallet, true
	_, err = v.credits.Grant(v.ctx, g)
	return v.successURL(err, "customer", "id", v.arg("id"))
}

// goodwillWallet returns the name of the customer's wallet, which it creates if there is none.
func (v *visit) goodwillWallet(currency string) (string, error) {
	w, err := v.customerWallet()
	if err != nil || w != nil {
		return w.GetWallet(), err
	}

	naming, err := v.naming()
	if err != nil {
		return "", err
	}

	name := v.arg("id")
	if naming != namedByCustomer {
		name, err = v.server.Privacy().AssignWallet(v.ctx, v.Tenant, name)
		if err != nil {
			return "", v.storeError(err)
		}
	}

	_, err = v.credits.CreateWallet(v.ctx, &cofferv1.CreateWalletRequest{Wallet: name, Currency: currency})
	return name, err
}
