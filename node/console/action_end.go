package console

import (
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file holds End now, which moves the end of a campaign's schedule to the present.

func (v *visit) confirmEnd() (*confirmation, error) {
	form, b, err := v.budgetForm("End")
	if err != nil {
		return nil, err
	}

	form.Button, form.Danger = "End now", true
	form.Text = "New orders will no longer get this discount. Existing holds can still be paid and refunded. " +
		"The funds stay in the campaign, and Edit can give it a later end."
	return form, v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Update{Update: v.endRequest(b, v.key)}})
}

func (v *visit) endRequest(b *cofferv1.Budget, key string) *cofferv1.UpdateBudgetRequest {
	return &cofferv1.UpdateBudgetRequest{Budget: b.GetBudget(), EndTime: timestamppb.New(v.now), Version: b.GetVersion(), IdempotencyKey: key}
}

func (v *visit) endSubject() (subject, error) {
	s, b, err := v.budgetSubject()
	s.facts = []fact{stateFact(b), opaque(millis(b.GetStartTime()), millis(b.GetEndTime()))}

	hasEnded := b.GetEndTime() != nil && !b.GetEndTime().AsTime().After(v.now)
	return s.withSetting(hasEnded), err
}

func (v *visit) endNow() (string, error) {
	if v.subject.repeated {
		return v.successURL(nil, "budget", "id", v.arg("id"))
	}

	key, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	res, err := v.budgets.UpdateBudget(v.ctx, v.endRequest(v.subject.budget, key))
	return v.successURL(err, "budget", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}
