package importer

import (
	"errors"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file reads a code's own discount from columns.

var (
	benefitFields  = []string{"percent", "amount_off", "free_shipping"}
	discountFields = append([]string{"minimum", "cap"}, benefitFields...)
)

func (f *File) hasDiscountColumns() bool { return slices.ContainsFunc(discountFields, f.has) }

// checkDiscountColumns rejects a file that would give its codes two payloads.
func (f *File) checkDiscountColumns() error {
	hasOtherData := f.opt.Terms.GetPayload() != "" && !coupon.IsDiscount(f.opt.Terms.GetPayload())

	if f.hasDiscountColumns() && (f.has("payload") || len(f.payload) > 0 || hasOtherData) {
		return errors.New("it has columns of a discount, and another payload beside them; leave out one of the two with --ignore-column")
	}
	return nil
}

// discountKeys returns the members of a payload that the columns and the options state. An update keeps the others.
func (f *File) discountKeys() (keys []string) {
	given, _ := coupon.ParseDiscount(f.opt.Terms.GetPayload())

	if given.HasBenefit() || slices.ContainsFunc(benefitFields, f.has) {
		keys = append(keys, "percent", "amount_minor", "free_shipping")
	}
	if given.Minimum != 0 || given.NoMinimum || f.has("minimum") {
		keys = append(keys, "minimum_minor")
	}
	if given.Cap != 0 || given.NoCap || f.has("cap") {
		keys = append(keys, "cap_minor")
	}
	return keys
}

// readDiscount makes the row's cells the payload of a code. For an empty cell, the options or the campaign decide.
func (r *row) readDiscount(c *cofferv1.CodeRecord) {
	d, _ := coupon.ParseDiscount(c.GetTerms().GetPayload())

	if slices.ContainsFunc(benefitFields, r.hasNumber) {
		d.Percent = r.percentOff()
		d.Amount = r.discountAmount("amount_off", c.GetBudget())
		d.FreeShipping = r.flag("free_shipping")

		// A row with 0 % must not get its campaign's 20 %.
		if !d.HasBenefit() && len(r.problems) == 0 {
			r.failf("the discount takes nothing off; correct it, empty its cells for the campaign's discount, or remove the row")
		}
	}
	if r.hasNumber("minimum") {
		d.SetMinimum(r.discountAmount("minimum", c.GetBudget()))
	}
	if r.hasNumber("cap") {
		d.SetCap(r.discountAmount("cap", c.GetBudget()))
	}

	if d == (coupon.Discount{}) || len(r.problems) > 0 {
		return
	}
	if err := d.Check(); err != nil {
		r.failf("%w", err)
		return
	}
	c.Terms.Payload = d.Payload()
}

func (r *row) percentOff() float64 {
	if !r.hasNumber("percent") {
		return 0
	}

	cell := ruleCell{r.heading("percent"), r.cell("percent").Unrounded()}
	in := &rules{row: r}
	percent := in.percent(cell, positive)

	// A spreadsheet stores 15 % as 0.15, which would take 0.15 off 100.00.
	if mayBeFraction := percent > 0 && percent < 1 && !strings.ContainsAny(cell.text, "%％"); mayBeFraction {
		in.reject(cell, "may be a fraction, so it needs a percent sign, as in 15% or 0.15%")
	}
	return percent
}

// discountAmount returns an amount in the minor units of a campaign, or 0 for an empty cell.
func (r *row) discountAmount(field, budget string) int64 {
	if !r.hasNumber(field) {
		return 0
	}

	campaign, err := r.campaign(budget)
	if err != nil {
		r.failf("the currency of budget %.60q is needed for the discount: %w", budget, err)
		return 0
	}
	return r.amount(field, campaign.GetCurrency())
}
