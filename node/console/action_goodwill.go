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

// customerWallet returns the wallet that checkout spends for the customer of the parameter id, or nil if there is none yet.
func (v *visit) customerWallet() (*cofferv1.Wallet, error) {
	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: v.arg("id"), OfCustomer: true})
	if detailOf(err).GetReason() == "BUDGET_NOT_FOUND" {
		return nil, nil
	}
	return res.GetWallet(), err
}

// checkNewWallet rejects a first wallet whose name a gift card has. The credit of customer 17 would go to whoever has card 17.
func (v *visit) checkNewWallet(naming string) error {
	id := v.arg("id")
	if naming != namedByCustomer || v.Card(id) == nil {
		return nil
	}
	return formError("The wallet " + id + " is " + v.NameOf(id) + ", which does not belong to this customer. " +
		"Choose a random wallet name if the form offers one, or give the customer a gift card instead.")
}

// previewNewWallet checks the first wallet of a customer, and adds to form what may keep the credit from reaching them.
func (v *visit) previewNewWallet(form *confirmation) error {
	naming, err := v.naming()
	if err = cmp.Or(err, v.checkNewWallet(naming)); err != nil {
		return err
	}

	if id := v.arg("id"); v.Card(id) != nil {
		form.Notes = append(form.Notes, "The credit goes to the customer "+id+", and not to "+v.NameOf(id)+", whose wallet has the same name.")
	}
	return nil
}

// warnOfUnknownCustomer adds a note to form if nothing has the exact ID of a customer without a wallet.
func (v *visit) warnOfUnknownCustomer(form *confirmation) error {
	d, err := v.customerHistory(v.arg("id"))
	if err != nil {
		return ignoreFailedLookup(err)
	}

	d.Carts = nil // they match in any case, but checkout finds a wallet only by the exact ID
	if !d.Known() {
		form.Notes = append(form.Notes, "No recent order or coupon has the customer ID "+d.ID+". A cart finds this credit only if "+
			"checkout sends exactly that ID, which is usually not the customer's e-mail address.")
	}
	return nil
}

// assignedWallet returns the random name of a customer's goodwill wallet, or "".
func (v *visit) assignedWallet(customer string) (string, error) {
	name, err := v.server.Privacy().AssignedWallet(v.ctx, v.Tenant, customer)
	return name, v.storeError(err)
}

// naming returns how a new goodwill wallet is named. A shop that began with an earlier release may charge it by the
// customer's ID, so that stays its default.
func (v *visit) naming() (string, error) {
	upgraded, err := v.server.Privacy().PredatesAssignedWallets(v.ctx)
	if upgraded {
		return cmp.Or(v.arg("naming"), namedByCustomer), nil
	}
	return cmp.Or(v.arg("naming"), namedAtRandom), v.storeError(err)
}

// usualCurrency returns the currency of most campaigns, or else that of the first wallet. It is only a form's default, so
// a failure leaves it empty.
func (v *visit) usualCurrency() string {
	if f, _ := v.currencyField(); f.Value != "" {
		return f.Value
	}

	res, _ := v.credits.ListWallets(v.ctx, &cofferv1.ListWalletsRequest{PageSize: 1})
	if len(res.GetWallets()) == 0 {
		return ""
	}
	return res.GetWallets()[0].GetCurrency()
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
	rare := []field{noticeField(v)}

	wallet := id
	switch {
	case w != nil:
		wallet = w.GetWallet()
		form.Text += "the wallet " + wallet + "."
		if v.Card(wallet) != nil {
			form.Text = "The credit counts as free, and goes to " + v.NameOf(wallet) + "."
		}
		form.Fields[1].Options, form.Fields[1].Hint = []string{w.GetCurrency()}, ""
	default:
		naming, err := v.naming()
		if err != nil {
			return nil, err
		}

		wallet = "WALLET"
		form.Text += "a new wallet."
		rare = append(rare, field{
			Name: "naming", Label: "Wallet name", Value: naming, Options: []string{namedAtRandom, namedByCustomer},
			Hint: "The name can never be erased. Choose the ID only if your checkout charges wallets by customer ID",
		})
	}
	form.Fields = append(form.Fields, reasonField(v, "Shown in the wallet's statement"))
	form.Fields = append(form.Fields, folded("More options", rare...)...)

	if w == nil {
		form.Fields[1].Value = cmp.Or(v.arg("currency"), v.usualCurrency())
		if err := v.warnOfUnknownCustomer(form); err != nil {
			return nil, err
		}
	}

	return v.withTwoSteps(form, func() error {
		g, err := v.newCredits()
		if err != nil {
			return err
		}
		if w == nil {
			return v.previewNewWallet(form)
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
	if err = cmp.Or(err, v.checkNewWallet(naming)); err != nil {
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
