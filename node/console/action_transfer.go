package console

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (v *visit) confirmTransferCredits() (*confirmation, error) {
	w, form, err := v.walletForm("Transfer credits from "+v.NameOf(v.arg("id")), "Transfer")
	if err != nil {
		return nil, err
	}

	form.Text = "The credits that would be spent next go to the other wallet, and keep their expiry."
	form.Fields = []field{
		{Name: "into", Label: "Other wallet", Value: v.arg("into")}, v.amountField(w.GetCurrency()), reasonField(v, "Shown in both statements"),
	}
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.transferCreditsRequest()
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_TransferCredits{TransferCredits: m}}, err
	}), nil
}

func (v *visit) transferCreditsRequest() (*cofferv1.TransferCreditsRequest, error) {
	m, err := v.fundRequest()
	return &cofferv1.TransferCreditsRequest{
		Wallet: m.GetBudget(), Into: v.otherWallet(), AmountMinor: m.GetAmountMinor(), Currency: m.GetCurrency(), IdempotencyKey: m.GetIdempotencyKey(),
	}, err
}

func (v *visit) transferCredits() (string, error) {
	m, err := v.transferCreditsRequest()
	if err == nil {
		_, err = v.credits.TransferCredits(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}

func (v *visit) confirmRedeemCode() (*confirmation, error) {
	w, form, err := v.walletForm("Redeem a code into "+v.NameOf(v.arg("id")), "Redeem")
	if err != nil {
		return nil, err
	}

	form.Text = "The code's campaign pays the amount, and the wallet gets it as free credits."
	form.Fields = []field{
		v.amountField(w.GetCurrency()),
		{Name: "customer", Label: "Customer", Value: cmp.Or(v.arg("customer"), v.arg("id"))},
		lastDayField(v),
		reasonField(v, "Shown in the wallet's statement"),
	}
	v.withTwoSteps(form, func() error {
		m, err := v.redeemCodeRequest()
		return cmp.Or(err, v.checkLastDay(m.GetExpireTime()))
	})

	if !form.NeedsPreview { // the first step would put the code into a URL
		form.Fields = append(form.Fields, field{Name: "code", Label: "Code", Max: maxIDBytes})
	}
	return form, nil
}

// redeemCodeRequest reads the form, except for its code.
func (v *visit) redeemCodeRequest() (*cofferv1.RedeemCodeRequest, error) {
	m, err := v.fundRequest()
	end, badEnd := v.lastDayArg()
	return &cofferv1.RedeemCodeRequest{
		Wallet: m.GetBudget(), AmountMinor: m.GetAmountMinor(), Currency: m.GetCurrency(), IdempotencyKey: m.GetIdempotencyKey(),
		Attributes: map[string]string{ledger.CustomerAttribute: v.arg("customer")}, ExpireTime: end,
	}, cmp.Or(err, badEnd)
}

func (v *visit) redeemCode() (string, error) {
	m, err := v.redeemCodeRequest()
	m.Code = v.takeCode()
	if err == nil {
		_, err = v.credits.RedeemCode(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}
