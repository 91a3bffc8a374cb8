package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// voidSearchRows is the number of a wallet's latest entries in which the form looks for grants, and maxVoidSearch the
	// number of grants that it checks for a void.
	voidSearchRows = 500
	maxVoidSearch  = 16

	// The field chosenVoid holds otherVoid, or AMOUNT:GRANT, where the amount may be wholeVoid.
	chosenVoid = "void"
	wholeVoid  = "whole"
	otherVoid  = "other"
)

// What the void to undo did to spent credits.
const (
	spentNotStated    = "not stated"
	spentBecameDebt   = "became a debt"
	spentWereForgiven = "were forgiven"
)

func (v *visit) confirmUndoVoid() (*confirmation, error) {
	w, form, err := v.walletForm("Undo a void", "Give back")
	if err != nil {
		return nil, err
	}

	amount := v.amountField(w.GetCurrency())
	amount.Optional, amount.Hint = true, "Only to give back a part, or for a part of a grant that is not listed"

	form.Text = "The credits return with their expiry, and the debt that the void has caused is cancelled."
	form.Fields = []field{
		{Name: chosenVoid, Value: v.arg(chosenVoid), Hidden: true},
		{Name: postedGrant, Label: "Grant", Hint: "Its name in the statement", Value: v.arg(postedGrant), Max: maxIDBytes},
		amount,
		{
			Name: "spent", Label: "Spent credits", Hint: "What the void did. Needed only if other voids of the grant did the opposite",
			Value: cmp.Or(v.arg("spent"), spentNotStated), Options: []string{spentNotStated, spentBecameDebt, spentWereForgiven},
		},
		reasonField(v, "Shown in the wallet's statement"),
	}
	v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.undoVoidRequest(w)
		form.Title = "Undo a void of the grant " + displayReason(m.GetGrant())
		return undoVoidPreview(m), err
	})
	if !form.NeedsPreview {
		return form, nil
	}

	form.Title = "Undo a void"
	return form, v.offerVoids(form, w)
}

func undoVoidPreview(m *cofferv1.UndoVoidRequest) *cofferv1.PreviewRequest {
	return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_UndoVoid{UndoVoid: m}}
}

// offerVoids turns the form's first field into a list of the voids that can be undone.
func (v *visit) offerVoids(form *confirmation, w *cofferv1.Wallet) error {
	grants, err := v.latestGrants(w)
	if err != nil {
		return err
	}

	found, err := mapConcurrently(grants, func(grant string) ([]choice, error) { return v.voidsOf(w, grant) })
	choices := slices.Concat(found...)
	list, name := &form.Fields[0], &form.Fields[1]
	if len(choices) == 0 {
		list.Value = otherVoid
		form.Notes = []string{"None of the wallet's latest grants has a void to undo. Enter the name of an older one."}
		return err
	}

	list.Hidden, list.Label = false, "Void"
	list.Choices = append(choices, choice{otherVoid, "An older one", "Enter its grant below"})
	name.Optional, name.Label = true, "Grant of an older void"
	return err
}

// latestGrants returns the names of the grants that may have a void, because a wallet lists neither voids nor void grants.
// Those that a recent void refers to come first. A void of the general balance refers to none.
func (v *visit) latestGrants(w *cofferv1.Wallet) ([]string, error) {
	res, err := v.credits.Statement(v.ctx, &cofferv1.StatementRequest{Wallet: w.GetWallet(), NewestFirst: true, PageSize: voidSearchRows})
	if err != nil && !isArchiveUnreadable(err) {
		return nil, err
	}

	var referred, others []string
	voided := map[uint64]bool{}
	add := func(grant string, entry uint64) {
		if voided[entry] {
			referred = append(referred, grant)
		} else {
			others = append(others, grant)
		}
	}

	for _, row := range res.GetRows() {
		if row.GetKind() == cofferv1.StatementRowKind_STATEMENT_ROW_KIND_VOID && row.GetRefersTo() != 0 {
			voided[row.GetRefersTo()] = true
		}
		if row.GetKind() == cofferv1.StatementRowKind_STATEMENT_ROW_KIND_GRANT {
			add(row.GetCause(), row.GetEntrySeq())
		}
	}
	for _, g := range w.GetGrants() {
		add(g.GetGrant(), g.GetEntrySeq())
	}
	for _, p := range slices.Backward(w.GetPacks()) {
		others = append(others, p.GetGrant())
	}

	var grants []string
	for _, grant := range slices.Concat(referred, others) {
		if grant != "" && len(grants) < maxVoidSearch && !slices.Contains(grants, grant) {
			grants = append(grants, grant)
		}
	}
	return grants, nil
}

// voidsOf asks the ledger which voids of a grant it would undo: the whole one, the partial ones, both or none.
func (v *visit) voidsOf(w *cofferv1.Wallet, grant string) (voids []choice, _ error) {
	m := &cofferv1.UndoVoidRequest{Wallet: w.GetWallet(), Grant: grant, IntoDebt: true, IdempotencyKey: "console-" + v.key}
	whole, err := v.reservations.Preview(v.ctx, undoVoidPreview(m))
	if err != nil {
		return nil, ignoreFailedLookup(err)
	}
	if whole.GetResult().GetError() == nil {
		hint := "Taken back as a whole"
		if gain := whole.GetAfter().GetBalances().GetAvailableMinor() - whole.GetBefore().GetBalances().GetAvailableMinor(); gain > 0 {
			hint += ": " + money.Text(gain, w.GetCurrency())
		}
		voids = append(voids, choice{wholeVoid + ":" + grant, displayReason(grant), hint})
	}

	// The rejection of too large an amount says how much partial voids have taken.
	m.AmountMinor = new(int64(ledger.MaxSum))
	part, err := v.reservations.Preview(v.ctx, undoVoidPreview(m))
	rejected := part.GetResult().GetError().GetDetail()
	if taken := rejected.GetAvailableMinor(); taken > 0 && rejected.GetReason() == string(ledger.InsufficientBudget) {
		value := inputAmount(taken, w.GetCurrency()) + ":" + grant
		voids = append(voids, choice{value, displayReason(grant), "Taken back: " + money.Text(taken, w.GetCurrency())})
	}
	return voids, ignoreFailedLookup(err)
}

// undoVoidRequest depends only on the form, so that a form that is submitted again sends the same request.
func (v *visit) undoVoidRequest(w *cofferv1.Wallet) (*cofferv1.UndoVoidRequest, error) {
	key, badReason := v.attributedReason()
	m := &cofferv1.UndoVoidRequest{
		Wallet: w.GetWallet(), Grant: v.arg(postedGrant), IdempotencyKey: key,
		IntoDebt: v.arg("spent") == spentBecameDebt, Forgive: v.arg("spent") == spentWereForgiven,
	}

	text := v.arg("amount")
	switch taken, grant, isListed := strings.Cut(v.arg(chosenVoid), ":"); {
	case !isListed:
	case taken != wholeVoid:
		m.Grant, text = grant, cmp.Or(text, taken)
	case text != "":
		return m, formError("The void of a whole grant is undone as a whole. Leave the amount empty.")
	default:
		m.Grant = grant
	}

	if m.GetGrant() == "" {
		return m, formError("Choose a void, or enter the name of its grant.")
	}
	if text == "" {
		return m, badReason
	}

	amount, badAmount := parseAmount("The amount", text, w.GetCurrency())
	if badAmount == nil && amount == 0 {
		badAmount = formError("The amount must be more than 0. Leave it empty to undo the whole void.")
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
