package discount

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Describe returns an offer in words, such as "10% off goods not tagged sale, from 80.00 USD (automatic)". It returns ""
// for nil.
func Describe(d *cofferv1.Discount, currency string) string {
	if d.GetAutomatic() {
		return describe(d, currency, "automatic")
	}
	return describe(d, currency)
}

// DescribeTerms is like Describe, for a sentence that goes on to say whether the offer needs a code.
func DescribeTerms(d *cofferv1.Discount, currency string) string { return describe(d, currency) }

// None is the sentence for a campaign or a code without a discount.
const None = "no discount"

// Schedule returns the clauses that end an offer's sentence, such as "; starts 2026-11-27 05:00:00 UTC". A zero time has none.
func Schedule(starts, ends time.Time) (clauses string) {
	const layout = time.DateTime + " UTC"
	if !starts.IsZero() {
		clauses += "; starts " + starts.UTC().Format(layout)
	}
	if !ends.IsZero() {
		clauses += "; ends " + ends.UTC().Format(layout)
	}
	return clauses
}

func describe(d *cofferv1.Discount, currency string, traits ...string) string {
	if d == nil {
		return ""
	}

	if d.GetCombines() {
		traits = append(traits, "combines with other discounts")
	}
	if d.GetExclusive() {
		traits = append(traits, "never on top of another discount")
	}
	if len(d.GetFunders()) > 0 {
		traits = append(traits, describeFunders(d.GetFunders()))
	}

	text := strings.Join(clausesOf(d, currency), ", ")
	if len(traits) > 0 {
		text += " (" + strings.Join(traits, ", ") + ")"
	}
	return text
}

func clausesOf(d *cofferv1.Discount, currency string) []string {
	clauses := []string{describeBenefit(d, currency)}
	minimum := describeMinimum(d, Tiers(d)[0], currency)

	// The steps stand together, because the cap and the shipping belong to all of them.
	if len(d.GetTiers()) > 0 && minimum != "" {
		clauses[0] += " " + minimum
		minimum = ""
	}
	for _, tier := range d.GetTiers() {
		clauses = append(clauses, "or "+DescribeTier(d, tier, currency)+" "+describeMinimum(d, tier, currency))
	}

	if d.GetMaxUnits() > 0 {
		clauses = append(clauses, "on at most "+Units(d.GetMaxUnits()))
	}
	if d.GetCapMinor() > 0 {
		clauses = append(clauses, "up to "+money.Text(d.GetCapMinor(), currency))
	}
	if d.GetFreeShipping() && LowersGoods(d) {
		clauses = append(clauses, "and free shipping")
	}
	if minimum != "" {
		clauses = append(clauses, minimum)
	}
	if len(d.GetRequires()) > 0 {
		clauses = append(clauses, "for carts tagged "+strings.Join(d.GetRequires(), " and "))
	}
	return clauses
}

// describeMinimum returns what a step requires, such as "from 50.00 USD and 6 units", or "".
func describeMinimum(d *cofferv1.Discount, tier *cofferv1.DiscountTier, currency string) string {
	var minimums []string
	if tier.GetMinimumMinor() > 0 {
		minimums = append(minimums, money.Text(tier.GetMinimumMinor(), currency))
	}
	if tier.GetMinimumUnits() > 0 {
		minimums = append(minimums, Units(tier.GetMinimumUnits()))
	}

	var words []string
	if len(minimums) > 0 {
		words = append(words, "from "+strings.Join(minimums, " and "))
	}
	if d.GetAfterDiscounts() {
		words = append(words, "after other discounts")
	}
	return strings.Join(words, " ")
}

// describeFunders returns a text such as "funded 70:30 by brand and shop".
func describeFunders(funders []*cofferv1.QuoteFunder) string {
	if len(funders) == 1 {
		return "funded by " + funders[0].GetFunderId()
	}

	var names, weights []string
	for _, f := range funders {
		names, weights = append(names, f.GetFunderId()), append(weights, strconv.FormatInt(f.GetWeight(), 10))
	}
	return "funded " + strings.Join(weights, ":") + " by " + strings.Join(names, " and ")
}

// Units returns a number of units in words, such as "1 unit".
func Units(n int64) string {
	if n == 1 {
		return "1 unit"
	}
	return strconv.FormatInt(n, 10) + " units"
}

// DescribeTier returns what one step of a discount gives, such as "30.00 USD off". It names no tag.
func DescribeTier(d *cofferv1.Discount, tier *cofferv1.DiscountTier, currency string) string {
	percent := strconv.FormatFloat(tier.GetPercent(), 'f', -1, 64) + "% off"
	bundle := fmt.Sprintf("buy %d, get %d ", d.GetBuy(), d.GetGet())

	switch {
	case IsGift(d) && tier.GetPercent() > 0:
		return count(d.GetGet(), "gift") + " at " + percent
	case IsGift(d):
		return count(d.GetGet(), "free gift")
	case HasUnitPrice(d):
		return "a price of " + money.Text(d.GetPriceMinor(), currency) + " for each unit"
	case HasPrice(d):
		return fmt.Sprintf("%d for %s", d.GetBuy(), money.Text(d.GetPriceMinor(), currency))
	case IsBundle(d) && tier.GetPercent() > 0:
		return bundle + "at " + percent
	case IsBundle(d):
		return bundle + "free"
	case tier.GetPercent() > 0:
		return percent
	case d.GetPerUnit():
		return money.Text(tier.GetAmountMinor(), currency) + " off each unit"
	case tier.GetAmountMinor() > 0:
		return money.Text(tier.GetAmountMinor(), currency) + " off"
	default:
		return "free shipping"
	}
}

func describeBenefit(d *cofferv1.Discount, currency string) string {
	benefit := DescribeTier(d, Tiers(d)[0], currency)

	switch {
	case IsGift(d):
		return benefit + " tagged " + strings.Join(d.GetGiftTags(), " or ") + describePurchase(d) + describeGoods(d, " of")
	case d.GetPerUnit(), HasUnitPrice(d):
		return benefit + describeGoods(d, " of")
	case IsBundle(d):
		return benefit + describeGoods(d, " among")
	case LowersGoods(d):
		return benefit + describeGoods(d, "")
	default:
		return benefit + describeGoods(d, " with")
	}
}

// describePurchase says what earns a gift.
func describePurchase(d *cofferv1.Discount) string {
	switch d.GetBuy() {
	case 0:
		return " with a purchase"
	case 1:
		return " with each unit"
	default:
		return fmt.Sprintf(" with every %d units", d.GetBuy())
	}
}

func count(n uint32, noun string) string {
	if n == 1 {
		return "a " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// describeGoods names the selected goods after a preposition, or returns "" if all goods are selected.
func describeGoods(d *cofferv1.Discount, preposition string) string {
	var conditions []string
	if len(d.GetOnly()) > 0 {
		conditions = append(conditions, "tagged "+strings.Join(d.GetOnly(), " or "))
	}
	if len(d.GetExcept()) > 0 {
		conditions = append(conditions, "not tagged "+strings.Join(d.GetExcept(), " or "))
	}

	if len(conditions) == 0 {
		return ""
	}
	return preposition + " goods " + strings.Join(conditions, " and ")
}
