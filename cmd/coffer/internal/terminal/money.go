package terminal

import "github.com/coffer-ledger/coffer/ledger/money"

// ParseMajor parses a flag's amount in major units. See money.Parse.
func ParseMajor(flag, s, currency string) (int64, error) { return money.Parse(flag, s, currency) }

// Major formats an amount for a table column. See money.Major.
func Major(v int64, currency string) string { return money.Major(v, currency) }

// Money formats an amount for use in a sentence. See money.Text.
func Money(v int64, currency string) string { return money.Text(v, currency) }

// InMajorUnits converts the amounts in an error message to major units. See money.Reword.
func InMajorUnits(text, currency string) string { return money.Reword(text, currency) }

// Field formats a request field for display. See money.Field.
func Field(name, value, currency string) (label, text string) {
	return money.Field(name, value, currency)
}
