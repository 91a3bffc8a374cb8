package server

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// A PriceCart with what_if tries no hold, because the ledger decides only for the present. So it asks only whether a campaign
// or a code is valid at its time, and leaves funds, limits and freezes to its remarks.

const (
	// whatIfRoles may learn of a sale that has not started.
	whatIfRoles = access.Approver | marketingRole
	// unnamedDraft stands for the campaign of a draft that replaces none.
	unnamedDraft = "(draft)"
)

// checkPricingRole rejects a PriceCart that none of the caller's roles may send. Without what_if, it would show marketing the
// balances of gift cards and wallets.
func checkPricingRole(ctx context.Context, m *cofferv1.HoldCartRequest) *ledger.Rejection {
	switch isWhatIf := m.GetWhatIf() != nil; {
	case isWhatIf && !hasRoleOrIsOperator(ctx, whatIfRoles):
		return roleDenied(ctx, "may not send what_if", access.Operator|whatIfRoles)
	case !isWhatIf && !canRedeem(ctx):
		return roleDenied(ctx, "may price a cart only with what_if", access.Operator|serviceRole|checkoutRole)
	}
	return nil
}

// checkWhatIf rejects what would tie a what_if to a shopper, and a time or a draft that cannot be tried.
func checkWhatIf(m *cofferv1.HoldCartRequest, now time.Time) *ledger.Rejection {
	excluded := func(field string) *ledger.Rejection {
		return ledger.Invalid(field, "set", "none", "cannot be combined with what_if")
	}

	switch w := m.GetWhatIf(); {
	case m.GetOrderId() != "":
		return excluded("order_id")
	case m.GetCustomer() != "":
		return excluded("customer")
	case m.GetAttributes()[ledger.CustomerAttribute] != "":
		return excluded("attributes." + ledger.CustomerAttribute)
	case m.GetUseWallet():
		return excluded("use_wallet")
	case m.GetEachLine():
		return excluded("each_line")

	case w.GetTime() != nil && (!w.GetTime().IsValid() || w.GetTime().AsTime().Before(now)):
		return ledger.Invalid("what_if.time", w.GetTime().AsTime().Format(time.RFC3339), "a time in the future, or none for now", "is out of range")

	case w.GetDraft() == nil && w.GetCampaign() != "":
		return ledger.Invalid("what_if.campaign", ledger.Excerpt(w.GetCampaign()), "none", "requires what_if.draft")
	case w.GetDraft() == nil:
		return nil
	case convert.IsFalse(m.Automatic):
		return ledger.Invalid("automatic", "false", "true", "would leave out what_if.draft")
	}
	return discount.Check(m.GetWhatIf().GetDraft())
}

// whatIf is one PriceCart with what_if.
type whatIf struct {
	*cartService
	request *cofferv1.HoldCartRequest
	cart    *pricing.Cart
	// calendar has the time of the cart.
	calendar pricing.Calendar
	// drafted is the campaign of the draft, or empty.
	drafted string
	remarks []*cofferv1.CampaignRemark
}

// serveWhatIf is serveCart for a PriceCart with what_if.
func (s *cartService) serveWhatIf(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) (*cofferv1.HoldCartResponse, error) {
	if r := checkUnheld(ctx, cart); r != nil {
		return nil, r
	}

	w := whatIf{cartService: s, request: m, cart: cart, calendar: pricing.Calendar{Now: s.store.Now()}}
	if at := m.GetWhatIf().GetTime(); at != nil {
		w.calendar.Now = at.AsTime()
	}

	if err := w.addCampaigns(ctx); err != nil {
		return nil, err
	}
	if err := w.addCodes(ctx); err != nil {
		return nil, err
	}

	priced := cart.Price()
	if err := w.remarkOnFunds(ctx, priced); err != nil {
		return nil, err
	}
	w.remarkOnLeftOut(priced)

	ample := map[string]int64{}
	for _, campaign := range priced.NearCampaigns() {
		ample[campaign] = math.MaxInt64
	}

	res := priced.UnheldResponse()
	res.NearMisses, res.Remarks = priced.NearMisses(ample), w.remarks
	return res, nil
}

// addCampaigns gives the cart the automatic campaigns that run at its time, and the draft.
func (w *whatIf) addCampaigns(ctx context.Context) error {
	if convert.IsFalse(w.request.Automatic) {
		return nil
	}

	offers, err := w.memory.OffersAt(ctx, tenantOf(ctx), w.request.GetCurrency(), w.calendar.Now)
	if err != nil {
		return err
	}
	w.calendar = offers.Calendar

	replaced := w.request.GetWhatIf().GetCampaign()
	for _, o := range offers.Running {
		if o.Campaign != replaced {
			o.Shortage = pricing.Shortage{}
			w.cart.AddAutomatic(o.Offer)
		}
	}

	switch draft := w.request.GetWhatIf().GetDraft(); {
	case draft == nil:
	case replaced == "":
		w.drafted = unnamedDraft
		w.cart.AddAutomatic(pricing.Offer{Campaign: unnamedDraft, Name: "Draft", Terms: draft})
	default:
		return w.replaceDiscount(ctx, replaced, draft)
	}
	return nil
}

// replaceDiscount gives the cart a draft under the name and the dates of a campaign.
func (w *whatIf) replaceDiscount(ctx context.Context, name string, draft *cofferv1.Discount) error {
	id, r := parseBudgetName(ctx, name)
	if r != nil {
		return r
	}

	campaign, err := w.store.Budget(ctx, id)
	switch {
	case err != nil:
		return err
	case campaign.Kind != ledger.KindPromotion: // marketing must not learn which wallets exist
		return ledger.BudgetMissing(id)
	case campaign.Currency != w.request.GetCurrency():
		return ledger.Invalid("currency", ledger.Excerpt(w.request.GetCurrency()), campaign.Currency, "is not that of what_if.campaign")
	}
	w.drafted = id.String()

	isReplaced := func(s pricing.Schedule) bool { return s.Campaign == w.drafted }
	w.calendar.Schedules = slices.DeleteFunc(slices.Clone(w.calendar.Schedules), isReplaced)

	if why := w.whyIdle(campaign); why != "" {
		w.remarkMissed(w.drafted, why)
		return nil
	}
	w.cart.AddAutomatic(pricing.Offer{Campaign: w.drafted, Name: campaign.Policy.DisplayName, Terms: draft})
	return nil
}

// whyIdle says why a campaign gives nothing at the cart's time, or returns "".
func (w *whatIf) whyIdle(campaign *views.Budget) string {
	if campaign.State == ledger.BudgetClosed {
		return "it is closed"
	}

	schedule := pricing.Schedule{Starts: campaign.Policy.Starts, Ends: campaign.Policy.Ends}
	return schedule.WhyIdle(w.calendar.Now)
}

// addCodes tells the cart what each of its codes is at its time.
func (w *whatIf) addCodes(ctx context.Context) error {
	if err := w.countGuesses(ctx); err != nil {
		return err
	}

	for _, b := range w.cart.Codes {
		if b.IsRefused() {
			continue
		}

		found, err := w.store.Coupons.Lookup(ctx, tenantOf(ctx), b.Code)
		if err != nil {
			return err
		}

		code := found[0]
		if isCoupon := code != nil && code.Kind != coupon.GiftCard && code.State != coupon.Pending; !isCoupon {
			b.Refuse(ledger.RefuseCode(ledger.CodeUnknown))
			continue
		}

		campaign, err := w.store.Budget(ctx, code.Budget)
		if err != nil {
			return err
		}
		if campaign.Kind != ledger.KindPromotion {
			b.Refuse(ledger.RefuseCode(ledger.CodeUnknown))
			continue
		}
		w.addCoupon(b, code.Following(&campaign.Budget), campaign)
	}
	return nil
}

// countGuesses counts the wrong codes of a caller who may not look codes up, and refuses all beyond the limit. A gift card
// counts as a wrong code, or the count would show which cards exist.
func (w *whatIf) countGuesses(ctx context.Context) error {
	if hasRoleOrIsOperator(ctx, codeFinders) {
		return nil
	}

	var queries []store.CodeQuery
	for _, b := range w.cart.Codes {
		queries = append(queries, store.CodeQuery{
			Tenant: tenantOf(ctx), Code: b.Code, Type: ledger.CodeTypeCoupon, Order: w.request.GetOrderId(), Count: store.CountNever,
		})
	}

	checks, errs := w.store.CheckCodes(store.GuessingAs(ctx, callerFrom(ctx).Person), queries)
	for i, check := range checks {
		if r := check.Refusal; r != nil && r.Code == ledger.TooManyGuesses {
			w.cart.Codes[i].Refuse(r)
		}
	}
	return errors.Join(errs...)
}

// addCoupon tries a coupon as a customer who may use it, and who has not used it yet.
func (w *whatIf) addCoupon(b *pricing.Benefit, code *coupon.Code, campaign *views.Budget) {
	name := campaign.ID.String()
	customer := ledger.Attribute{Name: ledger.CustomerAttribute, Value: cmp.Or(code.Holder, "anyone")}

	reason := code.Refusal(&ledger.Command{Budget: code.Budget, Attributes: []ledger.Attribute{customer}}, w.calendar.Now)
	if code.IsWithdrawn() {
		reason = ledger.CodeRevoked
	}
	if reason != "" {
		b.Refuse(ledger.RefuseCode(reason))
		w.remark(name, "The "+reason.Describe(code.Masked()))
		return
	}

	if why := w.whyIdle(campaign); why != "" {
		b.Refuse(&ledger.Rejection{Code: ledger.BudgetNotStarted}) // a shopper learns the same of an end
		w.remarkMissed(name, why)
		return
	}

	checked := pricing.Checked{Code: code, Currency: campaign.Currency, Discount: campaign.Policy.Discount}
	if name == w.drafted {
		checked.Discount = discount.Text(w.request.GetWhatIf().GetDraft())
	}
	w.cart.Identify(b, checked)
}
