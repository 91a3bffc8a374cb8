package console

import (
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/timestamppb"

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
	if _, ok := discountOf(payload); ok && payload != "" {
		currency, err := v.campaignCurrency(d.GetBudget())
		d.Discount = discountText(payload, currency)
		return p, err
	}
	return p, nil
}

// codeRequests holds the requests that add codes to a campaign. Either may be nil.
type codeRequests struct {
	shared    *cofferv1.CreateCodeRequest
	generated *cofferv1.GenerateCodesRequest
	discount  string // in words
}

// String describes the codes, or returns "" if there are none.
func (c codeRequests) String() string {
	var parts []string
	if c.shared != nil {
		parts = append(parts, c.shared.GetCode()+", shared by all customers")
	}
	if c.generated != nil {
		parts = append(parts, count(c.generated.GetCount(), "random single-use code", "random single-use codes"))
	}
	return strings.Join(parts, "; ")
}

// codeFields returns the form fields that parseCodeRequests reads beside the discount.
func codeFields() []field {
	return []field{
		{Group: "Codes", Name: "code", Label: "Shared code", Hint: "One code for everyone, such as SAVE20", Optional: true, Max: 64},
		{Name: "codes", Label: "Single-use codes", Hint: "The number of random codes to generate", Kind: "number", Optional: true},
	}
}

// parseCodeRequests builds the requests from the form, and checks that no other budget has the shared code.
func (v *visit) parseCodeRequests(budget, batch, currency string) (c codeRequests, err error) {
	n, err := v.countArg("codes", "The number of single-use codes", maxGeneratedCodes)
	if err != nil {
		return c, err
	}
	payload, err := v.payloadArg(currency)
	if err != nil {
		return c, err
	}
	c.discount = discountText(payload, currency)
	terms, text := &cofferv1.CodeTerms{Payload: payload}, v.arg("code")
	if n > 0 {
		c.generated = &cofferv1.GenerateCodesRequest{Budget: budget, BatchId: batch, Count: n, Terms: terms}
	}
	if text == "" {
		if n == 0 && terms.GetPayload() != "" {
			return c, formError("A discount belongs to a code. Enter a shared code or a number of single-use codes.")
		}
		return c, nil
	}
	c.shared = &cofferv1.CreateCodeRequest{Budget: budget, Code: text, Kind: cofferv1.CodeKind_CODE_KIND_SHARED, Terms: terms}
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{Code: text})
	other := res.GetCoupon()
	ended := other.GetState() == cofferv1.CodeState_CODE_STATE_REVOKED ||
		other.GetExpireTime() != nil && other.GetExpireTime().AsTime().Before(v.now)
	switch {
	case other == nil:
	case ended && other.GetKind() == cofferv1.CodeKind_CODE_KIND_SHARED:
		// The start tells this request from a repetition of the one that created the old code.
		c.shared.Terms = &cofferv1.CodeTerms{Payload: payload, StartTime: timestamppb.New(v.now)}
	case other.GetBudget() != budget:
		return c, formError("The code " + maskedCode(other) + " already belongs to " + other.GetBudget() +
			". Choose another code, or revoke that one first.")
	default: // the form may have been submitted before
		c.shared.Terms = &cofferv1.CodeTerms{Payload: payload, StartTime: other.GetTerms().GetStartTime()}
	}
	return c, ignoreNotFound(err)
}

func (v *visit) createCodes(c codeRequests) (err error) {
	if c.shared != nil {
		_, err = v.coupons.CreateCode(v.ctx, c.shared)
	}
	if c.generated != nil && err == nil {
		_, err = v.coupons.GenerateCodes(v.ctx, c.generated)
	}
	return err
}

func (v *visit) confirmAddCodes() (*confirmation, error) {
	form, budget, err := v.budgetForm("Add codes to", "")
	if err != nil {
		return nil, err
	}
	form.Button, form.Text, form.Fields = "Add codes", "The codes draw on the campaign's budget, and its limits and dates apply to them.", codeFields()
	form.CLI = "coffer code create " + shellQuote(v.arg("id")) + " CODE"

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
	c, err := v.parseCodeRequests(v.arg("id"), "console-"+v.key, currency)
	switch {
	case err != nil:
		return "", err
	case c.String() == "":
		return "", formError("Enter a shared code or a number of single-use codes.")
	}
	return v.successURL(v.createCodes(c), "budget", "id", v.arg("id"))
}

func (v *visit) confirmIssueCode() (*confirmation, error) {
	form, budget, err := v.budgetForm("Issue a code of", "")
	if err != nil {
		return nil, err
	}
	customer := v.arg("customer")
	form.Area, form.Button, form.Back = "Customers", "Issue code", v.To("customer", "id", customer)
	form.Text = "Customer " + customer + " gets a new single-use code that only they can redeem. The campaign's limits and dates still apply."
	form.CLI = "coffer code create " + shellQuote(v.arg("id")) + " --customer " + shellQuote(customer) + " --key KEY"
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
