package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/internal/campaign"
	"github.com/coffer-ledger/coffer/internal/discount"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

const (
	// customerAttribute is the order attribute that identifies a customer.
	customerAttribute = "customer"
	// maxGeneratedCodes is the maximum number of codes per batch.
	maxGeneratedCodes = 100_000_000
)

func (v *visit) launchAPI() campaign.API {
	return struct {
		cofferv1connect.BudgetServiceClient
		cofferv1connect.CouponServiceClient
		cofferv1connect.LimitServiceClient
		cofferv1connect.ReservationServiceClient
	}{v.budgets, v.coupons, v.limits, v.reservations}
}

func (v *visit) confirmCampaign() (*confirmation, error) {
	form := &confirmation{
		Title: "New campaign", Area: "Campaigns", Button: "Launch campaign", Back: v.To("budgets"),
		Fields: slices.Concat([]field{
			{Group: "Campaign", Name: "id", Label: "ID", Hint: "Used by checkout and in reports, such as SPRING. It cannot be changed", Max: 100},
			{Name: "name", Label: "Name", Optional: true, Max: maxIDBytes},
			{Group: "Budget", Name: "amount", Label: "Amount", Hint: "The most that the campaign may cost", Max: 30},
			{Name: "currency", Label: "Currency", Hint: "Such as USD", Max: 12},
			{Group: "Limits", Name: "uses", Label: "Total uses", Hint: "Empty: until the budget runs out", Kind: "number", Optional: true},
			{Name: "each", Label: "Uses per customer", Hint: "1 for once per customer. Empty: no limit", Kind: "number", Optional: true},
		}, codeFields(), v.discountFields("", ""), []field{
			{Group: "Dates", Name: "from", Label: "Starts", Hint: "Empty: now", Kind: "datetime-local", Optional: true},
			{Name: "until", Label: "Ends", Hint: "Empty: never", Kind: "datetime-local", Optional: true},
			v.zoneField("For the start and the end"),
		}),
	}
	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error {
		c, err := v.parseCampaign()
		if err == nil {
			form.Summary = v.campaignSummary(c)
		}
		return err
	}), nil
}

// countArg parses an optional whole number from 1 to maximum. It returns 0 if the field is empty.
func (v *visit) countArg(name, label string, maximum int64) (int64, error) {
	s := v.arg(name)
	if s == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 1 || n > maximum {
		return 0, formError(fmt.Sprintf("%s is %q (allowed: a whole number from 1 to %d).", label, s, maximum))
	}
	return n, nil
}

// parseCampaign builds a campaign from the form, and checks that all its steps can succeed.
func (v *visit) parseCampaign() (*campaign.Launch, error) {
	id, currency := v.arg("id"), strings.ToUpper(v.arg("currency"))
	funds, fundsErr := v.amountArg(currency)
	codes, codesErr := v.parseCodes(currency)
	total, totalErr := v.countArg("uses", "The number of uses", maxUses)
	perCustomer, perCustomerErr := v.countArg("each", "The number of uses per customer", maxUses)
	from, fromErr := v.timeArg("from")
	until, untilErr := v.timeArg("until")
	if err := cmp.Or(fundsErr, codesErr, totalErr, perCustomerErr, fromErr, untilErr); err != nil {
		return nil, err
	}
	if until != nil && (!until.AsTime().After(from.AsTime()) || until.AsTime().Before(v.now)) {
		return nil, formError("The campaign must end in the future, and after it starts.")
	}

	c := &campaign.Launch{Funds: funds, Codes: codes, Budget: &cofferv1.CreateBudgetRequest{
		Budget: id, Currency: currency, DisplayName: v.arg("name"), StartTime: from, EndTime: until,
		Policy: &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM},
	}}
	if codes.Shared != "" || codes.Unique > 0 {
		c.Budget.Discount, c.Codes.Payload = discount.OfCode(codes.Payload, ""), ""
	}
	c.LimitUses(total, perCustomer)
	return c, v.checkCampaign(c)
}

// checkCampaign rejects an invalid ID or currency, and IDs that another budget or limit already uses.
func (v *visit) checkCampaign(c *campaign.Launch) error {
	if err := c.Check(v.ctx, v.launchAPI(), v.now); err != nil {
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
	return nil
}

// idInUseError returns the error for a new campaign or wallet whose ID is in use.
func idInUseError(id string) error {
	return formError("A campaign or wallet with the ID " + id + " already exists. Choose another ID.")
}

// campaignSummary describes a campaign for its preview.
func (v *visit) campaignSummary(c *campaign.Launch) []labeledText {
	zone, _ := v.formZone() // parseCampaign has checked it
	limits := make([]string, len(c.Limits))
	for i, l := range c.Limits {
		limits[i] = limitText(l)
	}
	summary := []labeledText{
		{"Campaign", strings.TrimSuffix(c.Budget.GetBudget()+", "+c.Budget.GetDisplayName(), ", ")},
		{"Budget", money.Text(c.Funds, c.Budget.GetCurrency())},
		{"Limits", cmp.Or(strings.Join(limits, ", "), "none besides the budget")},
		{"Codes", cmp.Or(codesText(c.Codes), "none; checkout applies the campaign by its ID")},
		{"Starts", cmp.Or(displayTime(c.Budget.GetStartTime(), zone), "now")},
		{"Ends", cmp.Or(displayTime(c.Budget.GetEndTime(), zone), "never")},
		{"Discount", cmp.Or(discountText(discount.Payload(c.Budget.GetDiscount()), c.Budget.GetCurrency()), "none; checkout must compute its own")},
	}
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

func (v *visit) confirmClose() (*confirmation, error) {
	form, _, err := v.budgetForm("Close")
	if err != nil {
		return nil, err
	}
	form.Button = "Close campaign"
	form.Text, form.Danger = "New orders will be refused, and this cannot be undone. Existing orders can still be paid, released and refunded.", true
	return form, v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Close{
		Close: &cofferv1.CloseBudgetRequest{Budget: v.arg("id"), IdempotencyKey: v.key},
	}})
}

func (v *visit) closeBudget() (string, error) {
	key, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	res, err := v.budgets.CloseBudget(v.ctx, &cofferv1.CloseBudgetRequest{Budget: v.arg("id"), IdempotencyKey: key})
	return v.successURL(err, "budget", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}

// defundRequest builds the request from the form.
func (v *visit) defundRequest() (*cofferv1.DefundBudgetRequest, error) {
	m, err := v.fundRequest()
	return &cofferv1.DefundBudgetRequest{Budget: m.GetBudget(), AmountMinor: m.GetAmountMinor(), Currency: m.GetCurrency(), IdempotencyKey: m.GetIdempotencyKey()}, err
}

func (v *visit) confirmDefund() (*confirmation, error) {
	form, b, err := v.budgetForm("Withdraw")
	if err != nil {
		return nil, err
	}
	amount := v.amountField(b.GetCurrency())
	amount.Hint = "Up to " + inputAmount(b.GetBalances().GetAvailableMinor(), b.GetCurrency())
	form.Title, form.Text = "Withdraw funds from "+b.GetBudget(), "Only available funds can be withdrawn. Amounts held for orders stay."
	form.Fields = append([]field{amount}, form.Fields...)
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.defundRequest()
		form.Button += " " + money.Text(m.GetAmountMinor(), b.GetCurrency())
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Defund{Defund: m}}, err
	}), nil
}

func (v *visit) defund() (string, error) {
	m, err := v.defundRequest()
	if err != nil {
		return "", err
	}
	_, err = v.budgets.DefundBudget(v.ctx, m)
	return v.successURL(err, "budget", "id", m.GetBudget())
}

func (v *visit) confirmCreateWallet() (*confirmation, error) {
	return &confirmation{
		Title: "New wallet", Area: "Wallets", Button: "Create wallet", Back: v.To("wallets"),
		Text: "A wallet holds one customer's credits. It starts empty.",
		Fields: []field{
			{Name: "id", Label: "ID", Hint: "Use the customer's ID to show the wallet on their page", Value: v.arg("id"), Max: maxIDBytes},
			{Name: "currency", Label: "Currency or unit", Hint: "Such as USD or CREDIT", Value: v.arg("currency"), Max: 12},
		},
	}, nil
}

func (v *visit) createWallet() (string, error) {
	res, err := v.credits.CreateWallet(v.ctx, &cofferv1.CreateWalletRequest{Wallet: v.arg("id"), Currency: strings.ToUpper(v.arg("currency"))})
	if res.GetReplayed() || detailOf(err).GetReason() == "IDEMPOTENCY_CONFLICT" {
		err = idInUseError(v.arg("id"))
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}
