package console

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// unitFields returns the fields that say how a discount counts and limits its goods.
func unitFields(kind string, d *cofferv1.Discount) (fields []field) {
	if kind != offerTiers { // each step has its own
		fields = append(fields, unitsInput("min_units", "Minimum of units", "Such as 6 for six bottles or more", d.GetMinimumUnits()))
	}
	if kind != offerShipping {
		fields = append(fields, unitsInput("max_units", "Maximum of units", "1 for one unit in each cart. The cheapest are taken", d.GetMaxUnits()))
	}
	if appliesFirst := kind == offerBundle || kind == offerPrice || kind == offerGift; !appliesFirst {
		fields = append(fields, checkbox("after", "Minimum after discounts", "Counts only what the other discounts have left", d.GetAfterDiscounts()))
	}
	return folded("Units and counting", fields...)
}

func unitsInput(name, label, hint string, units int64) field {
	return field{Name: name, Label: label, Hint: hint, Value: numberInput(units), Kind: "number", Optional: true}
}

// readUnits gives d the terms in the fields of unitFields.
func (v *visit) readUnits(d *cofferv1.Discount) error {
	least, leastErr := v.countArg("min_units", "The minimum of units", ledger.MaxQuantity)
	most, mostErr := v.countArg("max_units", "The maximum of units", ledger.MaxQuantity)

	d.MinimumUnits, d.MaxUnits, d.AfterDiscounts = least, most, v.checked("after")
	return cmp.Or(leastErr, mostErr)
}
