package money

import (
	"regexp"
	"strconv"
	"strings"
)

// Patterns of the amounts in the ledger's rejection messages.
var (
	limitPattern      = regexp.MustCompile(`(\d+) of (\d+) minor units of (\w+(?:/\d)?)`)
	fieldPattern      = regexp.MustCompile(`(\w)_minor (-?\d+) `)
	minorUnitsPattern = regexp.MustCompile(`(\bto )?(\d+) minor units`)
	allowedPattern    = regexp.MustCompile(`\(allowed: ([a-z ]*(?:\d+ to )?-?\d+)\)`)
	numberPattern     = regexp.MustCompile(`-?\d+`)
)

// Reword converts the amounts in a rejection message to major units: "amount_minor 1500 is too much (allowed: 750)"
// becomes "amount 15.00 BRL is too much (allowed: 7.50 BRL)". If currency is empty, it converts only amounts that name
// their own currency. A range of the form "1 to 500 minor units" is left unchanged.
func Reword(text, currency string) string {
	text = replace(limitPattern, text, func(m []string) string { return major(m[1], m[3]) + " of " + major(m[2], m[3]) + " " + m[3] })
	if currency == "" {
		return text
	}
	original := text
	text = replace(fieldPattern, text, func(m []string) string { return m[1] + " " + major(m[2], currency) + " " + currency + " " })
	text = replace(minorUnitsPattern, text, func(m []string) string {
		if m[1] != "" { // the end of a range
			return m[0]
		}
		return major(m[2], currency) + " " + currency
	})
	if text == original { // the message has no amount, so its "allowed" value is not money either
		return text
	}
	return replace(allowedPattern, text, func(m []string) string {
		return "(allowed: " + numberPattern.ReplaceAllStringFunc(m[1], func(n string) string { return major(n, currency) }) + " " + currency + ")"
	})
}

// Field formats a request field for display. If currency is set, a field named max or ending in _minor is formatted
// as an amount. Other fields are returned unchanged.
func Field(name, value, currency string) (label, text string) {
	label, isMinor := strings.CutSuffix(name, "_minor")
	v, err := strconv.ParseInt(value, 10, 64)
	if err != nil || currency == "" || !isMinor && name != "max" {
		return name, value
	}
	return label, Text(v, currency)
}

func replace(re *regexp.Regexp, text string, with func(match []string) string) string {
	return re.ReplaceAllStringFunc(text, func(s string) string { return with(re.FindStringSubmatch(s)) })
}

// major is like Major for a number in text form. It returns digits unchanged if they are not a valid int64.
func major(digits, currency string) string {
	v, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return digits
	}
	return Major(v, currency)
}
