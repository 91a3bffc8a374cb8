package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

const (
	// customerAttribute is the order attribute that identifies a customer.
	customerAttribute = "customer"
	// maxGeneratedCodes is the maximum number of codes per batch.
	maxGeneratedCodes = 100_000_000
)

func (v *visit) launchAPI() launch.API {
	return struct {
		cofferv1connect.BudgetServiceClient
		cofferv1connect.CouponServiceClient
		cofferv1connect.LimitServiceClient
		cofferv1connect.ReservationServiceClient
	}{v.budgets, v.coupons, v.limits, v.reservations}
}

// The values of the field "via", which says how a cart gets a new campaign's discount.
const (
	viaShared    = "shared"
	viaSingleUse = "single-use"
	viaAutomatic = "automatic"
	viaNoCode    = "none"
)

// deliveries returns the choices of the field "via".
func (v *visit) deliveries() []choice {
	all := []choice{
		{viaShared, "A shared code", "One code for everyone, such as SAVE20"},
		{viaSingleUse, "Single-use codes", "Random codes for flyers or e-mails"},
		{viaAutomatic, "Automatic", "Every cart that fits, without a code"},
		{viaNoCode, "No code yet", "You add or import codes later, or your checkout names the campaign"},
	}
	return slices.DeleteFunc(all, func(c choice) bool { return c.Value == viaAutomatic && v.Restricted() })
}

// launchKind returns the kind of a new campaign's discount, or "" if the user has yet to choose one. A form or a link
// without that choice states it by its terms.
func (v *visit) launchKind() (string, error) {
	kind := v.arg("offer")
	switch {
	case kind == offerByShop && v.arg("via") == viaAutomatic:
		return "", formError("Coffer cannot apply a discount automatically if the shop prices it. Choose another discount, or a code.")
	case hasChoice(offerKinds, kind):
		return kind, nil
	case v.r.Form.Has("payload"):
		return offerByShop, nil
	case v.arg("percent") != "":
		return offerPercent, nil
	case v.arg("off") != "":
		return offerAmount, nil
	case v.checked("shipping"):
		return offerShipping, nil
	case v.r.Form.Has("offer") || cmp.Or(v.arg("via"), v.arg("minimum"), v.arg("cap")) != "":
		return "", errNoOffer
	}
	return "", nil
}

const errNoOffer = formError(`Choose a discount, or "Priced by the shop".`)

func (v *visit) confirmCampaign() (*confirmation, error) {
	form := &confirmation{Title: "New campaign", Area: "Campaigns", Button: "Launch campaign", Back: v.To("budgets")}

	kind, err := v.launchKind()
	if err != nil {
		form.Error = new(userErrorOf(err))
	}
	if kind == "" {
		via := field{Name: "via", Label: "How do they get it?", Choices: v.deliveries(), Value: v.arg("via")}
		return asFirstStep(form, offerKindField(v.arg("offer")), via), nil
	}

	chosen := choiceLabel(offerKinds, kind)
	if via := choiceLabel(v.deliveries(), v.arg("via")); via != "" {
		chosen += " · " + via
	}
	form.Chosen = &link{To: v.To("create-campaign"), Name: chosen}

	form.Fields = v.launchFields(kind)
	v.restoreValues(form.Fields)

	return v.withTwoSteps(form, func() error {
		c, err := v.parseCampaign()
		if err != nil {
			return err
		}

		m := c.Budget
		launched := &cofferv1.Budget{
			Budget: m.GetBudget(), Currency: m.GetCurrency(), Discount: m.GetDiscount(), StartTime: m.GetStartTime(), EndTime: m.GetEndTime(),
		}
		rivals, err := v.rivalSummary(launched)
		if err != nil {
			return err
		}
		form.TryURL = v.draftURL(launched, "")

		form.Text, form.Summary, form.Notes = launchSentence(c), append(v.campaignSummary(c), rivals...), launchNotes(c)
		return v.previewFirstFunds(form, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Fund{
			Fund: &cofferv1.FundBudgetRequest{Budget: m.GetBudget(), Currency: m.GetCurrency(), AmountMinor: c.Funds, IdempotencyKey: v.key},
		}})
	}), nil
}

func (v *visit) launchFields(kind string) []field {
	general := []field{
		{Group: "Campaign", Name: "id", Label: "ID", Hint: "Used by checkout and in reports, such as SPRING. It cannot be changed", Max: 100},
		{Name: "name", Label: "Name", Hint: "Shoppers see the name of an automatic campaign", Optional: true, Max: maxIDBytes},
		{Name: "amount", Label: "Budget", Hint: "The most that the campaign may cost, such as 5000", Max: 30},
		v.unitField("Currency"),
	}

	codes := v.launchCodeFields()
	if kind == offerByShop && len(codes) > 0 {
		codes = append(codes, folded("Data for your checkout", payloadField(""))...)
	}

	limits := []field{
		{Group: "Limits", Name: "uses", Label: "Total uses", Hint: "Empty: until the budget runs out", Kind: "number", Optional: true},
		{Name: "each", Label: "Uses per customer", Hint: "1 for once per customer, which excludes guests. Empty: no limit", Kind: "number", Optional: true},
	}
	if v.Restricted() { // such a key cannot create limits
		limits = nil
	}

	dates := []field{
		{Group: "Dates", Name: "from", Label: "Starts", Hint: "Empty: now", Kind: "datetime-local", Optional: true},
		{Name: "until", Label: "Ends", Hint: "Empty: never", Kind: "datetime-local", Optional: true},
		v.zoneField("For the start and the end"),
	}
	return slices.Concat(general, offerFields(kind, nil, ""), codes, limits, dates)
}

func (v *visit) launchCodeFields() []field {
	shared, singleUse := sharedCodeField, singleUseField
	shared.Group, singleUse.Group = "Code", "Codes"

	switch v.arg("via") {
	case viaShared:
		return []field{shared}
	case viaSingleUse:
		return []field{singleUse}
	case viaAutomatic, viaNoCode:
		return nil
	}
	return codeFields()
}

// parseCampaign builds a campaign from the form, and checks that all its steps can succeed.
func (v *visit) parseCampaign() (*launch.Launch, error) {
	id, currency := v.arg("id"), strings.ToUpper(v.arg("currency"))
	funds, fundsErr := v.amountArg(currency)
	offer, codes, offerErr := v.parseLaunchOffer(currency)
	total, totalErr := v.countArg("uses", "The number of uses", maxUses)
	perCustomer, perCustomerErr := v.countArg("each", "The number of uses per customer", maxUses)
	from, fromErr := v.timeArg("from")
	until, untilErr := v.timeArg("until")
	if err := cmp.Or(fundsErr, offerErr, totalErr, perCustomerErr, fromErr, untilErr); err != nil {
		return nil, err
	}
	if until != nil && (!until.AsTime().After(from.AsTime()) || until.AsTime().Before(v.now)) {
		return nil, formError("The campaign must end in the future, and after it starts.")
	}

	c := &launch.Launch{Funds: funds, Codes: codes, Budget: &cofferv1.CreateBudgetRequest{
		Budget: id, Currency: currency, DisplayName: v.arg("name"), StartTime: from, EndTime: until, Discount: offer,
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM},
	}}
	c.LimitUses(total, perCustomer)
	return c, v.checkCampaign(c)
}

// parseLaunchOffer returns a new campaign's discount, which is nil if the shop prices it, and its codes.
func (v *visit) parseLaunchOffer(currency string) (d *cofferv1.Discount, codes launch.Codes, err error) {
	kind, err := v.launchKind()
	if kind == "" {
		return nil, codes, cmp.Or[error](err, errNoOffer)
	}
	if codes, err = v.parseCodes(); err != nil {
		return nil, codes, err
	}

	switch via := v.arg("via"); {
	case via == viaShared && codes.Shared == "":
		return nil, codes, formError("Enter the shared code.")
	case via == viaSingleUse && codes.Unique == 0:
		return nil, codes, formError("Enter the number of single-use codes.")
	}

	if kind == offerByShop {
		codes.Payload, err = v.payloadArg(currency)
		return nil, codes, err
	}

	if d, err = v.offerArg(kind, currency); err != nil {
		return nil, codes, err
	}
	d.Automatic = v.arg("via") == viaAutomatic
	return d, codes, nil
}

// checkCampaign rejects an invalid ID or currency, IDs that another budget or limit already uses, and a discount that
// the user's key rules out.
func (v *visit) checkCampaign(c *launch.Launch) error {
	if err := c.Check(v.ctx, v.launchAPI(), v.now); err != nil {
		return err
	}
	if err := v.checkNewBudget(c.Budget.GetCurrency(), c.Budget.GetDisplayName()); err != nil {
		return err
	}
	if c.Done && v.r.Method != http.MethodPost { // only a form that is sent twice may repeat a launch
		return idInUseError(c.Budget.GetBudget())
	}

	for _, l := range c.Limits {
		if err := v.checkLimitID(l); err != nil {
			return err
		}
	}

	if d := c.Budget.GetDiscount(); d.GetAutomatic() || len(d.GetFunders()) > 0 {
		return v.checkDiscountAllowed(c.Budget.GetBudget(), d)
	}
	return nil
}

// launchSentence states a new campaign's offer.
func launchSentence(c *launch.Launch) string {
	d := c.Budget.GetDiscount()
	offer := capitalize(cmp.Or(discount.DescribeTerms(d, c.Budget.GetCurrency()), "a discount that your shop prices"))

	switch {
	case d.GetAutomatic():
		return offer + ", automatically and without a code."
	case c.Codes.Shared != "":
		return offer + ", with the code " + c.Codes.Shared + "."
	case c.Codes.Unique > 0:
		return offer + ", with a single-use code."
	case d != nil:
		return offer + ", with the codes that you add later."
	}
	return offer + "."
}

func launchNotes(c *launch.Launch) []string {
	d := c.Budget.GetDiscount()
	if d == nil && codesText(c.Codes) != "" {
		return unpricedNotes(c.Codes.Payload, nil)
	}
	return checkoutNotes(d)
}

// campaignSummary describes a campaign for its preview.
func (v *visit) campaignSummary(c *launch.Launch) []labeledText {
	zone, _ := v.formZone() // parseCampaign has checked it
	limits := make([]string, len(c.Limits))
	for i, l := range c.Limits {
		limits[i] = limitText(l)
	}

	summary := []labeledText{
		{"Campaign", strings.TrimSuffix(c.Budget.GetBudget()+", "+c.Budget.GetDisplayName(), ", ")},
		{"Budget", money.Text(c.Funds, c.Budget.GetCurrency())},
		limitsTerm(limits),
		{"Codes", cmp.Or(codesText(c.Codes), "none")},
		{"Discount data", c.Codes.Payload},
	}
	summary = append(summary, scheduleTerms(&cofferv1.Budget{StartTime: c.Budget.GetStartTime(), EndTime: c.Budget.GetEndTime()}, zone)...)
	if v.arg("each") != "" {
		summary = append(summary, labeledText{"Checkout must send", "the customer's ID, as the attribute " + customerAttribute})
	}
	return summary
}

func (v *visit) launchCampaign() (string, error) {
	c, err := v.parseCampaign()
	if err != nil {
		return "", err
	}
	_, err = c.Run(v.ctx, v.launchAPI())
	return v.successURL(err, "budget", "id", c.Budget.GetBudget())
}
