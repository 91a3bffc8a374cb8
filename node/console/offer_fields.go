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
	offerPerUnit  = "unit"
	offerTiers    = "tiers"
	offerShipping = "shipping"
	offerBundle   = "bundle"
	offerPrice    = "price"
	offerGift     = "gift"
	offerByShop   = "shop"
)

var offerKinds = []choice{
	{offerPercent, "A percentage", "Such as 10% off everything, or off one category"},
	{offerAmount, "An amount", "Such as 10.00 off a first order"},
	{offerPerUnit, "An amount for each unit", "Such as 100.00 off each TV"},
	{offerTiers, "Tiers", "Such as 10.00 off from 100.00, and 30.00 off from 200.00"},
	{offerShipping, "Free shipping", "Always, or from a minimum purchase"},
	{offerBundle, "A bundle", "Such as three for two, or the second at half price"},
	{offerPrice, "A fixed price", "Such as three for 25.00, or each film for 8.00"},
	{offerGift, "A gift", "Such as a free mug from 75.00, or a cap at half price with each shirt"},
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
	case discount.IsGift(d):
		return offerGift
	case discount.HasPrice(d):
		return offerPrice
	case discount.IsBundle(d):
		return offerBundle
	case len(d.GetTiers()) > 0:
		return offerTiers
	case d.GetPerUnit():
		return offerPerUnit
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

	fields := benefitFields(kind, d, currency)
	if kind != offerTiers { // each step has its own
		fields = append(fields, amountInput("minimum", "Minimum purchase", "The least that the goods must cost", d.GetMinimumMinor(), currency))
	}
	fields[0].Group = "Discount"

	conditions := folded("Only some goods or customers",
		tagsInput("only", "Only goods tagged", "Such as shoes, boots. Any one of the tags is enough", d.GetOnly()),
		tagsInput("except", "Except goods tagged", "Such as sale, tobacco", d.GetExcept()),
		tagsInput("requires", "Only carts tagged", "Such as first-order. The cart needs all of the tags", d.GetRequires()))

	return slices.Concat(fields, conditions, unitFields(kind, d), rareOfferFields(kind, d, currency), funderFields(d))
}

func tagsInput(name, label, hint string, tags []string) field {
	return field{Name: name, Label: label, Hint: hint, Value: strings.Join(tags, ", "), Optional: true, Max: 1100}
}

// benefitFields returns the fields that say how much a kind of discount takes off.
func benefitFields(kind string, d *cofferv1.Discount, currency string) []field {
	if kind == offerTiers {
		return tierFields(d, currency)
	}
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
	case offerPerUnit:
		off := amountInput("off", "Amount off each unit", "Such as 100.00. A cheaper unit becomes free", d.GetAmountMinor(), currency)
		off.Optional = false
		return []field{off}
	case offerGift:
		gift := tagsInput("gift", "The gift is tagged", "Such as mug. The shopper puts it into the cart", d.GetGiftTags())
		gift.Optional = false
		return []field{
			gift,
			{Name: "get", Label: "Number of gifts", Hint: "The cheapest are taken", Value: numberInput(max(d.GetGet(), 1)), Kind: "number"},
			{Name: "buy", Label: "For every … units bought", Hint: "Empty: once for each cart", Value: numberInput(d.GetBuy()), Kind: "number", Optional: true},
			{Name: "percent", Label: "Percent off the gift", Hint: "50 for half price. Empty: free", Value: numberInput(d.GetPercent()), Optional: true, Max: 30},
		}
	case offerPrice:
		price := amountInput("price", "Price", "Such as 25.00. Cheaper goods keep their own price", d.GetPriceMinor(), currency)
		price.Optional = false
		return []field{
			price,
			{Name: "buy", Label: "For … units", Hint: "3 for three at that price. Empty: each unit", Value: numberInput(d.GetBuy()), Kind: "number", Optional: true},
		}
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
	combines := checkbox("combines", "Combines with other discounts", "Applies on top of them. Otherwise an item gets only one discount", d.GetCombines())
	exclusive := checkbox("exclusive", "Exclusive", "Its items get no other discount, even one that combines", d.GetExclusive())

	switch kind {
	case offerAmount:
		return folded("Free shipping and combining", shipping, combines, exclusive)
	case offerShipping:
		return folded("Cap and combining", limit, combines, exclusive)
	}
	return folded("Cap, free shipping and combining", limit, shipping, combines, exclusive)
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
	price, priceErr := v.optionalAmountArg("price", "The price", currency)
	if err := cmp.Or(percentErr, offErr, buyErr, getErr, minimumErr, limitErr, priceErr); err != nil {
		return nil, err
	}

	d := &cofferv1.Discount{
		Percent: percent, AmountMinor: off, Buy: uint32(buy), Get: uint32(get), MinimumMinor: minimum, CapMinor: limit,
		FreeShipping: kind == offerShipping || v.checked("shipping"), Combines: v.checked("combines"),
		Only: tags("only"), Except: tags("except"), Requires: tags("requires"),
		GiftTags: tags("gift"), PerUnit: kind == offerPerUnit, PriceMinor: price, Exclusive: v.checked("exclusive"),
	}
	if err := cmp.Or(v.readUnits(d), v.readFunders(d)); err != nil {
		return nil, err
	}
	for _, f := range benefitFields(kind, nil, currency) {
		if !f.Optional && v.arg(f.Name) == "" {
			return nil, formError(fmt.Sprintf("Fill in the field %q.", f.Label))
		}
	}

	switch {
	case kind == offerTiers:
		if err := v.readTiers(d, currency); err != nil {
			return nil, err
		}
	case kind == offerGift && !discount.IsGift(d):
		return nil, formError("Enter the tag of the gift, such as mug.")
	}
	return d, checkOffer(d)
}

// termNames has the forms' words for the fields that discount.Check rejects.
var termNames = map[string]string{
	"discount.percent": "The percentage", "discount.amount_minor": "An amount off", "discount.cap_minor": "A cap",
	"discount.only": "The tag", "discount.except": "The tag", "discount.requires": "The tag",
	"discount.gift_tags": "The gift's tag", "discount.tiers": "The discount's",
	"discount.price_minor": "A fixed price", "discount.max_units": "The maximum of units",
	"discount.funders": "The number of funders", "discount.funders.funder_id": "The funder", "discount.funders.weight": "The weight",
}

func checkOffer(d *cofferv1.Discount) error {
	r := discount.Check(d)
	if r == nil {
		return nil
	}

	if r.Field == "discount.exclusive" {
		return formError("An exclusive discount cannot combine with others. Check only one of the two.")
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
