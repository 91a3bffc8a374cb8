package discount

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// MaxTiers is the number of steps that a discount may have beside its own terms.
const MaxTiers = 8

// Check rejects terms that a campaign cannot have.
func Check(d *cofferv1.Discount) *ledger.Rejection {
	return cmp.Or(checkTerms(d), checkSelection(d))
}

// checkSelection rejects a tag that two lists of goods have.
func checkSelection(d *cofferv1.Discount) *ledger.Rejection {
	if tag := commonTag(d.GetOnly(), d.GetExcept()); tag != "" {
		return ledger.Invalid("discount.only", ledger.Excerpt(tag), "a tag that is not in except", "would select nothing")
	}
	if tag := commonTag(d.GetGiftTags(), d.GetExcept()); tag != "" {
		return ledger.Invalid("discount.gift_tags", ledger.Excerpt(tag), "a tag that is not in except", "would select nothing")
	}
	if tag := commonTag(d.GetGiftTags(), d.GetOnly()); tag != "" {
		return ledger.Invalid("discount.gift_tags", ledger.Excerpt(tag), "another tag, or a bundle without gift_tags", "cannot both earn a gift and be one")
	}
	return nil
}

// commonTag returns the first of some tags that is among the others too, or "".
func commonTag(tags, others []string) string {
	for _, tag := range tags {
		if hasTag(others, tag) {
			return tag
		}
	}
	return ""
}

// checkTerms rejects terms that cannot be priced.
func checkTerms(d *cofferv1.Discount) *ledger.Rejection {
	return cmp.Or(
		checkPrice(d), checkBundle(d), checkBenefit(d), checkUnits(d), checkCombining(d), checkTiers(d), checkFunders(d),
		checkTags("discount.only", d.GetOnly()), checkTags("discount.except", d.GetExcept()),
		checkTags("discount.requires", d.GetRequires()), checkTags("discount.gift_tags", d.GetGiftTags()),
	)
}

func checkBenefit(d *cofferv1.Discount) *ledger.Rejection {
	hasAmount := d.GetAmountMinor() != 0

	switch {
	case !HasBenefit(d):
		return ledger.Invalid("discount", "without a benefit", "a percentage, an amount, a price, a bundle or free shipping", "takes nothing off")
	case !isValidPercent(d.GetPercent()):
		return ledger.Invalid("discount.percent", fmt.Sprint(d.GetPercent()), "0 to 100, with up to four decimals", "is out of range")
	case min(d.GetAmountMinor(), d.GetMinimumMinor(), d.GetCapMinor(), d.GetPriceMinor()) < 0:
		return ledger.Invalid("discount", "negative", "amounts of 0 or more", "has a negative amount")
	case hasAmount && (d.GetPercent() != 0 || IsBundle(d)):
		return ledger.Invalid("discount.amount_minor", fmt.Sprint(d.GetAmountMinor()), "0", "cannot be combined with a percentage or a bundle")
	case hasAmount && d.GetCapMinor() != 0 && !d.GetPerUnit():
		return ledger.Invalid("discount.cap_minor", fmt.Sprint(d.GetCapMinor()), "0", "cannot be combined with a fixed amount")
	case d.GetPerUnit() && !hasAmount:
		return ledger.Invalid("discount.per_unit", "true", "false", "requires an amount")
	}
	return nil
}

func isValidPercent(percent float64) bool {
	rate, inRange := coupon.PartsPerMillion(percent)
	return inRange && (rate > 0 || percent == 0)
}

func checkBundle(d *cofferv1.Discount) *ledger.Rejection {
	switch {
	case IsGift(d) && d.GetGet() == 0:
		return ledger.Invalid("discount.get", "0", "1 or more with gift_tags", "gives no gift")
	case IsBundle(d) && !IsGift(d) && !HasPrice(d) && min(d.GetBuy(), d.GetGet()) == 0:
		return ledger.Invalid("discount", fmt.Sprintf("buy %d, get %d", d.GetBuy(), d.GetGet()), "1 or more of each", "is not a bundle")
	}
	return nil
}

func checkPrice(d *cofferv1.Discount) *ledger.Rejection {
	givesUnits := d.GetGet() != 0 || IsGift(d)
	hasOtherBenefit := hasPercentOrAmount(d) || givesUnits || len(d.GetTiers()) > 0
	if HasPrice(d) && hasOtherBenefit {
		return ledger.Invalid("discount.price_minor", fmt.Sprint(d.GetPriceMinor()), "0", "cannot be combined with a percentage, an amount, free units or tiers")
	}
	return nil
}

func checkUnits(d *cofferv1.Discount) *ledger.Rejection {
	most, bundle := d.GetMaxUnits(), int64(d.GetBuy())+int64(d.GetGet())

	switch {
	case min(d.GetMinimumUnits(), most) < 0:
		return ledger.Invalid("discount", "negative", "0 or more units", "has a negative number of units")
	case most > 0 && !LowersGoods(d):
		return ledger.Invalid("discount.max_units", fmt.Sprint(most), "0", "requires a discount on goods")
	case most > 0 && most < bundle && !IsGift(d): // three for two on at most two units would never apply
		return ledger.Invalid("discount.max_units", fmt.Sprint(most), fmt.Sprint("0, or at least ", bundle), "is less than the units of one bundle")
	}
	return nil
}

func checkCombining(d *cofferv1.Discount) *ledger.Rejection {
	switch {
	case d.GetExclusive() && d.GetCombines():
		return ledger.Invalid("discount.exclusive", "true", "false", "cannot be set for a discount that combines")
	case d.GetAfterDiscounts() && IsBundle(d):
		return ledger.Invalid("discount.after_discounts", "true", "false", "cannot be set for a bundle, a fixed price or a gift, which apply first")
	}
	return nil
}

// checkFunders rejects funders that the quote of a hold could not have.
func checkFunders(d *cofferv1.Discount) *ledger.Rejection {
	if n := len(d.GetFunders()); n > ledger.MaxFunders {
		return ledger.Invalid("discount.funders", fmt.Sprint(n), fmt.Sprint(ledger.MaxFunders), "exceeds the maximum count")
	}

	seen := map[string]bool{}
	for _, f := range d.GetFunders() {
		if r := ledger.CheckID("discount.funders.funder_id", f.GetFunderId()); r != nil {
			return r
		}
		if seen[f.GetFunderId()] {
			return ledger.Invalid("discount.funders.funder_id", ledger.Excerpt(f.GetFunderId()), "each id once", "is repeated")
		}
		if f.GetWeight() < 1 || f.GetWeight() > ledger.MaxWeight {
			return ledger.Invalid("discount.funders.weight", fmt.Sprint(f.GetWeight()), fmt.Sprint("1 to ", ledger.MaxWeight), "is out of range")
		}
		seen[f.GetFunderId()] = true
	}
	return nil
}

// checkTiers rejects steps that do not rise, so that a larger cart never gets less from one campaign.
func checkTiers(d *cofferv1.Discount) *ledger.Rejection {
	switch n := len(d.GetTiers()); {
	case n == 0:
		return nil
	case n > MaxTiers:
		return ledger.Invalid("discount.tiers", fmt.Sprint(n), fmt.Sprint(MaxTiers), "exceeds the maximum count")
	case IsBundle(d) || !LowersGoods(d):
		return ledger.Invalid("discount.tiers", "set", "none", "requires a discount that is a percentage or an amount")
	}

	tiers := Tiers(d)
	for i, tier := range tiers[1:] {
		if problem := tierProblem(tiers[i], tier); problem != "" {
			return ledger.Invalid("discount.tiers", fmt.Sprint("step ", i+2), "steps of one kind, whose minimums and benefits rise", problem)
		}
	}
	return nil
}

func tierProblem(below, tier *cofferv1.DiscountTier) string {
	isPercentage := below.GetPercent() > 0
	rises := tier.GetMinimumMinor() > below.GetMinimumMinor() || tier.GetMinimumUnits() > below.GetMinimumUnits()
	falls := tier.GetMinimumMinor() < below.GetMinimumMinor() || tier.GetMinimumUnits() < below.GetMinimumUnits()

	switch {
	case isPercentage && tier.GetAmountMinor() != 0:
		return "has an amount, and the first step a percentage"
	case !isPercentage && tier.GetPercent() != 0:
		return "has a percentage, and the first step an amount"
	case !isValidPercent(tier.GetPercent()):
		return "has a percentage that is not from 0 to 100, with up to four decimals"
	case !rises:
		return "has no higher minimum than the step before it"
	case falls:
		return "has a lower minimum than the step before it"
	case tier.GetPercent() <= below.GetPercent() && tier.GetAmountMinor() <= below.GetAmountMinor():
		return "gives no more than the step before it"
	}
	return ""
}

// checkTags rejects the tags of a campaign that would look like others, or like none.
func checkTags(field string, tags []string) *ledger.Rejection {
	for _, tag := range tags {
		if tag == "" || tag != strings.TrimSpace(tag) || strings.ContainsFunc(tag, unicode.IsControl) {
			return ledger.Invalid(field, fmt.Sprintf("%.70q", tag), "a word such as sale", "is empty, or has surrounding spaces or control characters")
		}
	}
	return CheckTagSizes(field, tags)
}
