package console

import (
	"fmt"
	"slices"
	"strconv"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/bounds"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// budgetForm returns the base confirmation page for a budget action, and the budget. verb names the action in the title
// and on the button.
func (v *visit) budgetForm(verb string) (*confirmation, *cofferv1.Budget, error) {
	id := v.arg("id")
	res, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: id})
	if err != nil {
		return nil, nil, err
	}
	return &confirmation{
		Title: verb + " " + id, Area: areaOf(res.GetBudget()), Button: verb, Back: v.To("budget", "id", id), Fields: []field{reasonField(v, "Recorded in the ledger")},
	}, res.GetBudget(), nil
}

// areaOf returns the navigation section of a campaign or wallet.
func areaOf(b *cofferv1.Budget) string {
	if b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		return "Wallets"
	}
	return "Campaigns"
}

func (v *visit) confirmFreeze() (*confirmation, error) {
	form, _, err := v.budgetForm("Freeze")
	if err != nil {
		return nil, err
	}
	form.Text, form.Danger = "New orders will be refused. Existing holds can still be paid, released and refunded.", true
	return form, v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Freeze{
		Freeze: &cofferv1.FreezeBudgetRequest{Budget: v.arg("id"), IdempotencyKey: v.key},
	}})
}

func (v *visit) freeze() (string, error) {
	key, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	res, err := v.budgets.FreezeBudget(v.ctx, &cofferv1.FreezeBudgetRequest{Budget: v.arg("id"), IdempotencyKey: key})
	return v.successURL(err, "budget", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}

func (v *visit) confirmUnfreeze() (*confirmation, error) {
	form, _, err := v.budgetForm("Unfreeze")
	if err != nil {
		return nil, err
	}
	form.Text = "The freeze will no longer stop new orders."
	return form, v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Unfreeze{
		Unfreeze: &cofferv1.UnfreezeBudgetRequest{Budget: v.arg("id"), IdempotencyKey: v.key},
	}})
}

func (v *visit) unfreeze() (string, error) {
	key, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	res, err := v.budgets.UnfreezeBudget(v.ctx, &cofferv1.UnfreezeBudgetRequest{Budget: v.arg("id"), IdempotencyKey: key})
	return v.successURL(err, "budget", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}

func (v *visit) confirmReshard() (*confirmation, error) {
	form, b, err := v.budgetForm("Reshard")
	if err != nil {
		return nil, err
	}
	form.Text = "More buckets handle more concurrent orders; fewer buckets need less rebalancing. Orders continue during the change."
	buckets := v.argOr("buckets", fmt.Sprint(b.GetBuckets()))
	form.Fields = append([]field{{Name: "buckets", Label: "Buckets", Hint: "1 to 256", Value: buckets, Kind: "number", Max: 3}}, form.Fields...)
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.reshardRequest()
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Reshard{Reshard: m}}, err
	}), nil
}

// reshardRequest builds the request from the form.
func (v *visit) reshardRequest() (*cofferv1.ReshardBudgetRequest, error) {
	n, err := strconv.ParseUint(v.arg("buckets"), 10, 32)
	if err != nil {
		return nil, formError("Enter the number of buckets (allowed: 1 to 256).")
	}
	key, err := v.attributedReason()
	return &cofferv1.ReshardBudgetRequest{Budget: v.arg("id"), Buckets: uint32(n), IdempotencyKey: key}, err
}

func (v *visit) reshard() (string, error) {
	m, err := v.reshardRequest()
	if err != nil {
		return "", err
	}
	_, err = v.budgets.ReshardBudget(v.ctx, m)
	return v.successURL(err, "budget", "id", v.arg("id"))
}

// budgetFields returns the form fields for a budget's editable settings, with their current values.
func (v *visit) budgetFields(b *cofferv1.Budget) []field {
	spentPercent := ""
	if n := b.GetAlerts().GetSpentPercent(); n > 0 {
		spentPercent = strconv.FormatUint(uint64(n), 10)
	}
	return []field{
		{Name: "name", Label: "Name", Value: b.GetDisplayName(), Max: maxIDBytes, Optional: true},
		{Name: "from", Label: "New orders from", Hint: "Time in " + v.Zone(), Value: inputTime(b.GetStartTime(), v.zone), Kind: "datetime-local", Optional: true},
		{Name: "until", Label: "New orders until", Hint: "Time in " + v.Zone() + ". Existing holds can still be paid afterwards", Value: inputTime(b.GetEndTime(), v.zone), Kind: "datetime-local", Optional: true},
		{Name: "spent", Label: "Alert when this percentage is spent or held", Value: spentPercent, Max: 10, Optional: true},
		{Name: "dry", Label: "Alert this long before funds run out", Hint: "Such as 2h or 90m", Value: compactDuration(b.GetAlerts().GetDryWithin().AsDuration()), Max: 20, Optional: true},
		{Name: "late", Label: "A payment after the hold expires", Options: lateCommitLabels[1:], Value: lateCommitLabels[max(1, b.GetPolicy().GetLateCommit())]},
	}
}

func (v *visit) confirmUpdate() (*confirmation, error) {
	form, b, err := v.budgetForm("Edit")
	if err != nil {
		return nil, err
	}
	fields := append(v.budgetFields(b), field{Name: "zone", Value: v.Zone(), Hidden: true})
	v.restoreValues(fields)
	form.Button = "Save changes"
	form.Text = "The change applies immediately, including to existing holds."
	form.Fields = append(fields, form.Fields...)
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.updateRequest(b)
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Update{Update: m}}, err
	}), nil
}

// updateRequest builds the request from the form. The API rejects it if the budget is no longer b.
func (v *visit) updateRequest(b *cofferv1.Budget) (*cofferv1.UpdateBudgetRequest, error) {
	m, err := v.settingsArg(b)
	if err != nil {
		return nil, err
	}

	m.IdempotencyKey, err = v.attributedReason()
	return m, err
}

// settingsArg returns that request without its key.
func (v *visit) settingsArg(b *cofferv1.Budget) (m *cofferv1.UpdateBudgetRequest, err error) {
	name, lateCommit := v.arg("name"), slices.Index(lateCommitLabels, v.arg("late"))
	m = &cofferv1.UpdateBudgetRequest{
		Budget: v.arg("id"), DisplayName: &name, Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit(max(0, lateCommit))},
		Version: b.GetVersion(),
	}
	if m.StartTime, err = v.scheduleArg("from", b.GetStartTime()); err != nil {
		return nil, err
	}
	if m.EndTime, err = v.scheduleArg("until", b.GetEndTime()); err != nil {
		return nil, err
	}
	m.Alerts, err = v.alertsArg()
	return m, err
}

// keepsSettings reports whether b already has all the values of the form's request m.
func keepsSettings(m *cofferv1.UpdateBudgetRequest, b *cofferv1.Budget) bool {
	late := m.GetPolicy().GetLateCommit()
	sameLate := late == cofferv1.LateCommit_LATE_COMMIT_UNSPECIFIED || late == max(1, b.GetPolicy().GetLateCommit())

	sameStart := m.GetStartTime().AsTime().Equal(b.GetStartTime().AsTime())
	sameEnd := m.GetEndTime().AsTime().Equal(b.GetEndTime().AsTime())

	sameSpent := m.GetAlerts().GetSpentPercent() == b.GetAlerts().GetSpentPercent()
	sameDry := m.GetAlerts().GetDryWithin().AsDuration() == b.GetAlerts().GetDryWithin().AsDuration()

	return m.GetDisplayName() == b.GetDisplayName() && sameLate && sameStart && sameEnd && sameSpent && sameDry
}

// scheduleArg parses a budget's start or end time. Empty input yields the Unix epoch, which tells the server to remove
// the start or end time. current is the budget's time now, or nil.
func (v *visit) scheduleArg(name string, current *timestamppb.Timestamp) (*timestamppb.Timestamp, error) {
	if v.arg(name) == "" {
		return &timestamppb.Timestamp{}, nil
	}

	entered, err := v.timeArg(name)
	if err != nil {
		return nil, err
	}

	// When clocks go back, 02:30 comes twice. A field that still shows the budget's time means the same of the two.
	zone, err := v.formZone()
	if err == nil && inputTime(entered, zone) == inputTime(current, zone) {
		return current, nil
	}
	return entered, err
}

// alertsArg parses the form's alert settings.
func (v *visit) alertsArg() (*cofferv1.BudgetAlerts, error) {
	a := &cofferv1.BudgetAlerts{}
	if s := v.arg("spent"); s != "" {
		n, err := strconv.ParseUint(withoutPercentSign(s), 10, 32)
		if err != nil {
			return nil, formError(fmt.Sprintf("The alert threshold is %q percent (allowed: 1 to 100).", s))
		}
		a.SpentPercent = uint32(n)
	}
	if s := v.arg("dry"); s != "" {
		d, err := bounds.ParseDuration(s)
		if err != nil {
			return nil, formError(fmt.Sprintf("The alert's lead time is %q (allowed: a duration such as 2h or 90m).", s))
		}
		a.DryWithin = durationpb.New(d)
	}
	return a, nil
}

func (v *visit) update() (string, error) {
	if v.subject.repeated {
		return v.successURL(nil, "budget", "id", v.arg("id"))
	}

	m, err := v.updateRequest(v.subject.budget)
	if err != nil {
		return "", err
	}
	updated, err := v.budgets.UpdateBudget(v.ctx, m)
	return v.successURL(err, "budget", "id", v.arg("id"), "unconfirmed", unconfirmed(updated.GetRegions()))
}
