package console

import (
	"cmp"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// confirmUndoVoid asks for the grant's name, because a wallet does not list a void grant.
func (v *visit) confirmUndoVoid() (*confirmation, error) {
	w, form, err := v.walletForm("Undo a void", "Give back")
	if err != nil {
		return nil, err
	}

	amount := v.amountField(w.GetCurrency())
	amount.Optional, amount.Hint = true, "Only if a part of the grant was taken back"

	form.Text = "The credits return with their expiry, and the debt that the void has caused is cancelled."
	form.Fields = []field{
		{Name: postedGrant, Label: "Grant", Hint: "Its name in the statement", Value: v.arg(postedGrant), Max: maxIDBytes},
		amount,
		reasonField(v, "Shown in the wallet's statement"),
	}
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.undoVoidRequest(w)
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_UndoVoid{UndoVoid: m}}, err
	}), nil
}

func (v *visit) undoVoidRequest(w *cofferv1.Wallet) (*cofferv1.UndoVoidRequest, error) {
	key, badReason := v.attributedReason()
	m := &cofferv1.UndoVoidRequest{Wallet: w.GetWallet(), Grant: v.arg(postedGrant), IdempotencyKey: key}
	if v.arg("amount") == "" {
		return m, badReason
	}

	amount, badAmount := parseAmount("The amount", v.arg("amount"), w.GetCurrency())
	if badAmount == nil && amount == 0 {
		badAmount = formError("The amount must be more than 0. Leave it empty to undo the void of the whole grant.")
	}

	m.AmountMinor = &amount
	return m, cmp.Or(badAmount, badReason)
}

func (v *visit) undoVoid() (string, error) {
	w, err := v.namedWallet()
	if err != nil {
		return "", err
	}

	m, err := v.undoVoidRequest(w)
	if err == nil {
		_, err = v.credits.UndoVoid(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}
