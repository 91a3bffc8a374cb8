package console

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// codeForm returns the base confirmation page for an action on a code.
func (v *visit) codeForm(verb string) (*confirmation, *cofferv1.Coupon, error) {
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: v.arg("id")})
	c := res.GetCoupon()
	return &confirmation{
		Title: verb + " code " + maskedCode(c), Area: "Campaigns", Button: verb, Back: v.To("code", "id", c.GetCodeId()),
	}, c, err
}

// updateCode is like updateLimit for a code.
func (v *visit) updateCode(m *cofferv1.UpdateCodeRequest, page, id string) (string, error) {
	m.CodeId = v.arg("id")
	res, err := v.coupons.UpdateCode(v.ctx, m)
	return v.successURL(err, page, "id", id, "unconfirmed", unconfirmed(res.GetRegions()))
}

func (v *visit) confirmChangeCode() (*confirmation, error) {
	form, c, err := v.codeForm("Change")
	if err != nil {
		return nil, err
	}
	b, err := v.getCampaign(c.GetBudget())
	if err != nil {
		return nil, err
	}
	form.Text = "Its uses so far still count. The campaign's limits and dates also apply"
	if end := b.GetEndTime(); end != nil {
		form.Text += "; it ends on " + displayTime(end, v.zone)
	}
	form.Text += "."
	if b.GetPolicy().GetRegion() != "" {
		form.Text += " The form shows this region's part of the uses; a new number is the total of all regions."
	}

	payload := launch.OwnPayload(c.GetTerms())
	if payload == "" && b.GetDiscount() != nil {
		form.Text += " Its discount is " + codeDiscountText("", b) + "."
	}
	form.Notes = unpricedNotes(payload, b.GetDiscount())
	form.Fields = append(v.termFields(c, b), v.zoneField("For the end"))
	v.restoreValues(form.Fields)

	return v.withTwoSteps(form, func() error {
		m, changes, err := v.codeChange(c, b)
		if err != nil {
			return err
		}

		form.Changes, form.Summary = changes, []labeledText{{"Campaign", c.GetBudget()}, {"Uses so far", fmt.Sprint(c.GetUsed())}}
		if m.Payload != nil {
			form.Notes = unpricedNotes(m.GetPayload(), b.GetDiscount())
		}
		return nil
	}), nil
}

// termFields returns the fields of the terms that can change, with the values of c.
func (v *visit) termFields(c *cofferv1.Coupon, b *cofferv1.Budget) []field {
	uses := field{Name: "uses", Label: "Total uses", Hint: "Empty: no limit", Kind: "number", Optional: true}
	each := field{Name: "each", Label: "Uses per customer", Hint: "Empty: no limit", Kind: "number", Optional: true}
	until := field{Name: "until", Label: "Ends", Hint: "Empty: never", Kind: "datetime-local", Optional: true}
	t := c.GetTerms()
	if t.GetUses() != coupon.Unlimited {
		uses.Value = fmt.Sprint(t.GetUses())
	}
	if t.GetUsesPerCustomer() > 0 {
		each.Value = fmt.Sprint(t.GetUsesPerCustomer())
	}
	if end := c.GetExpireTime(); end != nil {
		until.Value = end.AsTime().In(v.zone).Format("2006-01-02T15:04")
	}

	return append([]field{uses, each, until}, v.discountFields(launch.OwnPayload(t), b)...)
}

// codeChange builds the request from the edited fields, and describes it. c is the code as it is now, and b
// its campaign.
func (v *visit) codeChange(c *cofferv1.Coupon, b *cofferv1.Budget) (m *cofferv1.UpdateCodeRequest, changes []change, _ error) {
	m = &cofferv1.UpdateCodeRequest{}
	shown := valuesOf(v.termFields(c, b))
	edited := func(name string) bool { return v.edited(name, shown[name]) }

	var errs []error
	describe := func(name, label, empty string, err error) {
		changes = append(changes, change{label, cmp.Or(shown[name], empty), cmp.Or(v.arg(name), empty)})
		errs = append(errs, err)
	}
	if edited("uses") {
		n, err := v.countArg("uses", "The number of uses", maxUses)
		m.Uses = new(cmp.Or(n, coupon.Unlimited))
		describe("uses", "Total uses", "no limit", err)
	}
	if edited("each") {
		n, err := v.countArg("each", "The number of uses per customer", maxUses)
		m.UsesPerCustomer = &n
		describe("each", "Uses per customer", "no limit", err)
	}
	if edited("until") {
		end, err := v.timeArg("until")
		m.EndTime, m.Forever = end, end == nil
		before, after := displayTime(c.GetExpireTime(), v.zone), displayTime(end, v.zone)
		changes = append(changes, change{"Ends", cmp.Or(before, "never"), cmp.Or(after, "never")})
		errs = append(errs, err)
	}
	if own := launch.OwnPayload(c.GetTerms()); v.editedDiscount(own, b) {
		payload, err := v.payloadArg(b.GetCurrency())
		if payload != own {
			m.ExpectedPayload, m.Payload = &own, &payload
			changes = append(changes, change{"Discount", codeDiscountText(own, b), codeDiscountText(payload, b)})
		}
		errs = append(errs, err)
	}
	if err := cmp.Or(errs...); err != nil {
		return nil, nil, err
	}
	return m, changes, nil
}

func (v *visit) changeCode() (string, error) {
	if v.subject.repeated {
		return v.successURL(nil, "code", "id", v.arg("id"))
	}

	m, _, err := v.codeChange(v.subject.code, v.subject.budget)
	if err != nil {
		return "", err
	}
	return v.updateCode(m, "code", v.arg("id"))
}

// confirmPauseCode and pauseCode serve both pause-code and resume-code.
func (v *visit) confirmPauseCode() (*confirmation, error) {
	verb := strings.TrimSuffix(v.Path(), "-code")
	form, _, err := v.codeForm(capitalize(verb))
	form.Text = "A paused code is refused, and keeps its uses. Orders that already hold it can still be paid."
	return form, err
}

func (v *visit) pauseCode() (string, error) {
	return v.updateCode(&cofferv1.UpdateCodeRequest{Paused: new(v.Path() == "pause-code")}, "code", v.arg("id"))
}

// The choices for a batch's flags paused and no_claims.
var (
	pauseLabels = map[bool]string{false: "active", true: "paused"}
	claimLabels = map[bool]string{false: "can be claimed", true: "excluded from claims"}
)

func (v *visit) confirmChangeBatch() (*confirmation, error) {
	res, err := v.coupons.GetCodeBatch(v.ctx, &cofferv1.GetCodeBatchRequest{BatchId: v.arg("id")})
	b := res.GetBatch()
	choice := func(name, label string, labels map[bool]string, value bool) field {
		return field{Name: name, Label: label, Options: []string{labels[false], labels[true]}, Value: v.argOr(name, labels[value])}
	}
	return &confirmation{
		Title: "Change batch " + batchRow{CodeBatch: b}.Name(), Area: "Campaigns", Button: "Change", Back: v.To("budget", "id", b.GetBudget()),
		Text: "Paused codes are refused. Exclude printed codes from claims, so that they are not also handed out online.",
		Fields: []field{
			choice("state", "State", pauseLabels, b.GetPaused()),
			choice("claims", "Unused codes", claimLabels, b.GetTerms().GetNoClaims()),
		},
	}, err
}

// batchChange builds the request from the edited fields. b is the batch as it is now.
func (v *visit) batchChange(b *cofferv1.CodeBatch) *cofferv1.UpdateCodeBatchRequest {
	m := &cofferv1.UpdateCodeBatchRequest{BatchId: v.arg("id")}
	if v.edited("state", pauseLabels[b.GetPaused()]) {
		m.Paused = new(v.arg("state") == pauseLabels[true])
	}
	if v.edited("claims", claimLabels[b.GetTerms().GetNoClaims()]) {
		m.NoClaims = new(v.arg("claims") == claimLabels[true])
	}
	return m
}

func (v *visit) changeBatch() (to string, err error) {
	b := v.subject.batch
	if !v.subject.repeated {
		_, err = v.coupons.UpdateCodeBatch(v.ctx, v.batchChange(b))
	}
	return v.successURL(err, "budget", "id", b.GetBudget())
}
