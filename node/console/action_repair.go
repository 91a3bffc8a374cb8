package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// walletChoices lists what the repair of a payment can do with gift cards, by the number of its ReversalWallets.
var walletChoices = []string{
	cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN: "Return to the customer",
	cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP:   "Stay spent",
}

// loadRepair returns a case with its suggested repair, and the reservation attempt that it concerns.
func (v *visit) loadRepair() (res *cofferv1.GetCaseResponse, reservation *cofferv1.Reservation, err error) {
	if res, err = v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: v.arg("id")}); err != nil {
		return nil, nil, err
	}
	if res.GetRepair() == nil {
		return nil, nil, notFoundError("Nothing is left to repair, or no command can repair it.")
	}
	for _, r := range res.GetReservations() {
		subject := r.GetOrderId() + "/" + r.GetBenefitKey()
		if r.GetAttempt() > 1 {
			subject += "/" + strconv.FormatUint(uint64(r.GetAttempt()), 10)
		}
		if subject == res.GetCase().GetSubject() || r.GetBenefitKey() == chargeBenefit {
			reservation = r
		}
	}
	return res, reservation, nil
}

func (v *visit) confirmRepairCase() (*confirmation, error) {
	res, reservation, err := v.loadRepair()
	if err != nil {
		return nil, err
	}
	id := v.arg("id")
	form := &confirmation{
		Title: "Repair case: " + caseTitle(res.GetCase()), Area: "Cases", Button: capitalize(res.GetRepairText()), Danger: true, Back: v.To("case", "id", id),
		Text: capitalize(res.GetCase().GetEvidence()) + ". The repair adds a ledger entry that names the case.",
	}
	if res.GetRepair().GetRepairVersion() != 0 {
		return v.confirmOrderRepair(form, res)
	}
	return form, v.preview(form, reservation, orderPreview(res.GetRepair()))
}

func (v *visit) repairCase() (string, error) {
	if v.isStale() { // the form is repeated, and no repair is left
		return v.To("case", "id", v.arg("id"), "done", repeatedRepair), nil
	}

	res, _, err := v.loadRepair()
	if err != nil {
		return "", err
	}
	if res.GetRepair().GetRepairVersion() != v.subject.repair.GetRepairVersion() {
		return "", errSubjectChanged
	}
	if err := v.completeRepair(res.GetRepair()); err != nil {
		return "", err
	}
	return v.successURL(v.executeRepair(res), "case", "id", v.arg("id"))
}

// executeRepair sends a case's suggested repair.
func (v *visit) executeRepair(res *cofferv1.GetCaseResponse) error {
	got, err := v.reservations.Execute(v.ctx, &cofferv1.ExecuteRequest{Commands: []*cofferv1.Command{res.GetRepair()}})
	if err != nil {
		return err
	}
	if e := got.GetResults()[0].GetError(); e != nil {
		return rejectionOf(e, res.GetCase().GetCurrency())
	}

	// A paid commit is never rejected. Its note says what it could not spend.
	if o := got.GetResults()[0].GetRepairedOrder(); o.GetNote() != "" && o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID {
		return partialError("The order is still underpaid: " + o.GetNote() + ".")
	}
	return nil
}

// confirmOrderRepair completes the form for the repair of a whole order.
func (v *visit) confirmOrderRepair(form *confirmation, res *cofferv1.GetCaseResponse) (*confirmation, error) {
	repair := res.GetRepair()
	form.Button = "Repair"
	form.Text = capitalize(res.GetCase().GetEvidence()) + ". The suggested repair is to " + res.GetRepairText() +
		". Coffer moves no money at the bank, so check with the payment provider first."

	form.Fields = v.repairQuestions(repair)
	if len(form.Fields) == 0 {
		return form, v.preview(form, nil, orderPreview(repair))
	}
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		return orderPreview(repair), v.completeRepair(repair)
	}), nil
}

// repairQuestions returns the fields for what only a person knows.
func (v *visit) repairQuestions(repair *cofferv1.Command) []field {
	if commit := repair.GetCommitOrder(); commit != nil && commit.AmountMinor != nil {
		return []field{{
			Name: "revision", Label: "Revision that was paid", Hint: "As in the payment's metadata", Kind: "number",
			Value: cmp.Or(v.arg("revision"), fmt.Sprint(commit.GetRevision())),
		}}
	}

	if reversal := repair.GetReversePayment(); reversal != nil {
		return []field{{
			Name: "wallets", Label: "Gift cards and store credit", Hint: "They stay spent if the customer keeps the goods",
			Options: walletChoices, Value: cmp.Or(v.arg("wallets"), walletChoices[reversal.GetWallets()]),
		}}
	}
	return nil
}

// completeRepair adds the answers of the form to the suggested repair.
func (v *visit) completeRepair(repair *cofferv1.Command) (err error) {
	if commit := repair.GetCommitOrder(); commit != nil && v.arg("revision") != "" {
		if commit.Revision, err = strconv.ParseUint(v.arg("revision"), 10, 63); err != nil {
			return formError("Enter the revision as a whole number.")
		}
	}

	if choice := slices.Index(walletChoices, v.arg("wallets")); choice > 0 && repair.GetReversePayment() != nil {
		repair.GetReversePayment().Wallets = cofferv1.ReversalWallets(choice)
	}
	if lacksAnswer(repair) {
		return formError("Choose what happens to gift cards and store credit.")
	}
	return nil
}

// lacksAnswer reports whether a repair, which may be nil, cannot run as it was suggested.
func lacksAnswer(repair *cofferv1.Command) bool {
	reversal := repair.GetReversePayment()
	return reversal != nil && reversal.GetWallets() == cofferv1.ReversalWallets_REVERSAL_WALLETS_UNSPECIFIED
}
