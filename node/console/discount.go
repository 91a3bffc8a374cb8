package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// shippingLabels has the choices of the field for free shipping.
var shippingLabels = map[bool]string{false: "no", true: "yes"}

// discountText describes what a payload gives in a campaign, such as "20% off, up to 30.00 BRL". It returns a payload that
// is no discount unchanged.
func discountText(payload string, b *cofferv1.Budget) string {
	if payload == "" {
		return ""
	}

	own := discount.OfCode(payload, discount.Text(b.GetDiscount()))
	return cmp.Or(discount.Describe(own, b.GetCurrency()), payload)
}

// codeDiscountText describes what a code of a campaign gives, if it has the given payload of its own.
func codeDiscountText(payload string, b *cofferv1.Budget) string {
	if payload == "" && b.GetDiscount() != nil {
		return "the campaign's: " + discount.Describe(b.GetDiscount(), b.GetCurrency())
	}
	return cmp.Or(discountText(payload, b), "none")
}

// payloadField edits a shop's own payload as JSON.
func payloadField(payload string) field {
	payload = strings.NewReplacer("\r", "", "\n", "").Replace(payload) // as an input does
	return field{Name: "payload", Label: "Discount data", Hint: `JSON for your own checkout. Coffer computes only discounts such as {"percent": 20}`, Value: payload, Optional: true, Max: 1024, Wide: true}
}

// discountFields returns the fields for payloadArg, with the values of a code's own payload. They are folded away if
// the code's campaign, which may be nil, has a discount.
func (v *visit) discountFields(payload string, b *cofferv1.Budget) []field {
	d, err := coupon.ParseDiscount(payload)
	fields := []field{
		{Name: "percent", Label: "Percent off", Hint: "Such as 10 or 12.5", Value: numberInput(d.Percent), Optional: true, Max: 30},
		amountInput("off", "Or a fixed amount off", "Such as 10.00", d.Amount, b.GetCurrency()),
		{Name: "shipping", Label: "Free shipping", Options: []string{"no", "yes"}, Value: shippingLabels[d.FreeShipping], Optional: true},
		amountInput("minimum", "Minimum purchase", "The price of the goods. Empty: the campaign's. 0: none", d.Minimum, b.GetCurrency()).orZero(d.NoMinimum),
		amountInput("cap", "Cap", "The most that the code takes off. Empty: the campaign's. 0: none", d.Cap, b.GetCurrency()).orZero(d.NoCap),
	}
	if err != nil && payload != "" || v.r.Form.Has("payload") {
		fields = []field{payloadField(payload)}
	}

	if b.GetDiscount() != nil {
		return folded("Differences from the campaign's discount", fields...)
	}
	return fields
}

// orZero shows 0 in a field for an amount, if that is stated.
func (f field) orZero(isZero bool) field {
	if isZero {
		f.Value = "0"
	}
	return f
}

// payloadArg returns the payload that the form's discount fields describe, or "" if they are empty.
func (v *visit) payloadArg(currency string) (string, error) {
	if payload := v.arg("payload"); payload != "" {
		if !json.Valid([]byte(payload)) {
			return "", formError(`The discount data is not valid JSON. Write it like {"percent": 20}, with straight quotes.`)
		}
		return payload, nil
	}

	percent, percentErr := parsePercentOff(v.arg("percent"))
	off, offErr := v.optionalAmountArg("off", "The amount off", currency)
	minimum, hasMinimum, minimumErr := v.enteredAmount("minimum", "The minimum purchase", currency)
	limit, hasCap, capErr := v.enteredAmount("cap", "The cap", currency)
	if err := cmp.Or(percentErr, offErr, minimumErr, capErr); err != nil {
		return "", err
	}

	d := coupon.Discount{Percent: percent, Amount: off, FreeShipping: v.arg("shipping") == shippingLabels[true]}
	if hasMinimum {
		d.SetMinimum(minimum)
	}
	if hasCap {
		d.SetCap(limit)
	}
	return launch.Payload(d)
}

// withoutPercentSign turns "25%" and "25 %" into "25".
func withoutPercentSign(text string) string { return strings.TrimSpace(strings.TrimSuffix(text, "%")) }

// parsePercentOff returns 0 only if the text is empty.
func parsePercentOff(text string) (float64, error) {
	n, err := strconv.ParseFloat(withoutPercentSign(text), 64)
	if text != "" && (err != nil || n == 0) {
		return 0, formError(fmt.Sprintf("The percentage is %.40q (allowed: a number above 0, such as 12.5).", text))
	}
	return n, nil
}

// enteredAmount returns the amount of a field, and false if the field is empty.
func (v *visit) enteredAmount(name, label, currency string) (minor int64, isEntered bool, err error) {
	if v.arg(name) == "" {
		return 0, false, nil
	}

	minor, err = parseAmount(label, v.arg(name), currency)
	return minor, true, err
}

// optionalAmountArg returns 0 only if the field is empty.
func (v *visit) optionalAmountArg(name, label, currency string) (int64, error) {
	minor, isEntered, err := v.enteredAmount(name, label, currency)
	if err == nil && isEntered && minor <= 0 {
		err = formError(fmt.Sprintf("%s is %q (allowed: more than 0, or empty).", label, v.arg(name)))
	}
	return minor, err
}

func (v *visit) editedDiscount(payload string, b *cofferv1.Budget) bool {
	return slices.ContainsFunc(v.discountFields(payload, b), func(f field) bool { return v.edited(f.Name, f.Value) })
}
