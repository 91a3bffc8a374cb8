package console

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
)

// discount is the payload that the forms write, and that docs/recipes/coupon-campaign.md documents. The shop applies it.
type discount struct {
	Percent int64 `json:"percent,omitempty"`
	Amount  int64 `json:"amount_minor,omitempty"`
	Minimum int64 `json:"minimum_minor,omitempty"`
	Cap     int64 `json:"cap_minor,omitempty"`
}

// discountOf reports false for a payload of the shop's own design, which the fields of a discount would change.
func discountOf(payload string) (discount, bool) {
	if payload == "" {
		return discount{}, true
	}

	var members map[string]int64
	if json.Unmarshal([]byte(payload), &members) != nil {
		return discount{}, false
	}

	d := discount{members["percent"], members["amount_minor"], members["minimum_minor"], members["cap_minor"]}
	maps.DeleteFunc(members, func(name string, value int64) bool {
		return value > 0 && slices.Contains([]string{"percent", "amount_minor", "minimum_minor", "cap_minor"}, name)
	})
	return d, len(members) == 0 && d.check() == nil
}

func (d discount) check() error {
	switch {
	case d.Percent > 0 && d.Amount > 0:
		return formError("Enter either a percentage or an amount off, not both.")
	case d.Percent == 0 && d.Amount == 0:
		return formError("Enter a percentage or an amount off.")
	case d.Cap > 0 && d.Percent == 0:
		return formError("Only a percentage can have a cap.")
	}
	return nil
}

// discountText describes a payload, such as "20 % off, up to 30.00 BRL". It returns any other payload unchanged.
func discountText(payload, currency string) string {
	d, ok := discountOf(payload)
	if !ok || payload == "" {
		return payload
	}

	text := cmp.Or(percent(d.Percent), money.Text(d.Amount, currency)) + " off"
	if d.Cap > 0 {
		text += ", up to " + money.Text(d.Cap, currency)
	}
	if d.Minimum > 0 {
		text += ", on goods of at least " + money.Text(d.Minimum, currency)
	}
	return text
}

// discountFields returns the fields for payloadArg, with the values of a payload. A shop's own payload is edited as JSON.
func (v *visit) discountFields(payload, currency string) []field {
	d, ok := discountOf(payload)
	if !ok || v.r.Form.Has("payload") {
		payload = strings.NewReplacer("\r", "", "\n", "").Replace(payload) // as an input does
		return []field{{Name: "payload", Label: "Discount data", Hint: "JSON in the format of your own checkout", Value: payload, Optional: true, Max: 1024, Wide: true}}
	}

	amount := func(name, label, hint string, minor int64) field {
		f := field{Name: name, Label: label, Hint: hint, Optional: true, Max: 30}
		if minor > 0 {
			f.Value = inputAmount(minor, currency)
		}
		return f
	}
	return []field{
		{Name: "percent", Label: "Percent off", Hint: "Your checkout reads the discount from the code", Value: strings.TrimSuffix(percent(d.Percent), " %"), Kind: "number", Optional: true},
		amount("off", "Or a fixed amount off", "Such as 10.00", d.Amount),
		amount("minimum", "Minimum purchase", "The price of the goods. Empty: none", d.Minimum),
		amount("cap", "Cap", "The most that a percentage takes off. Empty: none", d.Cap),
	}
}

// payloadArg returns the payload that the form's discount fields describe, or "" if they are empty.
func (v *visit) payloadArg(currency string) (string, error) {
	if payload := v.arg("payload"); payload != "" {
		if !json.Valid([]byte(payload)) {
			return "", formError(`The discount data is not valid JSON. Write it like {"percent": 20}, with straight quotes.`)
		}
		return payload, nil
	}

	var d discount
	var errs [4]error
	d.Percent, errs[0] = v.countArg("percent", "The percentage", 100)
	d.Amount, errs[1] = v.optionalAmountArg("off", "The amount off", currency)
	d.Minimum, errs[2] = v.optionalAmountArg("minimum", "The minimum purchase", currency)
	d.Cap, errs[3] = v.optionalAmountArg("cap", "The cap", currency)
	if err := cmp.Or(errs[:]...); err != nil || d == (discount{}) {
		return "", err
	}
	if err := d.check(); err != nil {
		return "", err
	}

	payload, err := json.Marshal(d)
	return string(payload), err
}

// optionalAmountArg returns 0 only if the field is empty.
func (v *visit) optionalAmountArg(name, label, currency string) (int64, error) {
	if v.arg(name) == "" {
		return 0, nil
	}

	minor, err := parseAmount(label, v.arg(name), currency)
	if err == nil && minor <= 0 {
		err = formError(fmt.Sprintf("%s is %q (allowed: more than 0, or empty).", label, v.arg(name)))
	}
	return minor, err
}

func (v *visit) editedDiscount() bool {
	return slices.ContainsFunc(v.discountFields("", ""), func(f field) bool { return v.edited(f.Name) })
}

// discountVersion returns the hidden field that identifies the payload which a form has shown.
func discountVersion(payload string) field {
	return field{Name: "discount_version", Value: fmt.Sprintf("%.8x", sha256.Sum256([]byte(payload))), Hidden: true}
}

// changedPayload returns the payload that is to replace the current one.
//
// A discount is saved as a whole. If somebody has lowered the cap from 30 to 10 since the form was opened, a new minimum
// would bring the 30 back, so the form is refused.
func (v *visit) changedPayload(current, currency string) (string, error) {
	payload, err := v.payloadArg(currency)
	if err != nil || payload == current { // a form may be sent twice
		return payload, err
	}

	version := discountVersion(current)
	if stale := v.r.Form.Has(version.Name) && v.arg(version.Name) != version.Value; stale {
		now := cmp.Or(discountText(current, currency), "none")
		return "", formError("Somebody has changed the discount since you opened this form. It is now: " + now + ". Go back to the code, and choose Change again.")
	}
	return payload, nil
}
