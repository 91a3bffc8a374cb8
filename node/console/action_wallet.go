package console

import (
	"cmp"
	"fmt"
	"strconv"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// namedWallet returns the wallet of the parameter id.
func (v *visit) namedWallet() (*cofferv1.Wallet, error) {
	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: v.arg("id")})
	return res.GetWallet(), err
}

// walletForm starts the form of an action on namedWallet.
func (v *visit) walletForm(title, button string) (*cofferv1.Wallet, *confirmation, error) {
	w, err := v.namedWallet()
	return w, &confirmation{
		Title: title, Area: "Wallets", Button: button, Back: v.To("wallet", "id", w.GetWallet()),
	}, err
}

// otherWallet returns the name of the wallet in the parameter into, for which a customer's ID may stand.
func (v *visit) otherWallet() string {
	res, _ := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: v.arg("into")}) // the command reports a wrong name
	return cmp.Or(res.GetWallet().GetWallet(), v.arg("into"))
}

// postedGrant is the form field that carries a grant's name in the body of a request.
const postedGrant = "grant_name"

// chosenGrant returns the name of the grant of w that the request is about. A name may be free text about a person, so
// links identify a grant by the entry that created it, and a pack by its start.
func (v *visit) chosenGrant(w *cofferv1.Wallet) (string, error) {
	for _, g := range w.GetGrants() {
		if strconv.FormatUint(g.GetEntrySeq(), 10) == v.arg("entry") {
			return g.GetGrant(), nil
		}
	}

	// A form can be repeated when the wallet no longer lists its grant. Older links have the name as a parameter.
	name := cmp.Or(v.arg(postedGrant), v.arg("grant"))
	if name != "" {
		return name, nil
	}

	for i, p := range w.GetPacks() {
		if packReference(w.GetPacks(), i) == v.arg("pack") && p.GetGrant() != "" {
			return p.GetGrant(), nil
		}
	}
	return "", notFoundError("The wallet no longer lists this grant. It may have expired.")
}

// packReference identifies a pack by its start, and by its position among the packs with the same start.
func packReference(packs []*cofferv1.WalletPack, index int) string {
	start, position := millis(packs[index].GetStartTime()), 0
	for _, earlier := range packs[:index] {
		if millis(earlier.GetStartTime()) == start {
			position++
		}
	}
	return fmt.Sprintf("%d-%d", start, position)
}

// PackReference returns what stands for one of NextPacks in a link.
func (d *walletData) PackReference(index int) string { return packReference(d.GetPacks(), index) }

// What taking back more than a grant's unspent credits does to the spent ones.
const (
	spentStay       = "are not taken"
	spentBecomeDebt = "may become a debt"
	spentForgiven   = "may be forgiven"
)

func (v *visit) confirmTakeBack() (*confirmation, error) {
	w, form, err := v.walletForm("Take back credits", "Take back")
	if err != nil {
		return nil, err
	}

	grant, err := v.chosenGrant(w)
	if err != nil {
		return nil, err
	}

	form.Text = "The amount is taken first from the unspent credits of the grant " + displayReason(grant) + "."
	form.Danger = true
	form.Fields = []field{
		v.amountField(w.GetCurrency()),
		{Name: "spent", Label: "Spent credits", Value: cmp.Or(v.arg("spent"), spentStay), Options: []string{spentStay, spentBecomeDebt, spentForgiven}},
		reasonField(v, "Shown in the wallet's statement"),
		{Name: postedGrant, Value: grant, Hidden: true},
	}
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.takeBackRequest(grant)
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_VoidGrant{VoidGrant: m}}, err
	}), nil
}

func (v *visit) takeBackRequest(grant string) (*cofferv1.VoidGrantRequest, error) {
	m, err := v.fundRequest()
	return &cofferv1.VoidGrantRequest{
		Wallet: m.GetBudget(), Grant: grant, AmountMinor: new(m.GetAmountMinor()), IdempotencyKey: m.GetIdempotencyKey(),
		IntoDebt: v.arg("spent") == spentBecomeDebt, Forgive: v.arg("spent") == spentForgiven,
	}, err
}

func (v *visit) takeBack() (string, error) {
	w, err := v.namedWallet()
	if err != nil {
		return "", err
	}

	grant, err := v.chosenGrant(w)
	if err != nil {
		return "", err
	}

	m, err := v.takeBackRequest(grant)
	if err == nil {
		_, err = v.credits.VoidGrant(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}

func (v *visit) confirmMerge() (*confirmation, error) {
	_, form, err := v.walletForm("Merge "+v.NameOf(v.arg("id"))+" into another wallet", "Merge")
	if err != nil {
		return nil, err
	}
	form.Text = "This wallet closes for good. Its credits and later refunds go to the other one."
	form.Danger = true
	form.Fields = []field{{Name: "into", Label: "Other wallet", Value: v.arg("into")}, reasonField(v, "Recorded in the ledger")}
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.mergeRequest()
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_MergeWallets{MergeWallets: m}}, err
	}), nil
}

func (v *visit) mergeRequest() (*cofferv1.MergeWalletsRequest, error) {
	key, err := v.attributedReason()
	return &cofferv1.MergeWalletsRequest{Wallet: v.arg("id"), Into: v.otherWallet(), IdempotencyKey: key}, err
}

func (v *visit) merge() (string, error) {
	m, err := v.mergeRequest()
	if err == nil {
		_, err = v.credits.MergeWallets(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", m.GetInto())
}

func (v *visit) confirmAlert() (*confirmation, error) {
	w, form, err := v.walletForm("Alert on a low balance", "Save")
	if err != nil {
		return nil, err
	}
	form.Text = "An event is sent when spending takes the balance below this amount, and again only after a grant. Enter 0 for no alert."
	below := v.amountField(w.GetCurrency())
	below.Value = inputAmount(w.GetPolicy().GetAlertBelowMinor(), w.GetCurrency())
	form.Fields = []field{below, reasonField(v, "Recorded in the ledger")}
	v.restoreValues(form.Fields)
	return form, nil
}

func (v *visit) setAlert() (string, error) {
	w, err := v.namedWallet()
	below, badAmount := parseAmount("The amount", v.arg("amount"), w.GetCurrency())
	key, badReason := v.attributedReason()
	if err = cmp.Or(err, badAmount, badReason); err == nil {
		m := &cofferv1.UpdateWalletRequest{Wallet: w.GetWallet(), IdempotencyKey: key, AlertBelowMinor: &below}
		m.ExpectedVersion = new(v.subject.budget.GetVersion())
		_, err = v.credits.UpdateWallet(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}

// What limits a settlement above its hold.
const (
	withinOverdraft = "the overdraft"
	withinDebtCap   = "the debt cap"
)

func settleLabel(p *cofferv1.WalletPolicy) string {
	if p.GetSettleIntoDebt() {
		return withinDebtCap
	}
	return withinOverdraft
}

func (v *visit) confirmDebt() (*confirmation, error) {
	w, form, err := v.walletForm("Debt for delivered work", "Save")
	if err != nil {
		return nil, err
	}

	settle := field{
		Name: "settle", Label: "A cost above its hold must fit", Value: settleLabel(w.GetPolicy()), Options: []string{withinOverdraft, withinDebtCap},
	}

	debtCap := v.amountField(w.GetCurrency())
	debtCap.Optional, debtCap.Hint = true, "If empty, a wallet in a currency owes at most its overdraft, and any other has no cap"
	if p := w.GetPolicy(); p != nil && p.DebtCapMinor != nil {
		debtCap.Value = inputAmount(p.GetDebtCapMinor(), w.GetCurrency())
	}

	form.Text = "The amount is the debt cap: the most that this wallet may owe for delivered work. New work must always fit the overdraft."
	form.Fields = []field{debtCap, settle, reasonField(v, "Recorded in the ledger")}
	v.restoreValues(form.Fields)
	return form, nil
}

// debtArg builds the request from the form, still without its key.
func (v *visit) debtArg(w *cofferv1.Wallet) (*cofferv1.UpdateWalletRequest, error) {
	m := &cofferv1.UpdateWalletRequest{
		Wallet: w.GetWallet(), ClearDebtCap: v.arg("amount") == "", SettleIntoDebt: new(v.arg("settle") == withinDebtCap),
	}
	if m.GetClearDebtCap() {
		return m, nil
	}

	debtCap, err := parseAmount("The amount", v.arg("amount"), w.GetCurrency())
	m.DebtCapMinor = &debtCap
	return m, err
}

func (v *visit) setDebt() (string, error) {
	w, err := v.namedWallet()
	m, badAmount := v.debtArg(w)
	key, badReason := v.attributedReason()
	if err := cmp.Or(err, badAmount, badReason); err != nil {
		return "", err
	}

	m.IdempotencyKey, m.ExpectedVersion = key, new(v.subject.budget.GetVersion())
	_, err = v.credits.UpdateWallet(v.ctx, m)
	return v.successURL(err, "wallet", "id", v.arg("id"))
}
