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
	if d.GetCapMinor() > 0 {
		clauses = append(clauses, "up to "+money.Text(d.GetCapMinor(), currency))
	}
	if d.GetFreeShipping() && LowersGoods(d) {
		clauses = append(clauses, "and free shipping")
	}
	if d.GetMinimumMinor() > 0 {
		clauses = append(clauses, "from "+money.Text(d.GetMinimumMinor(), currency))
	}
	if len(d.GetRequires()) > 0 {
		clauses = append(clauses, "for carts tagged "+strings.Join(d.GetRequires(), " and "))
	}
	return strings.Join(clauses, ", ")
}

func describeBenefit(d *cofferv1.Discount, currency string) string {
	percent := strconv.FormatFloat(d.GetPercent(), 'f', -1, 64) + "% off"
	bundle := fmt.Sprintf("buy %d, get %d ", d.GetBuy(), d.GetGet())

	switch {
	case IsBundle(d) && d.GetPercent() > 0:
		return bundle + "at " + percent + describeGoods(d, " among")
	case IsBundle(d):
		return bundle + "free" + describeGoods(d, " among")
	case d.GetPercent() > 0:
		return percent + describeGoods(d, "")
	case d.GetAmountMinor() > 0:
		return money.Text(d.GetAmountMinor(), currency) + " off" + describeGoods(d, "")
	default:
		return "free shipping" + describeGoods(d, " with")
	}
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
