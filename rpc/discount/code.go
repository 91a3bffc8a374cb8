package discount

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// OfCode returns the discount of a code, given its payload and the text of its campaign's discount. It returns nil if
// HoldCart cannot price the code.
func OfCode(payload, campaign string) *cofferv1.Discount {
	d := Parse(campaign)
	if payload == "" {
		return d
	}

	// A payload that is not understood never falls back. {"percent":5,"category":"socks"} must not give the campaign's 20 %.
	own, err := coupon.ParseDiscount(payload)
	switch {
	case err != nil, d == nil && !own.HasBenefit():
		return nil
	case d == nil:
		d = &cofferv1.Discount{}
	}

	amend(d, own)
	return d
}

// amend changes the terms of d that a payload names, and keeps all others.
//
// A campaign gives 15 % up to 30.00, and one of its codes has {"percent":20}. The code takes 30.00 off 1,000.00, not 200.00.
func amend(d *cofferv1.Discount, own coupon.Discount) {
	if own.HasBenefit() {
		d.Percent, d.AmountMinor, d.FreeShipping = own.Percent, own.Amount, own.FreeShipping
		d.PerUnit, d.PriceMinor, d.Tiers = false, 0, nil
		d.Buy, d.Get, d.GiftTags = 0, 0, nil
	}
	if !LowersGoods(d) { // free shipping picks no units
		d.MaxUnits = 0
	}
	if own.Minimum != 0 || own.NoMinimum {
		setMinimum(d, own.Minimum)
	}
	if own.Cap != 0 || own.NoCap {
		d.CapMinor = own.Cap
	}
}

// setMinimum replaces the minimum of d, and drops the steps that no cart can stop at any more.
//
// A campaign gives 10 % from 50.00, 20 % from 100.00 and 30 % from 200.00. With a minimum of 150.00, it begins at 20 %.
func setMinimum(d *cofferv1.Discount, minimum int64) {
	d.MinimumMinor = minimum
	for _, t := range d.GetTiers() {
		t.MinimumMinor = max(t.GetMinimumMinor(), minimum)
	}

	all := Tiers(d)
	var steps []*cofferv1.DiscountTier
	for i, t := range all {
		hasSameMinimums := func(later *cofferv1.DiscountTier) bool {
			return later.GetMinimumMinor() == t.GetMinimumMinor() && later.GetMinimumUnits() == t.GetMinimumUnits()
		}
		if !slices.ContainsFunc(all[i+1:], hasSameMinimums) {
			steps = append(steps, t)
		}
	}
	d.Percent, d.AmountMinor, d.Tiers = steps[0].GetPercent(), steps[0].GetAmountMinor(), steps[1:]
}

// Payload returns the payload that gives a code the same price, or "" if there is none. d may be nil.
func Payload(d *cofferv1.Discount) string {
	if len(d.GetFunders()) > 0 { // they share the cost, and change no price
		d = proto.CloneOf(d)
		d.Funders = nil
	}

	payload := Text(d)
	if !coupon.IsDiscount(payload) {
		return ""
	}
	return payload
}

// ShownPayload returns what checks, reads and exports show as the payload of a code, and whether that is its campaign's
// discount. The arguments are those of OfCode.
func ShownPayload(payload, campaign string) (shown string, inherited bool) {
	if payload != "" || campaign == "" {
		return payload, false
	}

	shown = Payload(Parse(campaign))
	return shown, shown != ""
}
