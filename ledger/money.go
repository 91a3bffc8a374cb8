package ledger

import (
	"math"
	"strings"

	"github.com/bojanz/currency"
)

// add returns a+b, or false when the sum does not fit an int64.
func add(a, b int64) (int64, bool) {
	if (b > 0 && a > math.MaxInt64-b) || (b < 0 && a < math.MinInt64-b) {
		return 0, false
	}
	return a + b, true
}

// checkAmount rejects amounts that are not positive.
func checkAmount(field string, v int64) *Rejection {
	if v <= 0 {
		return Invalid(field, itoa(v), "1 to 9223372036854775807 minor units", "must be positive")
	}
	return nil
}

// CheckUnit checks that c is a three-letter code or a custom unit. A custom unit, such as CREDIT, has 4 to 12
// upper-case letters, digits or underscores and starts with a letter, so it cannot be confused with a mistyped code.
//
// Any three-letter code passes, so that a budget keeps working after ISO 4217 withdraws its currency. A wrong code in a
// command or fact is still caught later, when it is compared with the budget's currency.
//
// A code or unit followed by a slash and a digit, such as USD/6, is a custom unit with that many decimals. The decimals
// are part of the name, so amounts of different scales are never compared.
func CheckUnit(field, c string) *Rejection {
	name, decimals, scaled := strings.Cut(c, "/")
	if len(name) < 3 || len(c) > 12 {
		return unknownCurrency(field, c)
	}
	if scaled && (len(decimals) != 1 || decimals[0] < '0' || decimals[0] > '9') {
		return Invalid(field, Excerpt(c), "0 to 9 after the slash, such as USD/6", "has an invalid number of decimals")
	}
	for i := range len(name) {
		letter := c[i] >= 'A' && c[i] <= 'Z'
		if !letter && (i == 0 || len(name) == 3 || (c[i] != '_' && (c[i] < '0' || c[i] > '9'))) {
			return unknownCurrency(field, c)
		}
	}
	return nil
}

// checkActiveCurrency rejects a code that is not an active ISO 4217 currency, such as XXX, XTS, a metal or a withdrawn code.
// It applies to new budgets only.
func checkActiveCurrency(field, c string) *Rejection {
	if len(c) == 3 && !currency.IsValid(c) {
		return unknownCurrency(field, c)
	}
	return nil
}

func unknownCurrency(field, c string) *Rejection {
	return Invalid(field, Excerpt(c), "an ISO 4217 code in use, such as BRL, or a custom unit of 4 to 12 characters A-Z, 0-9, _", "is not a known currency")
}

// Digits returns the number of decimal places of a currency under ISO 4217: 2 for BRL, 0 for JPY. It returns 2, the
// usual value, for withdrawn codes. A custom unit has the decimals that follow its slash, or none.
func Digits(c string) int {
	if n := len(c); n > 2 && c[n-2] == '/' && c[n-1] >= '0' && c[n-1] <= '9' {
		return int(c[n-1] - '0')
	}
	if len(c) != 3 {
		return 0
	}
	if d, ok := currency.GetDigits(c); ok {
		return int(d)
	}
	return 2
}
