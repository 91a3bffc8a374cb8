package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// The values of the field "offer", which is the kind of a campaign's discount.
const (
	offerPercent  = "percent"
	offerAmount   = "amount"
	offerShipping = "shipping"
	offerBundle   = "bundle"
	offerByShop   = "shop"
)

var offerKinds = []choice{
	{offerPercent, "A percentage", "Such as 10% off everything, or off one category"},
	{offerAmount, "An amount", "Such as 10.00 off a first order"},
	{offerShipping, "Free shipping", "Always, or from a minimum purchase"},
	{offerBundle, "A bundle", "Such as three for two, or the second at half price"},
	{offerByShop, "Priced by the shop", "Your checkout computes the discount, and Coffer keeps the budget"},
}

// maxBundleUnits bounds both numbers of a bundle.
const maxBundleUnits = 1000

func offerKindField(kind string) field {
	return field{Name: "offer", Label: "What do customers get?", Choices: offerKinds, Value: kind}
}

// offerKindOf returns the kind of a discount, or "" for nil.
func offerKindOf(d *cofferv1.Discount) string {
	switch {
	case d == nil:
		return ""
	case discount.IsBundle(d):
		return offerBundle
	case d.GetPercent() > 0:
		return offerPercent
	case d.GetAmountMinor() > 0:
		return offerAmount
	}
	return offerShipping
}

// offerFields returns the fields of one kind of discount, with the values of d, which may be nil.
func offerFields(kind string, d *cofferv1.Discount, currency string) []field {
	if kind == offerByShop {
		return nil
	}

	minimum := amountInput("minimum", "Minimum purchase", "The least that the goods must cost", d.GetMinimumMinor(), currency)
	fields := append(benefitFields(kind, d, currency), minimum)
	fields[0].Group = "Discount"

	tags := func(name, label, hint string, values []string) field {
		return field{Name: name, Label: label, Hint: hint, Value: strings.Join(values, ", "), Optional: true, Max: 1100}
	}
	conditions := folded("Only some goods or customers",
		tags("only", "Only goods tagged", "Such as shoes, boots. Any one of the tags is enough", d.GetOnly()),
		tags("except", "Except goods tagged", "Such as sale, tobacco", d.GetExcept()),
		tags("requires", "Only carts tagged", "Such as first-order. The cart needs all of the tags", d.GetRequires()))

	return slices.Concat(fields, conditions, rareOfferFields(kind, d, currency))
}

// benefitFields returns the fields that say how much a kind of discount takes off.
func benefitFields(kind string, d *cofferv1.Discount, currency string) []field {
	if offerKindOf(d) != kind { // 10% off the cart must not become a bundle's 10% off one unit
		d = nil
	}

	switch kind {
	case offerPercent:
		return []field{{Name: "percent", Label: "Percent off", Hint: "Such as 10 or 12.5", Value: numberInput(d.GetPercent()), Max: 30}}
	case offerAmount:
		off := amountInput("off", "Amount off", "Such as 10.00", d.GetAmountMinor(), currency)
		off.Optional = false
		return []field{off}
	case offerBundle:
		return []field{
			{Name: "buy", Label: "Buy", Hint: "The units to pay for. Three for two is buy 2, get 1", Value: numberInput(d.GetBuy()), Kind: "number"},
			{Name: "get", Label: "Get", Hint: "The units that are free. They are the cheapest", Value: numberInput(d.GetGet()), Kind: "number"},
			{Name: "percent", Label: "Percent off those units", Hint: "50 for half price. Empty: free", Value: numberInput(d.GetPercent()), Optional: true, Max: 30},
		}
	}
	return nil
}

func rareOfferFields(kind string, d *cofferv1.Discount, currency string) []field {
	limit := amountInput("cap", "Cap", "The most that is taken off one cart", d.GetCapMinor(), currency)
	shipping := checkbox("shipping", "Also free shipping", "Beside the discount on the goods", d.GetFreeShipping() && discount.LowersGoods(d))
	combines := checkbox("combines", "Combines with other discounts", "A cart gets at most one discount that does not combine", d.GetCombines())

	switch kind {
	case offerAmount:
		return folded("Free shipping and combining", shipping, combines)
	case offerShipping:
		return folded("Cap and combining", limit, combines)
	}
	return folded("Cap, free shipping and combining", limit, shipping, combines)
}

// offerArg returns the discount in the fields of offerFields, or nil if the shop prices the campaign.
func (v *visit) offerArg(kind, currency string) (*cofferv1.Discount, error) {
	if kind == offerByShop {
		return nil, nil
	}

	tags := func(name string) []string { return discount.CleanTags(strings.Split(v.arg(name), ",")) }
	percent, percentErr := parsePercentOff(v.arg("percent"))
	off, offErr := v.optionalAmountArg("off", "The amount off", currency)
	buy, buyErr := v.countArg("buy", "The number of units to buy", maxBundleUnits)
	get, getErr := v.countArg("get", "The number of units to get", maxBundleUnits)
	minimum, minimumErr := v.optionalAmountArg("minimum", "The minimum purchase", currency)
	limit, limitErr := v.optionalAmountArg("cap", "The cap", currency)
	if err := cmp.Or(percentErr, offErr, buyErr, getErr, minimumErr, limitErr); err != nil {
		return nil, err
	}

	d := &cofferv1.Discount{
		Percent: percent, AmountMinor: off, Buy: uint32(buy), Get: uint32(get), MinimumMinor: minimum, CapMinor: limit,
		FreeShipping: kind == offerShipping || v.checked("shipping"), Combines: v.checked("combines"),
		Only: tags("only"), Except: tags("except"), Requires: tags("requires"),
	}
	for _, f := range benefitFields(kind, nil, currency) {
		if !f.Optional && v.arg(f.Name) == "" {
			return nil, formError(fmt.Sprintf("Fill in the field %q.", f.Label))
		}
	}
	return d, checkOffer(d)
}

// termNames has the forms' words for the fields that discount.Check rejects.
var termNames = map[string]string{
	"discount.percent": "The percentage", "discount.amount_minor": "An amount off", "discount.cap_minor": "A cap",
	"discount.only": "The tag", "discount.except": "The tag", "discount.requires": "The tag",
}

func checkOffer(d *cofferv1.Discount) error {
	r := discount.Check(d)
	if r == nil {
		return nil
	}

	subject := cmp.Or(termNames[r.Field], "The discount")
	if strings.HasSuffix(r.Field, "_minor") { // the value is not the one that was typed
		return formError(subject + " " + r.Message + ".")
	}
	return formError(fmt.Sprintf("%s %s %s (allowed: %s).", subject, r.Value, r.Message, r.Limit))
}

// checkDiscountAllowed returns an error if the user's key rules out a discount. The campaign need not exist.
func (v *visit) checkDiscountAllowed(id string, d *cofferv1.Discount) error {
	update := &cofferv1.UpdateBudgetRequest{Budget: id, Discount: d, IdempotencyKey: v.key}
	_, err := v.reservations.Preview(v.ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Update{Update: update}})
	return ignoreNotFound(err)
}
