package console

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// The values of the field "steps", which says what each step of a discount with tiers takes off.
const (
	stepsOfAmounts  = "an amount"
	stepsOfPercents = "a percentage"
	stepsPerUnit    = "an amount for each unit"
)

const (
	// maxSteps counts a discount's own terms too.
	maxSteps = discount.MaxTiers + 1
	// shownSteps are not folded away.
	shownSteps = 3
)

// tierFields returns the fields of each step. A percentage or an amount without tiers becomes the first step.
func tierFields(d *cofferv1.Discount, currency string) []field {
	if discount.IsBundle(d) {
		d = nil
	}

	kind := field{Name: "steps", Label: "Each step takes off", Options: []string{stepsOfAmounts, stepsOfPercents, stepsPerUnit}, Value: stepsOfAmounts, Optional: true, Wide: true}
	switch {
	case d.GetPercent() > 0:
		kind.Value = stepsOfPercents
	case d.GetPerUnit():
		kind.Value = stepsPerUnit
	}

	tiers := make([]*cofferv1.DiscountTier, maxSteps)
	copy(tiers, discount.Tiers(d))

	fields, units := []field{kind}, []field(nil)
	for i, tier := range tiers {
		step := i + 1
		from := amountInput(fmt.Sprint("from", step), fmt.Sprintf("Step %d: from", step), "", tier.GetMinimumMinor(), currency)
		off := amountInput(fmt.Sprint("off", step), fmt.Sprintf("Step %d: off", step), "", tier.GetAmountMinor(), currency)
		off.Value = cmp.Or(off.Value, numberInput(tier.GetPercent()))

		switch {
		case step == 1:
			from.Hint, off.Hint, off.Optional = "What the goods must cost, such as 100.00", "Such as 10", false
		case step > shownSteps:
			from.Fold, off.Fold = "More steps", "More steps"
		}
		fields = append(fields, from, off)
		units = append(units, unitsInput(fmt.Sprint("units", step), fmt.Sprintf("Step %d: from … units", step), "", tier.GetMinimumUnits()))
	}
	return append(fields, folded("Steps by units", units...)...)
}

// readTiers gives d the steps in the fields of tierFields.
func (v *visit) readTiers(d *cofferv1.Discount, currency string) error {
	var tiers []*cofferv1.DiscountTier
	for step := 1; step <= maxSteps; step++ {
		tier, err := v.tierArg(step, currency)
		switch {
		case err != nil:
			return err
		case tier == nil:
		case len(tiers) < step-1:
			return formError(fmt.Sprintf("Fill in step %d before step %d.", len(tiers)+1, step))
		default:
			tiers = append(tiers, tier)
		}
	}
	if len(tiers) < 2 {
		return formError("Fill in at least two steps, or choose another kind of discount.")
	}

	first := tiers[0]
	d.MinimumMinor, d.Percent, d.AmountMinor = first.GetMinimumMinor(), first.GetPercent(), first.GetAmountMinor()
	d.MinimumUnits, d.Tiers, d.PerUnit = first.GetMinimumUnits(), tiers[1:], v.arg("steps") == stepsPerUnit
	return nil
}

// tierArg returns nil for a step whose fields are empty.
func (v *visit) tierArg(step int, currency string) (*cofferv1.DiscountTier, error) {
	from, units, off := fmt.Sprint("from", step), fmt.Sprint("units", step), fmt.Sprint("off", step)

	switch hasMinimum := v.arg(from) != "" || v.arg(units) != ""; {
	case !hasMinimum && v.arg(off) == "":
		return nil, nil
	case v.arg(off) == "" || !hasMinimum && step > 1:
		return nil, formError(fmt.Sprintf("Fill in both fields of step %d, or neither.", step))
	}

	tier := &cofferv1.DiscountTier{}
	var fromErr, unitsErr, offErr error
	tier.MinimumUnits, unitsErr = v.countArg(units, fmt.Sprint("The minimum of units of step ", step), ledger.MaxQuantity)
	tier.MinimumMinor, fromErr = v.optionalAmountArg(from, fmt.Sprint("The minimum of step ", step), currency)
	if v.arg("steps") == stepsOfPercents {
		tier.Percent, offErr = parsePercentOff(v.arg(off))
	} else {
		tier.AmountMinor, offErr = v.optionalAmountArg(off, fmt.Sprint("The amount of step ", step), currency)
	}
	return tier, cmp.Or(fromErr, unitsErr, offErr)
}
