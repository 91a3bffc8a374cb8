package discount

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Describe returns an offer in words, such as "10% off goods not tagged sale, from 80.00 USD". It does not say whether
// the offer is automatic or combines, and returns "" for nil.
func Describe(d *cofferv1.Discount, currency string) string {
	if d == nil {
		return ""
	}

	clauses := []string{describeBenefit(d, currency)}

	var minimum []string
	if d.GetMinimumMinor() > 0 {
		minimum = []string{"from " + money.Text(d.GetMinimumMinor(), currency)}
	}

	// The steps stand together, because the cap and the shipping belong to all of them.
	if len(d.GetTiers()) > 0 {
		clauses[0] = strings.Join(append(clauses, minimum...), " ")
		minimum = nil
	}
	for _, tier := range d.GetTiers() {
		clauses = append(clauses, "or "+DescribeTier(d, tier, currency)+" from "+money.Text(tier.GetMinimumMinor(), currency))
	}

	if d.GetCapMinor() > 0 {
		clauses = append(clauses, "up to "+money.Text(d.GetCapMinor(), currency))
	}
	if d.GetFreeShipping() && LowersGoods(d) {
		clauses = append(clauses, "and free shipping")
	}
	clauses = append(clauses, minimum...)
	if len(d.GetRequires()) > 0 {
		clauses = append(clauses, "for carts tagged "+strings.Join(d.GetRequires(), " and "))
	}
	return strings.Join(clauses, ", ")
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
	case IsBundle(d):
		return benefit + describeGoods(d, " among")
	case d.GetPerUnit():
		return benefit + describeGoods(d, " of")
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
