package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

const (
	// askKind is the value of the field "offer" in a link to the choice of another kind.
	askKind = "choose"
	// maxNamedOverrides is the number of codes, and of batches, that a preview names.
	maxNamedOverrides = 10
)

// chosenOfferKind returns the kind of discount that the form edits, or "" if the user has yet to choose one.
func (v *visit) chosenOfferKind(b *cofferv1.Budget) string {
	if kind := v.argOr("offer", offerKindOf(b.GetDiscount())); hasChoice(offerKinds, kind) {
		return kind
	}
	return ""
}

func (v *visit) confirmChangeDiscount() (*confirmation, error) {
	form, b, err := v.budgetForm("Change the discount of")
	if err != nil {
		return nil, err
	}
	current, kind := b.GetDiscount(), v.chosenOfferKind(b)

	// A restricted key may not keep a discount automatic, and must not end a sale by changing its minimum.
	if err := v.checkDiscountAllowed(b.GetBudget(), cmp.Or(current, &cofferv1.Discount{FreeShipping: true})); err != nil {
		form.Button, form.Fields, form.Error = "", nil, new(userErrorOf(err))
		return form, nil
	}
	if kind == "" {
		return asFirstStep(form, offerKindField(offerKindOf(current))), nil
	}

	fields := offerFields(kind, current, b.GetCurrency())
	if kind != offerByShop && !v.Restricted() {
		fields = append(fields, checkbox("automatic", "Automatic", "Every cart that fits gets the discount, without a code", current.GetAutomatic()))
	}
	form.Fields = slices.Concat(fields, form.Fields)
	v.restoreValues(form.Fields)

	form.Button, form.Text = "Save discount", "The change applies to carts from now on. Paid orders keep their discount."
	form.Chosen = &link{To: v.To("change-discount", "id", b.GetBudget(), "offer", askKind), Name: choiceLabel(offerKinds, kind)}
	if b.GetPolicy().GetRegion() != "" {
		form.Notes = []string{"This sets the discount in all regions of the campaign."}
	}

	var offered []field
	v.withTwoSteps(form, func() (err error) {
		offered, err = v.previewDiscount(form, b)
		return err
	})
	form.Fields = append(form.Fields, offered...)
	return form, nil
}

// discountRequest builds the request from the form. The API rejects it if the campaign is no longer b.
func (v *visit) discountRequest(b *cofferv1.Budget) (*cofferv1.UpdateBudgetRequest, error) {
	m, err := v.discountArg(b)
	if err != nil {
		return nil, err
	}

	m.IdempotencyKey, err = v.attributedReason()
	return m, err
}

// discountArg returns that request without its key.
func (v *visit) discountArg(b *cofferv1.Budget) (*cofferv1.UpdateBudgetRequest, error) {
	kind := v.chosenOfferKind(b)
	if kind == "" {
		return nil, formError("Choose a kind of discount.")
	}

	d, err := v.offerArg(kind, b.GetCurrency())
	if err != nil {
		return nil, err
	}
	if d != nil {
		d.Automatic = v.checked("automatic")
	}

	return &cofferv1.UpdateBudgetRequest{Budget: b.GetBudget(), Version: b.GetVersion(), Discount: cmp.Or(d, &cofferv1.Discount{})}, nil
}

func keepsDiscount(m *cofferv1.UpdateBudgetRequest, b *cofferv1.Budget) bool {
	return proto.Equal(m.GetDiscount(), cmp.Or(b.GetDiscount(), &cofferv1.Discount{}))
}

// previewDiscount adds the change to form, and names the codes that it does not reach. It returns the field that offers
// to clear their payloads, if they can be cleared.
func (v *visit) previewDiscount(form *confirmation, b *cofferv1.Budget) ([]field, error) {
	m, err := v.discountRequest(b)
	if err != nil {
		return nil, err
	}
	overrides, err := launch.FindOverrides(v.ctx, v.coupons, b.GetBudget())
	if err != nil {
		return nil, err
	}
	removes := discount.IsEmpty(m.GetDiscount())
	canClear := len(overrides.Shared) > 0 && !removes

	if keepsDiscount(m, b) && !canClear {
		return nil, formError("Change at least one value.")
	}
	if err := v.previewOffer(form, m, b); err != nil {
		return nil, err
	}

	changed := proto.CloneOf(b)
	changed.Discount = m.GetDiscount()
	rivals, err := v.rivalSummary(changed)
	if err != nil {
		return nil, err
	}

	form.TryURL = v.draftURL(changed, b.GetBudget())
	form.Summary = slices.Concat(form.Summary, rivals, overrideSummary(overrides, b), []labeledText{{"Reason", v.arg("reason")}})
	form.Notes = append(form.Notes, checkoutNotes(m.GetDiscount())...)
	if removes {
		form.Notes = append(form.Notes, "Carts will refuse the codes that have no discount of their own, unless your checkout prices them itself.")
	}

	switch {
	case !canClear:
		return nil, nil
	case form.needsApproval: // until the approval, the cleared codes would give the old discount, or none
		form.Notes = append(form.Notes, "To give the shared codes the new discount too, submit this form again after the approval.")
		return nil, nil
	}

	hint := "Removes their own discounts. Single-use codes keep theirs"
	if b.GetPolicy().GetRegion() != "" {
		hint += ". Shared codes change in all regions"
	}
	return []field{checkbox("clear", "Give the shared codes the campaign's discount", hint, v.checked("clear"))}, nil
}

// previewOffer states the new discount and the old one.
func (v *visit) previewOffer(form *confirmation, m *cofferv1.UpdateBudgetRequest, b *cofferv1.Budget) error {
	current := cmp.Or(discount.Describe(b.GetDiscount(), b.GetCurrency()), "none")
	if keepsDiscount(m, b) { // the form only clears payloads, so the discount needs no second approval
		form.Text = "The campaign's discount stays as it is: " + current + "."
		return nil
	}

	if err := v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Update{Update: m}}); err != nil {
		return err
	}

	offer := "the campaign will have no discount of its own"
	if !discount.IsEmpty(m.GetDiscount()) {
		offer = discount.Describe(m.GetDiscount(), b.GetCurrency())
	}
	form.Text = capitalize(offer) + ". " + form.Text
	form.Changes, form.Summary = nil, []labeledText{{"Until now", current}} // the columns of a table are too narrow for sentences
	return nil
}

// overrideSummary names the codes whose payloads amend their campaign's discount.
func overrideSummary(o launch.Overrides, campaign *cofferv1.Budget) []labeledText {
	var shared, batches []string
	for _, c := range o.Shared {
		shared = append(shared, c.GetCode()+" ("+discountText(c.GetTerms().GetPayload(), campaign)+")")
	}
	for _, b := range o.Batches {
		batches = append(batches, b.GetBatchId()+" ("+discountText(b.GetTerms().GetPayload(), campaign)+")")
	}
	return []labeledText{{"Codes with their own discount", firstNames(shared)}, {"Batches with their own discount", firstNames(batches)}}
}

func firstNames(names []string) string {
	if rest := len(names) - maxNamedOverrides; rest > 0 {
		names = append(names[:maxNamedOverrides], fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(names, "; ")
}

func (v *visit) changeDiscount() (string, error) {
	b := v.subject.budget
	m, err := v.discountRequest(b)
	if err != nil {
		return "", err
	}

	var res *cofferv1.UpdateBudgetResponse
	if !keepsDiscount(m, b) {
		if res, err = v.budgets.UpdateBudget(v.ctx, m); err != nil {
			return "", err
		}
	}

	if v.checked("clear") && !discount.IsEmpty(m.GetDiscount()) {
		err = v.clearSharedPayloads(b.GetBudget())
	}
	return v.successURL(err, "budget", "id", b.GetBudget(), "unconfirmed", unconfirmed(res.GetRegions()))
}

func (v *visit) clearSharedPayloads(id string) error {
	overrides, err := launch.FindOverrides(v.ctx, v.coupons, id)
	if err != nil {
		return err
	}
	return overrides.ClearShared(v.ctx, v.coupons)
}
