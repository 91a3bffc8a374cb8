package console

import (
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// idInUseError returns the error for a new campaign or wallet whose ID is in use.
func idInUseError(id string) error {
	return formError("A campaign or wallet with the ID " + id + " already exists. Choose another ID.")
}

func (v *visit) confirmClose() (*confirmation, error) {
	form, _, err := v.budgetForm("Close")
	if err != nil {
		return nil, err
	}
	form.Button = "Close campaign"
	form.Text, form.Danger = "New orders will be refused, and this cannot be undone. Existing orders can still be paid, released and refunded.", true
	return form, v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Close{
		Close: &cofferv1.CloseBudgetRequest{Budget: v.arg("id"), IdempotencyKey: v.key},
	}})
}

func (v *visit) closeBudget() (string, error) {
	key, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	res, err := v.budgets.CloseBudget(v.ctx, &cofferv1.CloseBudgetRequest{Budget: v.arg("id"), IdempotencyKey: key})
	return v.successURL(err, "budget", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}

// defundRequest builds the request from the form.
func (v *visit) defundRequest() (*cofferv1.DefundBudgetRequest, error) {
	m, err := v.fundRequest()
	return &cofferv1.DefundBudgetRequest{Budget: m.GetBudget(), AmountMinor: m.GetAmountMinor(), Currency: m.GetCurrency(), IdempotencyKey: m.GetIdempotencyKey()}, err
}

func (v *visit) confirmDefund() (*confirmation, error) {
	form, b, err := v.budgetForm("Withdraw")
	if err != nil {
		return nil, err
	}
	amount := v.amountField(b.GetCurrency())
	amount.Hint = "Up to " + inputAmount(b.GetBalances().GetAvailableMinor(), b.GetCurrency())
	form.Title, form.Text = "Withdraw funds from "+b.GetBudget(), "Only available funds can be withdrawn. Amounts held for orders stay."
	form.Fields = append([]field{amount}, form.Fields...)
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.defundRequest()
		form.Button += " " + money.Text(m.GetAmountMinor(), b.GetCurrency())
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Defund{Defund: m}}, err
	}), nil
}

func (v *visit) defund() (string, error) {
	m, err := v.defundRequest()
	if err != nil {
		return "", err
	}
	_, err = v.budgets.DefundBudget(v.ctx, m)
	return v.successURL(err, "budget", "id", m.GetBudget())
}

func (v *visit) newWalletFields() ([]field, error) {
	return v.askAboutNewUnit([]field{
		{Name: "id", Label: "ID", Hint: "Use the customer's ID to show the wallet on their page", Value: v.arg("id"), Max: maxIDBytes},
		v.blankUnitField("Currency or unit"),
	})
}

func (v *visit) confirmCreateWallet() (*confirmation, error) {
	fields, _ := v.newWalletFields() // createWallet reports the error
	return &confirmation{
		Title: "New wallet", Area: "Wallets", Button: "Create wallet", Back: v.To("wallets"), Fields: fields,
		Text: "A wallet holds one customer's credits, in a currency or a unit such as CREDIT. It starts empty.",
	}, nil
}

func (v *visit) createWallet() (string, error) {
	if _, err := v.newWalletFields(); err != nil {
		return "", err
	}

	res, err := v.credits.CreateWallet(v.ctx, &cofferv1.CreateWalletRequest{Wallet: v.arg("id"), Currency: strings.ToUpper(v.arg("currency"))})
	if res.GetReplayed() || detailOf(err).GetReason() == "IDEMPOTENCY_CONFLICT" {
		err = idInUseError(v.arg("id"))
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}
