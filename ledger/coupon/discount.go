package coupon

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Discount is the payload of a code that HoldCart can price. It amends the discount of the code's campaign.
type Discount struct {
	// Percent, Amount and FreeShipping are the benefit. If one is set, they replace the campaign's whole benefit. Percent
	// has up to four decimals.
	Percent      float64 `json:"percent,omitempty"`
	Amount       int64   `json:"amount_minor,omitempty"`
	FreeShipping bool    `json:"free_shipping,omitempty"`

	// Minimum is the least that the goods must cost, and Cap the most that is taken off. With 0, the campaign's applies.
	Minimum int64 `json:"minimum_minor,omitempty"`
	Cap     int64 `json:"cap_minor,omitempty"`

	// NoMinimum and NoCap remove those of the campaign. A payload says so with "minimum_minor":0 and "cap_minor":null.
	NoMinimum bool `json:"-"`
	NoCap     bool `json:"-"`
}

// DiscountKeys lists the members that the payload of a Discount may have.
var DiscountKeys = []string{"percent", "amount_minor", "free_shipping", "minimum_minor", "cap_minor"}

// ErrNoBenefit is the error of a discount that takes nothing off.
var ErrNoBenefit = errors.New("a discount needs a percentage, an amount or free shipping")

// ParseDiscount reads a payload. It rejects any other key, since {"percent":50,"category":"socks"} must not halve shoes.
func ParseDiscount(payload string) (d Discount, _ error) {
	var members map[string]json.RawMessage
	if json.Unmarshal([]byte(payload), &members) != nil {
		return d, errors.New("the payload is not a JSON object")
	}

	for _, key := range slices.Sorted(maps.Keys(members)) {
		if !slices.Contains(DiscountKeys, key) {
			return d, fmt.Errorf("the payload has the unknown key %s", ledger.Excerpt(key))
		}
	}

	if err := json.Unmarshal([]byte(payload), &d); err != nil {
		return Discount{}, errors.New("a value of the payload has the wrong type")
	}
	d.NoMinimum = members["minimum_minor"] != nil && d.Minimum == 0
	d.NoCap = string(members["cap_minor"]) == "null"

	namesBenefit := members["percent"] != nil || members["amount_minor"] != nil || members["free_shipping"] != nil
	isCapZero := members["cap_minor"] != nil && d.Cap == 0 && !d.NoCap

	switch {
	case namesBenefit && !d.HasBenefit(): // {"percent":0} must not give the campaign's 20 %
		return Discount{}, ErrNoBenefit
	case isCapZero: // it could mean no cap, or no discount
		return Discount{}, errors.New("the cap is 0; write null for no cap")
	}
	return d, d.Check()
}

// IsDiscount reports whether a payload amends a discount, and is neither empty nor data for the shop's own pricing.
func IsDiscount(payload string) bool {
	_, err := ParseDiscount(payload)
	return err == nil
}

// HasBenefit reports whether d says what a code gives, and not only from and up to which amount.
func (d Discount) HasBenefit() bool { return d.Percent != 0 || d.Amount != 0 || d.FreeShipping }

// Check returns an error unless d can amend a discount.
func (d Discount) Check() error {
	_, validPercent := PartsPerMillion(d.Percent)

	switch {
	case d == Discount{}:
		return ErrNoBenefit
	case d.Percent != 0 && d.Amount != 0:
		return errors.New("a discount cannot have both a percentage and an amount")
	case !validPercent:
		return errors.New("the percentage must be from 0 to 100, with up to four decimals")
	case min(d.Amount, d.Minimum, d.Cap) < 0:
		return errors.New("an amount is negative")
	}
	return nil
}

// SetMinimum gives d a minimum of its own. With 0, it has none, whatever its campaign has.
func (d *Discount) SetMinimum(amount int64) { d.Minimum, d.NoMinimum = amount, amount == 0 }

// SetCap is like SetMinimum for the cap.
func (d *Discount) SetCap(amount int64) { d.Cap, d.NoCap = amount, amount == 0 }

// Payload returns the text of a discount that has passed Check.
func (d Discount) Payload() string {
	members := struct {
		Discount
		Minimum *int64          `json:"minimum_minor,omitempty"`
		Cap     json.RawMessage `json:"cap_minor,omitempty"`
	}{Discount: d}

	if d.Minimum != 0 || d.NoMinimum {
		members.Minimum = &d.Minimum
	}
	switch {
	case d.NoCap:
		members.Cap = json.RawMessage("null")
	case d.Cap != 0:
		members.Cap = fmt.Append(nil, d.Cap)
	}

	text, _ := json.Marshal(members) // Check has excluded NaN
	return string(text)
}

// PartsPerMillion converts a percentage, such as 12.5 to 125000. It returns false unless the percentage is from 0 to 100,
// with up to four decimals.
func PartsPerMillion(percent float64) (int64, bool) {
	exact := percent * 10_000
	rounded := math.Round(exact)
	return int64(rounded), percent >= 0 && percent <= 100 && math.Abs(exact-rounded) < 1e-6
}
