// Package money converts between the ledger's minor units and human-readable major units, without floating point. It
// imports only ledger, for the decimal places of currencies.
package money

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// Parse converts an amount in major units, such as 12.34, to minor units exactly. It accepts digits and at most one
// decimal point, but no sign, grouping or exponent. It accepts zero. Errors refer to the amount by the given field
// name.
func Parse(field, s, currency string) (int64, error) {
	digits := ledger.Digits(currency)
	fail := func(problem string) (int64, error) {
		return 0, fmt.Errorf("%s %.40q %s (allowed: %s)", field, s, problem, describeFormat(currency, digits))
	}
	whole, frac, hasPoint := strings.Cut(s, ".")
	if whole == "" || (hasPoint && frac == "") || !allDigits(whole) || !allDigits(frac) {
		return fail("is not an amount")
	}
	if len(frac) > digits {
		if len(frac) == 1 {
			return fail("has 1 decimal")
		}
		return fail(fmt.Sprintf("has %d decimals", len(frac)))
	}
	v, err := strconv.ParseInt(whole+frac+strings.Repeat("0", digits-len(frac)), 10, 64)
	if err != nil {
		return fail(fmt.Sprintf("is more than %s", Major(math.MaxInt64, currency)))
	}
	return v, nil
}

func describeFormat(currency string, digits int) string {
	if digits == 0 {
		return fmt.Sprintf("whole %s, such as 12", currency)
	}
	return fmt.Sprintf("%s with up to %d decimals, such as 12.%s", currency, digits, "3456"[:min(digits, 4)])
}

func allDigits(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return true
}

// Major formats minor units as major units with thousands separators: 37943687 BRL is 379,436.87.
func Major(v int64, currency string) string {
	digits := ledger.Digits(currency)
	sign := ""
	u := uint64(v)
	if v < 0 {
		sign, u = "-", -u
	}
	s := strconv.FormatUint(u, 10)
	if len(s) <= digits {
		s = strings.Repeat("0", digits-len(s)+1) + s
	}
	whole, frac := s[:len(s)-digits], s[len(s)-digits:]
	var b strings.Builder
	b.WriteString(sign)
	for i := range len(whole) {
		if i > 0 && (len(whole)-i)%3 == 0 {
			b.WriteByte(',')
		}
		b.WriteByte(whole[i])
	}
	if frac != "" {
		b.WriteByte('.')
		b.WriteString(frac)
	}
	return b.String()
}

// Text formats an amount with its currency, such as "379,436.87 BRL". If the currency is empty, it returns a form
// such as "1500 minor units".
func Text(v int64, currency string) string {
	if currency == "" && v != 0 {
		return fmt.Sprintf("%d minor units", v)
	}
	return strings.TrimSpace(Major(v, currency) + " " + currency)
}
