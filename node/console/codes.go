package console

import (
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/launch"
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
		c.Batches = batchRows(res.GetBatches())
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

func batchRows(batches []*cofferv1.CodeBatch) []batchRow {
	rows := make([]batchRow, len(batches))
	for i, b := range batches {
		share := 100 * float64(b.GetRedeemed()) / float64(max(1, b.GetDone()))
		rows[i] = batchRow{b, enumLabel(b.GetState()), fmt.Sprintf("%.1f%%", share)}
		if b.GetState() == cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED {
			rows[i].State = enumLabel(b.GetAvailability())
		}
	}
	return rows
}

// customerLimit returns a code's maximum per customer as a limit, so that both are described in the same words.
func customerLimit(c *cofferv1.Coupon) *cofferv1.Limit {
	t := c.GetTerms()
	return &cofferv1.Limit{
		Limit: c.GetCodeId(), By: []string{customerAttribute}, Max: new(t.GetUsesPerCustomer()), Fold: t.GetFold(),
		Availability: cofferv1.Availability_AVAILABILITY_ACTIVE, // it has no pause and no dates of its own
	}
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
	// Discount describes what HoldCart takes off, and Notes warns if it finds no discount. Payload is the code's own.
	Discount, Payload string
	Notes             []string
	// History lists who has paused, resumed, changed, revoked or replaced the code.
	History []*cofferv1.CodeHistoryEvent
}

func (v *visit) code() (*page, error) {
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: v.arg("id"), History: true})
	if err != nil {
		return nil, err
	}
	d := &codeData{Coupon: res.GetCoupon(), History: res.GetHistory(), Payload: launch.OwnPayload(res.GetCoupon().GetTerms())}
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

	b, err := v.getCampaign(d.GetBudget())
	d.Notes = unpricedNotes(d.Payload, b.GetDiscount())
	if d.Notes == nil {
		d.Discount = codeDiscountText(d.Payload, b)
	}
	return p, err
}

// codesText describes new codes, or returns "" if there are none.
func codesText(c launch.Codes) string {
	var parts []string
	if c.Shared != "" {
		parts = append(parts, c.Shared+", shared by all customers")
	}
	if c.Unique > 0 {
		parts = append(parts, count(c.Unique, "random single-use code", "random single-use codes"))
	}
	return strings.Join(parts, "; ")
}

// The fields that parseCodes reads.
var (
	sharedCodeField = field{Name: "code", Label: "Shared code", Hint: "One code for everyone, such as SAVE20", Max: 64}
	singleUseField  = field{Name: "codes", Label: "Single-use codes", Hint: "The number of random codes to generate", Kind: "number"}
)

// codeFields asks for a shared code, single-use codes or both.
func codeFields() []field {
	shared, singleUse := sharedCodeField, singleUseField
	shared.Group, shared.Optional, singleUse.Optional = "Codes", true, true
	return []field{shared, singleUse}
}

func (v *visit) parseCodes() (launch.Codes, error) {
	n, err := v.countArg("codes", "The number of single-use codes", maxGeneratedCodes)
	return launch.Codes{Shared: v.arg("code"), Unique: n}, err
}

func (v *visit) confirmAddCodes() (*confirmation, error) {
	form, budget, err := v.budgetForm("Add codes to")
	if err != nil {
		return nil, err
	}
	form.Button, form.Text, form.Fields = "Add codes", "The codes draw on the campaign's budget, and its limits and dates apply to them.", append(codeFields(), batchNameField())
	return form, v.askDiscountOfNewCodes(form, budget)
}

// askDiscountOfNewCodes adds the discount fields to form. If the campaign has no discount, they have the values of one
// of its codes.
func (v *visit) askDiscountOfNewCodes(form *confirmation, b *cofferv1.Budget) (err error) {
	var payload string
	if b.GetDiscount() == nil {
		payload, err = v.suggestedPayload(b.GetBudget())
	} else {
		form.Text += " The discount is " + codeDiscountText("", b) + "."
	}

	form.Notes = unpricedNotes(payload, b.GetDiscount())
	if payload == "" && b.GetDiscount() == nil {
		form.Notes = []string{"The campaign has no discount. Enter one below, unless your checkout prices codes itself: a cart refuses a code without one."}
	}

	form.Fields = append(form.Fields, v.discountFields(payload, b)...)
	v.restoreValues(form.Fields)
	return err
}

func (v *visit) suggestedPayload(budget string) (payload string, _ error) {
	res, err := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{Budget: budget, PageSize: pageSize})
	for _, c := range res.GetCoupons() {
		if c.GetState() != cofferv1.CodeState_CODE_STATE_REVOKED { // its discount may have been the mistake
			payload = cmp.Or(payload, launch.OwnPayload(c.GetTerms()))
		}
	}
	return payload, err
}

func (v *visit) getCampaign(id string) (*cofferv1.Budget, error) {
	res, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: id})
	return res.GetBudget(), err
}

// unpriced returns the URL parameter that adds a warning to the success message, if HoldCart finds no discount for a new
// code of the campaign.
func unpriced(payload string, b *cofferv1.Budget) string {
	if launch.Unpriced(payload, b.GetDiscount()) == "" {
		return ""
	}
	return checkedValue
}

func (v *visit) addCodes() (string, error) {
	b, err := v.getCampaign(v.arg("id"))
	if err != nil {
		return "", err
	}

	c, err := v.parseCodes()
	if err != nil {
		return "", err
	}
	if c.Payload, err = v.payloadArg(b.GetCurrency()); err != nil {
		return "", err
	}
	if codesText(c) == "" {
		return "", formError("Enter a shared code or a number of single-use codes.")
	}

	if err := c.Check(v.ctx, v.launchAPI(), v.arg("id"), v.now); err != nil {
		return "", err
	}
	err = c.Create(v.ctx, v.launchAPI(), v.arg("id"), v.newBatchID())
	switch {
	case err == nil && c.HadShared && c.Unique > 0:
		return v.To("budget", "id", v.arg("id"), "unpriced", unpriced(c.Payload, b), "done", addedOnlySingleUse), nil
	case err == nil && c.HadShared:
		return v.To("budget", "id", v.arg("id"), "done", repeatedCode), nil
	}
	return v.successURL(err, "budget", "id", v.arg("id"), "unpriced", unpriced(c.Payload, b))
}

func (v *visit) confirmIssueCode() (*confirmation, error) {
	form, budget, err := v.budgetForm("Issue a code of")
	if err != nil {
		return nil, err
	}
	customer := v.arg("customer")
	form.Area, form.Button, form.Back = "Customers", "Issue code", v.To("customer", "id", customer)
	form.Text = "Customer " + customer + " gets a new single-use code that only they can redeem. The campaign's limits and dates still apply."
	form.Fields = nil
	return form, v.askDiscountOfNewCodes(form, budget)
}

func (v *visit) issueCode() (string, error) {
	if v.arg("customer") == "" {
		return "", formError("The form names no customer. Open it from the customer's page.")
	}
	b, err := v.getCampaign(v.arg("id"))
	if err != nil {
		return "", err
	}
	payload, err := v.payloadArg(b.GetCurrency())
	if err != nil {
		return "", err
	}
	_, err = v.coupons.CreateCode(v.ctx, &cofferv1.CreateCodeRequest{
		Budget: v.arg("id"), Customer: v.arg("customer"), IdempotencyKey: "console-" + v.key, Terms: &cofferv1.CodeTerms{Payload: payload},
	})
	return v.successURL(err, "customer", "id", v.arg("customer"), "unpriced", unpriced(payload, b))
}

func (v *visit) confirmRevokeCode() (*confirmation, error) {
	res, err := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: v.arg("id")})
	if err != nil {
		return nil, err
	}

	effect := "Orders that hold it or have used it are not affected."
	if res.GetCoupon().GetKind() == cofferv1.CodeKind_CODE_KIND_GIFT_CARD {
		effect = "The card will pay nothing more, not even for a cart that holds it now. Paid orders are not affected."
	}
	return &confirmation{
		Title: "Revoke code " + maskedCode(res.GetCoupon()), Area: "Campaigns", Button: "Revoke", Danger: true, Back: v.To("code", "id", v.arg("id")),
		Text:   "The code will be refused from now on, and this cannot be undone. " + effect,
		Fields: []field{reasonField(v, "Saved with the code")},
	}, nil
}

func (v *visit) revokeCode() (string, error) {
	res, err := v.coupons.RevokeCode(v.ctx, &cofferv1.RevokeCodeRequest{CodeId: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "code", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}
