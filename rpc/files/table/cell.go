package table

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/coffer-ledger/coffer/rpc/files/internal/spreadsheet"
)

// clean trims a cell and removes its text guard, if any. A text guard stops spreadsheets from parsing the cell as
// a number or formula: it is a leading backtick, a leading apostrophe, or ="…".
func clean(s string) string {
	s = trim(s)
	switch {
	case strings.HasPrefix(s, "`"), strings.HasPrefix(s, "'") && needsGuard(s[1:]):
		return trim(s[1:])
	case len(s) >= 3 && strings.HasPrefix(s, `="`) && strings.IndexByte(s[2:], '"') == len(s)-3:
		return trim(s[2 : len(s)-1])
	}
	return s
}

func trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' })
}

// formulaStarts lists the characters that start a spreadsheet formula, and the backtick, which starts a text guard.
const formulaStarts = "=+-@`"

// needsGuard reports whether a spreadsheet could read s as a formula or a value. It ignores leading apostrophes.
func needsGuard(s string) bool {
	s = strings.TrimLeft(s, "'")
	return s != "" && (strings.Contains(formulaStarts, s[:1]) || spreadsheet.Converts(s))
}

// Escape prefixes s with an apostrophe if a spreadsheet would run it as a formula. A Reader removes the apostrophe
// again. Surrounding white space is trimmed.
func Escape(s string) string {
	if s = trim(s); needsGuard(s) && strings.Contains(formulaStarts+"'", s[:1]) {
		return "'" + s
	}
	return s
}

func allDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }

func hasDigit(s string) bool { return strings.ContainsFunc(s, unicode.IsDigit) }

// normalizeWidth maps full-width characters and no-break spaces to their ASCII forms.
func normalizeWidth(s string) string { return norm.NFKC.String(s) }

// Fold normalizes a column name or keyword for comparison. It ignores case, character width, spaces, hyphens and
// underscores.
func Fold(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '_' || r == '-' {
			return -1
		}
		return unicode.ToLower(r)
	}, normalizeWidth(s))
}

// IsNull reports whether a cell is empty, or is what a database client or a spreadsheet's user writes for no value.
func IsNull(s string) bool {
	switch s {
	case "", "NULL", "null", "(null)", "(NULL)", "[NULL]", "<null>", `\N`, "None", "NaN", "nan", "NaT", "N/A", "n/a", "-", "--", "–", "—":
		return true
	}
	return false
}

// roundedID matches a long number that a spreadsheet has rewritten in exponent notation, such as 1.23457E+17.
var roundedID = regexp.MustCompile(`^\d([.,]\d+)?[eE]\+\d\d$`)

// CheckID rejects an identifier that is not valid UTF-8. It also rejects an identifier that looks damaged by an
// encoding conversion or rounded by a spreadsheet, unless keepDamaged is set.
func CheckID(field, s string, keepDamaged bool) error {
	switch {
	case !utf8.ValidString(s):
		return fmt.Errorf("%s %.40q is not valid UTF-8; %s", field, s, EncodingAdvice)
	case keepDamaged:
	case strings.ContainsRune(s, utf8.RuneError):
		return fmt.Errorf("%s %.40q has a character that was lost in a conversion; %s, or pass --keep-ids", field, s, EncodingAdvice)
	case strings.Contains(s, "+") && roundedID.MatchString(s):
		return fmt.Errorf("%s %q is a long number that a spreadsheet rounded; export the column as text, or pass --keep-ids if customers type exactly this", field, s)
	}
	return nil
}
