package console

import (
	"cmp"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// How a customer's first wallet is named.
const (
	namedAtRandom   = "Random"
	namedByCustomer = "The customer's ID"
)

// customerWallet returns the wallet that checkout spends in a currency for the customer of the parameter id, or nil if there
// is none yet. Without a currency, it returns the customer's first wallet.
func (v *visit) customerWallet(currency string) (*cofferv1.Wallet, error) {
	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: v.arg("id"), OfCustomer: true, Currency: currency})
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

// previewNewWallet checks a new wallet of a customer, and adds to form what may keep the credit from reaching them.
func (v *visit) previewNewWallet(form *confirmation, currency string) error {
	first, err := v.customerWallet("")
	if first != nil {
		form.Notes = append(form.Notes, "This customer has a wallet in "+first.GetCurrency()+", and gets another in "+currency+
			". Only orders in "+currency+" can spend this credit.")
	}
	if first != nil || err != nil {
		return err
	}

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

// listAssigned returns those wallets of a customer that have random names.
func (v *visit) listAssigned(customer string) ([]*cofferv1.Wallet, error) {
	if customer == "" { // that would list all wallets
		return nil, nil
	}

	res, err := v.credits.ListWallets(v.ctx, &cofferv1.ListWalletsRequest{Customer: customer})
	return res.GetWallets(), ignoreFailedLookup(err)
}

// assignedWallets returns the random names of a customer's wallets.
func (v *visit) assignedWallets(customer string) (names []string, _ error) {
	wallets, err := v.listAssigned(customer)
	for _, w := range wallets {
		names = append(names, w.GetWallet())
	}
	return names, err
}

// walletsOfCustomer returns the wallets that checkout spends for a customer.
func (v *visit) walletsOfCustomer(customer string) ([]*cofferv1.Wallet, error) {
	wallets, err := v.listAssigned(customer)
	if err != nil || customer == "" {
		return nil, err
	}

	first, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: customer, OfCustomer: true})
	if first.GetWallet().GetWallet() == customer {
		wallets = append(wallets, first.GetWallet())
	}
	return wallets, ignoreFailedLookup(err)
}

// naming returns how a new goodwill wallet is named. A shop that began with an earlier release may charge it by the
// customer's ID, so that stays its default.
func (v *visit) naming() (string, error) {
	upgraded, err := v.server.PredatesAssignedWallets(v.ctx)
	if upgraded {
		return cmp.Or(v.arg("naming"), namedByCustomer), nil
	}
	return cmp.Or(v.arg("naming"), namedAtRandom), v.storeError(err)
}

// goodwillCurrency returns the field for the currency of goodwill. It proposes that of the customer's last order, or else of
// their first wallet, which may be nil, or else the shop's usual one. These are only defaults, so it ignores failures.
func (v *visit) goodwillCurrency(first *cofferv1.Wallet) field {
	var ofLastOrder string
	paid, _ := v.reservations.ListOrders(v.ctx, &cofferv1.ListOrdersRequest{Customer: v.arg("id"), PageSize: 1})
	if orders := paid.GetOrders(); len(orders) > 0 {
		ofLastOrder = orders[0].GetCurrency()
	}

	f := v.unitField("Currency")
	f.Value = cmp.Or(v.arg("currency"), ofLastOrder, first.GetCurrency(), f.Value)

	for _, currency := range []string{ofLastOrder, first.GetCurrency()} {
		if currency != "" && !slices.Contains(f.Suggestions, currency) {
			f.Suggestions = append(f.Suggestions, currency)
		}
	}
	return f
}

// confirmGoodwill takes an e-mail address for the customer who has used it.
func (v *visit) confirmGoodwill() (*confirmation, error) {
	entered := v.arg("id")
	customer, err := v.recipient(entered)
	if err != nil {
		return &confirmation{Title: "Give goodwill credit", Area: "Customers", Back: v.To("customer", "id", entered), Error: new(userErrorOf(err))}, nil
	}

	v.r.Form.Set("id", customer)
	form, err := v.goodwillForm()
	if err == nil && customer != entered {
		form.Notes = append(form.Notes, entered+" is the address of the customer "+customer+", who gets the credit.")
	}
	return form, err
}

func (v *visit) goodwillForm() (*confirmation, error) {
	first, err := v.customerWallet("")
	if err != nil {
		return nil, err
	}

	id := v.arg("id")
	form := &confirmation{
		Title: "Give goodwill credit to " + id, Area: "Customers", Button: "Give credit", Back: v.To("customer", "id", id),
		Text: "The credit counts as free, and goes to the customer's wallet in its currency.", Fields: creditFields(v, v.goodwillCurrency(first)),
	}
	rare := []field{noticeField(v)}

	if first == nil {
		naming, err := v.naming()
		if err = cmp.Or(err, v.warnOfUnknownCustomer(form)); err != nil {
			return nil, err
		}

		form.Text = "The credit counts as free, and goes to a new wallet."
		rare = append(rare, field{
			Name: "naming", Label: "Wallet name", Value: naming, Options: []string{namedAtRandom, namedByCustomer},
			Hint: "The name can never be erased. Choose the ID only if your checkout charges wallets by customer ID",
		})
	}
	form.Fields = append(form.Fields, reasonField(v, "Shown in the wallet's statement"))
	form.Fields = append(form.Fields, folded("More options", rare...)...)

	return v.withTwoSteps(form, func() error { return v.previewGoodwill(form) }), nil
}

func (v *visit) previewGoodwill(form *confirmation) error {
	g, err := v.newCredits()
	if err != nil {
		return err
	}
	w, err := v.customerWallet(g.GetCurrency())
	if err != nil {
		return err
	}

	g.Free = true
	if w == nil {
		return cmp.Or(v.previewFirstGrant(form, g), v.previewNewWallet(form, g.GetCurrency()))
	}

	g.Wallet = w.GetWallet()
	form.Text = "The credit counts as free, and goes to the wallet " + g.GetWallet() + "."
	if name := v.NameOf(g.GetWallet()); name != g.GetWallet() {
		form.Text = "The credit counts as free, and goes to " + name + "."
	}
	return v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Grant{Grant: g}})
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

// goodwillWallet returns the name of the customer's wallet in a currency, which it creates if there is none.
func (v *visit) goodwillWallet(currency string) (string, error) {
	first, err := v.customerWallet("")
	if err = cmp.Or(err, v.checkRecipient()); err != nil {
		return "", err
	}

	// Only the first wallet can have the customer's ID as its name.
	naming := namedAtRandom
	if first == nil {
		naming, err = v.naming()
	}
	if err = cmp.Or(err, v.checkNewWallet(naming)); err != nil {
		return "", err
	}

	res, err := v.credits.CreateWallet(v.ctx, &cofferv1.CreateWalletRequest{
		Wallet: v.arg("id"), Currency: currency, OfCustomer: naming != namedByCustomer,
	})
	return res.GetWallet().GetWallet(), err
}
