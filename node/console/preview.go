package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// rejection is the error of a rejected command or preview.
type rejection struct {
	*cofferv1.ErrorDetail
	code connect.Code
}

// Error returns the message.
func (r rejection) Error() string { return r.GetMessage() }

// rejectionOf converts a command's error. If the error names no currency, its amounts are taken to be in the given
// currency.
func rejectionOf(e *cofferv1.CommandError, currency string) error {
	r := rejection{ErrorDetail: e.GetDetail()}
	if err := r.code.UnmarshalText([]byte(e.GetCode())); err != nil {
		return err
	}
	if r.ErrorDetail != nil {
		r.Currency = cmp.Or(r.Currency, currency)
	}
	return r
}

// withPreview makes form show a preview from the ledger before it performs the action. buildRequest builds the preview
// request from the form. r is the affected reservation, or nil for a budget command.
func (v *visit) withPreview(form *confirmation, r *cofferv1.Reservation, buildRequest func() (*cofferv1.PreviewRequest, error)) *confirmation {
	return v.withTwoSteps(form, func() error {
		req, err := buildRequest()
		if err != nil {
			return err
		}
		return v.preview(form, r, req)
	})
}

// withTwoSteps splits form in two: the first submission shows a preview, and the second performs the action. check
// validates the form and adds the preview to form.
func (v *visit) withTwoSteps(form *confirmation, check func() error) *confirmation {
	form.NeedsPreview = true
	// Show the input fields if the user has come back to edit them, or has not submitted them yet.
	if v.r.Form.Has("edit") || !slices.ContainsFunc(form.Fields, func(f field) bool { return v.r.Form.Has(f.Name) }) {
		return form
	}
	if v.subject.unchanged {
		check = v.subject.unchangedError
	}

	var err error
	if form.Fields, err = v.askAboutNewUnit(form.Fields); err == nil {
		err = check()
	}
	if err != nil {
		form.Error = new(userErrorOf(err))
		return form
	}
	form.NeedsPreview, form.Editable = false, true
	for i := range form.Fields {
		form.Fields[i].Hidden = true
	}
	return form
}

// orderPreview wraps an order command in a preview request.
func orderPreview(c *cofferv1.Command) *cofferv1.PreviewRequest {
	return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: c}}
}

// resolutions describes each result of resolving a command.
var resolutions = map[cofferv1.Resolution]string{
	cofferv1.Resolution_RESOLUTION_APPLIED:  "The request took effect, and stands.",
	cofferv1.Resolution_RESOLUTION_REJECTED: "The request was refused, and stays refused.",
	cofferv1.Resolution_RESOLUTION_VOID:     "The request has not taken effect. Resolving voids it.",
}

// preview adds the effects of the command in req to form. r is the affected reservation, or nil for a budget command.
// preview returns an error if the command would be rejected.
func (v *visit) preview(form *confirmation, r *cofferv1.Reservation, req *cofferv1.PreviewRequest) error {
	res, err := v.reservations.Preview(v.ctx, req)
	if err != nil {
		return err
	}
	result := res.GetResult()
	if e := result.GetError(); e != nil {
		return rejectionOf(e, cmp.Or(r.GetCurrency(), res.GetBefore().GetCurrency()))
	}
	if s := result.GetResolution(); s != nil {
		form.Text = resolutions[s.GetResolution()]
	}
	if req.GetApprovalId() == "" {
		form.announceApprovals(int(res.GetApprovalsRequired()))
	}
	var before, after []labeledText
	order := cmp.Or(result.GetOrder(), result.GetRepairedOrder())
	if o := result.GetOutcome(); o != nil && order == nil {
		before, after = benefitAmounts(r, r.GetCurrency()), benefitAmounts(o, r.GetCurrency())
	}
	if res.GetBefore() != nil {
		before, after = append(before, v.budgetValues(res.GetBefore())...), append(after, v.budgetValues(res.GetAfter())...)
	}
	for i, t := range after {
		if t.Text != before[i].Text {
			form.Changes = append(form.Changes, change{t.Name, before[i].Text, t.Text})
		}
	}
	form.Changes = append(form.Changes, v.walletChanges(res)...)
	if err := v.previewRefund(form, order); err != nil {
		return err
	}
	form.previewed = order
	form.Changes = append(form.Changes, orderChanges(form.order, order)...)
	for _, l := range res.GetLimits() {
		form.Changes = append(form.Changes, limitChange(l.GetBefore(), l.GetAfter()))
	}
	return nil
}

// announceApprovals says how many approvals the action will wait for, if any.
func (c *confirmation) announceApprovals(n int) {
	if n > 0 {
		c.needsApproval = true
		c.Text = strings.TrimSpace(c.Text + " This will wait for " + count(n, "approval", "approvals") + ".")
	}
}

// walletChanges returns a preview row for each debt that changes, and for each balance beside the command's own.
func (v *visit) walletChanges(res *cofferv1.PreviewResponse) (changes []change) {
	for _, w := range res.GetWallets() {
		before, after := w.GetBefore(), w.GetAfter()
		add := func(name string, from, to int64) {
			if from != to {
				changes = append(changes, change{name + v.NameOf(after.GetWallet()), money.Text(from, after.GetCurrency()), money.Text(to, after.GetCurrency())})
			}
		}

		if after.GetWallet() != res.GetAfter().GetBudget() {
			add("Balance of ", before.GetBalanceMinor(), after.GetBalanceMinor())
		}
		add("Debt of ", before.GetDebtMinor(), after.GetDebtMinor())
	}
	return changes
}

// limitChange returns a preview row with the amount left under a limit before and after a command.
func limitChange(before, after *cofferv1.LimitUsage) change {
	name := []string{"Left under limit " + before.GetLimit()}
	for _, by := range slices.Sorted(maps.Keys(before.GetAttributes())) {
		name = append(name, by+" "+before.GetAttributes()[by])
	}
	return change{strings.Join(name, ", "), limitAmount(before.GetLeft(), before.GetCurrency()), limitAmount(after.GetLeft(), after.GetCurrency())}
}
