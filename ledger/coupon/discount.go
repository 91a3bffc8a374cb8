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

// Discount is the payload of a code that HoldCart can price. Exactly one of its first three fields is set.
type Discount struct {
	// Percent has up to four decimals.
	Percent      float64 `json:"percent,omitempty"`
	Amount       int64   `json:"amount_minor,omitempty"`
	FreeShipping bool    `json:"free_shipping,omitempty"`
	// Minimum is the least that the goods must cost, and Cap the most that is taken off. Both are 0 for none.
	Minimum int64 `json:"minimum_minor,omitempty"`
	Cap     int64 `json:"cap_minor,omitempty"`
}

var discountKeys = []string{"percent", "amount_minor", "free_shipping", "minimum_minor", "cap_minor"}

// ParseDiscount reads a payload. It rejects any other key, since {"percent":50,"category":"socks"} must not halve shoes.
func ParseDiscount(payload string) (d Discount, _ error) {
	var members map[string]json.RawMessage
	if json.Unmarshal([]byte(payload), &members) != nil {
		return d, errors.New("the payload is not a JSON object")
	}

	for _, key := range slices.Sorted(maps.Keys(members)) {
		if !slices.Contains(discountKeys, key) {
			return d, fmt.Errorf("the payload has the unknown key %s", ledger.Excerpt(key))
		}
	}

	if err := json.Unmarshal([]byte(payload), &d); err != nil {
		return Discount{}, errors.New("a value of the payload has the wrong type")
	}
	if string(members["cap_minor"]) == "0" { // it could mean no cap, or no discount
		return Discount{}, errors.New("the cap is 0")
	}
	return d, d.Check()
}

// Check returns an error unless d describes one discount.
func (d Discount) Check() error {
	kinds := slices.DeleteFunc([]bool{d.Percent != 0, d.Amount != 0, d.FreeShipping}, func(set bool) bool { return !set })
	_, validPercent := PartsPerMillion(d.Percent)

	switch {
	case len(kinds) != 1:
		return errors.New("a discount needs exactly one of a percentage, an amount and free shipping")
	case !validPercent:
		return errors.New("the percentage must be from 0 to 100, with up to four decimals")
	case min(d.Amount, d.Minimum, d.Cap) < 0:
		return errors.New("an amount is negative")
	}
	return nil
}

// PartsPerMillion converts a percentage, such as 12.5 to 125000. It returns false unless the percentage is from 0 to 100,
// with up to four decimals.
func PartsPerMillion(percent float64) (int64, bool) {
	exact := percent * 10_000
	rounded := math.Round(exact)
	return int64(rounded), percent >= 0 && percent <= 100 && math.Abs(exact-rounded) < 1e-6
}
