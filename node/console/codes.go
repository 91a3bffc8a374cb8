package console

import (
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/internal/campaign"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// topCodes is the maximum number of codes shown on the page of a wallet.
const topCodes = 8

// campaignCodes summarizes a budget's codes.
type campaignCodes struct {
	// Top holds the most used shared codes.
	Top []*cofferv1.Coupon
	// Total is the number of codes, and Uses the sum of their uses. Counting is set while older uses may be missing.
	Total, Uses int64
	Counting    bool
	Batches     []batchRow
}

// batchRow is a batch with its state and the share of its codes that are redeemed, in words.
type batchRow struct {
	*cofferv1.CodeBatch
	State, Share string
}

func (v *visit) campaignCodes(budget string) (c campaignCodes, err error) {
	var g errgroup.Group
	g.Go(func() error {
		res, err := v.coupons.ListCodeBatches(v.ctx, &cofferv1.ListCodeBatchesRequest{Budget: budget, PageSize: 1000})
		for _, b := range res.GetBatches() {
			share := 100 * float64(b.GetRedeemed()) / float64(max(1, b.GetDone()))
			row := batchRow{b, enumLabel(b.GetState()), fmt.Sprintf("%.1f%%", share)}
			if b.GetState() == cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED {
				row.State = pauseLabels[b.GetPaused()]
			}
			c.Batches = append(c.Batches, row)
		}
		return err
	})
	g.Go(func() error {
		res, err := v.coupons.GetCodeRedemptions(v.ctx, &cofferv1.GetCodeRedemptionsRequest{Budget: budget})
		c.Top, c.Uses, c.Counting = res.GetTop(), res.GetRedemptions(), res.GetIncomplete()
		return err
	})
	stock, err := v.coupons.GetCodeStock(v.ctx, &cofferv1.GetCodeStockRequest{Budget: budget})
	c.Total = stock.GetInStock() + stock.GetActive() + stock.GetExpired() + stock.GetRevoked()
	err = cmp.Or(g.Wait(), err)
	return c, err
}

// customerLimit returns a code's maximum per customer as a limit, so that both are described in the same words.
func customerLimit(c *cofferv1.Coupon) *cofferv1.Limit {
	t := c.GetTerms()
	return &cofferv1.Limit{Limit: c.GetCodeId(), By: []string{customerAttribute}, Max: t.GetUsesPerCustomer(), Fold: t.GetFold()}
}

// maskedCode names a code in titles, which browsers keep in their history.
func maskedCode(c *cofferv1.Coupon) string {
	if c.GetMasked() || c.GetKind() == cofferv1.CodeKind_CODE_KIND_SHARED {
		return c.GetCode()
	}
	return coupon.Mask(c.GetCode())
}

func (v *visit) codeList() (*page, error) {
	id := v.arg("id")
	res, err := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{Budget: id, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	d := struct {
		Budget string
		listPage[*cofferv1.Coupon]
	}{id, newListPage(v, res.GetCoupons(), res.GetNextPageToken())}
	return &page{Title: "Codes of " + id, Area: "Campaigns", Name: "codes", Data: d, CLI: "coffer code export " + shellQuote(id)}, nil
}

// codeData is the template data of the code page.
type codeData struct {
	*cofferv1.Coupon
	Wallet   *cofferv1.Wallet // nil unless the code is a gift card
	Lifetime *cofferv1.WalletLifetime
	// PerCustomer describes the maximum per customer. Orders is nil if the user may not read orders.
	PerCustomer string
	Orders      *listPage[orderRow]
	Archived    bool
	// Discount describes the payload, if that is a discount of the forms.
	Discount string
}

func (v *visit) code() (*page, error) {
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: v.arg("id")})
	if err != nil {
		return nil, err
	}
	d := &codeData{Coupon: res.GetCoupon()}
	d.PerCustomer = limitText(customerLimit(d.Coupon))
	if v.May(cofferv1connect.ReservationServiceListReservationsProcedure) {
		orders, err := v.reservations.ListReservations(v.ctx, &cofferv1.ListReservationsRequest{
			CodeId: d.GetCodeId(), Budget: d.GetBudget(), NewestFirst: true, PageSize: customerRows, PageToken: v.arg("page"),
		})
		if err != nil {
			return nil, err
		}
		d.Orders, d.Archived = new(newListPage(v, orderRows(orders), orders.GetNextPageToken())), orders.GetArchiveOmitted()
	}
	p := &page{Title: "Code", Area: "Campaigns", Name: "code", Data: d}
	if d.GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD {
		got, err := v.walletWithLifetime(d.GetBudget())
		p.Area, d.Wallet, d.Lifetime = "Wallets", got.GetWallet(), got.GetLifetime()
		return p, err
	}

	payload := d.GetTerms().GetPayload()
	if _, err := coupon.ParseDiscount(payload); err == nil {
		currency, err := v.campaignCurrency(d.GetBudget())
		d.Discount = discountText(payload, currency)
		return p, err
	}
	return p, nil
}

// codesText describes new codes, or returns "" if there are none.
func codesText(c campaign.Codes) string {
	var parts []string
	if c.Shared != "" {
		parts = append(parts, c.Shared+", shared by all customers")
	}
	if c.Unique > 0 {
		parts = append(parts, count(c.Unique, "random single-use code", "random single-use codes"))
	}
	return strings.Join(parts, "; ")
}

// codeFields returns the form fields that parseCodes reads beside the discount.
func codeFields() []field {
	return []field{
		{Group: "Codes", Name: "code", Label: "Shared code", Hint: "One code for everyone, such as SAVE20", Optional: true, Max: 64},
		{Name: "codes", Label: "Single-use codes", Hint: "The number of random codes to generate", Kind: "number", Optional: true},
	}
}

func (v *visit) parseCodes(currency string) (campaign.Codes, error) {
	n, countErr := v.countArg("codes", "The number of single-use codes", maxGeneratedCodes)
	payload, payloadErr := v.payloadArg(currency)
	return campaign.Codes{Shared: v.arg("code"), Unique: n, Payload: payload}, cmp.Or(countErr, payloadErr)
}

func (v *visit) confirmAddCodes() (*confirmation, error) {
	form, budget, err := v.budgetForm("Add codes to")
	if err != nil {
		return nil, err
	}
	form.Button, form.Text, form.Fields = "Add codes", "The codes draw on the campaign's budget, and its limits and dates apply to them.", codeFields()

	suggested, err := v.suggestedDiscount(budget)
	form.Fields = append(form.Fields, suggested...)
	v.restoreValues(form.Fields)
	return form, err
}

// suggestedDiscount returns the discount fields, with the values of one of the campaign's codes.
func (v *visit) suggestedDiscount(budget *cofferv1.Budget) ([]field, error) {
	var payload string
	res, err := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{Budget: budget.GetBudget(), PageSize: pageSize})
	for _, c := range res.GetCoupons() {
		if c.GetState() != cofferv1.CodeState_CODE_STATE_REVOKED { // its discount may have been the mistake
			payload = cmp.Or(payload, c.GetTerms().GetPayload())
		}
	}
	return v.discountFields(payload, budget.GetCurrency()), err
}

func (v *visit) campaignCurrency(budget string) (string, error) {
	res, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: budget})
	return res.GetBudget().GetCurrency(), err
}

func (v *visit) addCodes() (string, error) {
	currency, err := v.campaignCurrency(v.arg("id"))
	if err != nil {
		return "", err
	}
	c, err := v.parseCodes(currency)
	switch {
	case err != nil:
		return "", err
	case codesText(c) == "":
		return "", formError("Enter a shared code or a number of single-use codes.")
	}

	if err := c.Check(v.ctx, v.launchAPI(), v.arg("id"), v.now); err != nil {
		return "", err
	}
	err = c.Create(v.ctx, v.launchAPI(), v.arg("id"), "console-"+v.key)
	return v.successURL(err, "budget", "id", v.arg("id"))
}

func (v *visit) confirmIssueCode() (*confirmation, error) {
	form, budget, err := v.budgetForm("Issue a code of")
	if err != nil {
		return nil, err
	}
	customer := v.arg("customer")
	form.Area, form.Button, form.Back = "Customers", "Issue code", v.To("customer", "id", customer)
	form.Text = "Customer " + customer + " gets a new single-use code that only they can redeem. The campaign's limits and dates still apply."
	form.Fields, err = v.suggestedDiscount(budget)
	v.restoreValues(form.Fields)
	return form, err
}

func (v *visit) issueCode() (string, error) {
	if v.arg("customer") == "" {
		return "", formError("The form names no customer. Open it from the customer's page.")
	}
	currency, err := v.campaignCurrency(v.arg("id"))
	if err != nil {
		return "", err
	}
	payload, err := v.payloadArg(currency)
	if err != nil {
		return "", err
	}
	_, err = v.coupons.CreateCode(v.ctx, &cofferv1.CreateCodeRequest{
		Budget: v.arg("id"), Customer: v.arg("customer"), IdempotencyKey: "console-" + v.key, Terms: &cofferv1.CodeTerms{Payload: payload},
	})
	return v.successURL(err, "customer", "id", v.arg("customer"))
}

func (v *visit) confirmRevokeCode() (*confirmation, error) {
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: v.arg("id")})
	if err != nil {
		return nil, err
	}
	return &confirmation{
		Title: "Revoke code " + maskedCode(res.GetCoupon()), Area: "Campaigns", Button: "Revoke", Danger: true, Back: v.To("code", "id", v.arg("id")),
		Text:   "The code will be refused from now on, and this cannot be undone. Orders that have used it are not affected.",
		Fields: []field{reasonField(v, "Saved with the code")},
	}, nil
}

func (v *visit) revokeCode() (string, error) {
	res, err := v.coupons.RevokeCode(v.ctx, &cofferv1.RevokeCodeRequest{CodeId: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "code", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}
