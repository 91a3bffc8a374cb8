package table

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// ErrAmbiguous is wrapped by errors for values with two interpretations. Later rows of the file may resolve the
// ambiguity.
var ErrAmbiguous = errors.New("is ambiguous")

// Numbers parses the amounts of one file. The zero value infers the decimal mark from unambiguous amounts and rejects
// a file that uses both marks.
type Numbers struct {
	mark byte // '.' or ','; 0 until known
	// threeDecimals is set once the file is known to allow three decimals, so that 1.250 is no longer ambiguous.
	threeDecimals bool
}

// NewNumbers returns a parser for a file with a decimal comma or a decimal point. If both arguments are false, the
// parser infers the decimal mark.
func NewNumbers(comma, point bool) Numbers {
	switch {
	case comma:
		return Numbers{',', true}
	case point:
		return Numbers{'.', true}
	}
	return Numbers{}
}

// symbols maps each currency symbol to the currencies it may denote.
var symbols = map[string][]string{
	"€": {"EUR"}, "£": {"GBP"}, "¥": {"CNY", "JPY"}, "元": {"CNY"}, "円": {"JPY"}, "₹": {"INR"}, "₩": {"KRW"}, "R$": {"BRL"}, "US$": {"USD"},
	"$": {"USD", "CAD", "AUD", "NZD", "SGD", "HKD", "MXN", "ARS", "CLP", "COP"}, "kr": {"SEK", "NOK", "DKK", "ISK"}, "zł": {"PLN"},
	"Kč": {"CZK"}, "Ft": {"HUF"}, "lei": {"RON"}, "₺": {"TRY"}, "₽": {"RUB"}, "₴": {"UAH"}, "₪": {"ILS"}, "฿": {"THB"}, "₫": {"VND"}, "₱": {"PHP"},
}

var (
	grouped  = regexp.MustCompile(`^[1-9]\d{0,2}(,\d{3})+$|^[1-9]\d?(,\d\d)+,\d{3}$`) // digit groups: 1,234,567 or Indian 12,34,567
	exponent = regexp.MustCompile(`^[-+]?\d+([.,]\d+)?[eE][-+]?\d+$`)
)

// Amount parses an amount in major units and returns its absolute value in minor units, and its sign. The field
// argument is the amount's name in error messages.
func (n *Numbers) Amount(field, s, currency string) (minor int64, negative bool, err error) {
	if rej := ledger.CheckUnit("currency", currency); rej != nil {
		return 0, false, fmt.Errorf("currency %.40q is not a currency code (allowed: ISO 4217, such as EUR)", currency)
	}
	currencyDecimals := ledger.Digits(currency)
	whole, decimals, negative, err := n.splitDecimal(s, currency, currencyDecimals)
	switch {
	case err != nil:
		return 0, false, fmt.Errorf("%s %.40q %w", field, s, err)
	case decimals != "" && len(currency) > 3 && currencyDecimals == 0:
		return 0, false, fmt.Errorf("currency %q is not an ISO 4217 code such as EUR, and custom units do not allow decimals, as in %.40q", currency, s)
	}
	if len(decimals) > currencyDecimals && strings.Trim(decimals[currencyDecimals:], "0") == "" {
		decimals = decimals[:currencyDecimals]
	}
	minor, err = money.Parse(field, strings.TrimSuffix(whole+"."+decimals, "."), currency)
	return minor, negative, err
}

// Minor parses an amount in minor units, which may have thousands separators. It accepts a zero fraction, as in 1250.0,
// unless the fraction has as many digits as the currency has decimals: 5.00 EUR is probably in major units. The caller
// must prefix errors with the field name and value.
func (n *Numbers) Minor(s, currency string) (int64, error) {
	scratch := *n // parse with a copy, so that a stray amount in major units does not set the file's decimal mark
	whole, decimals, negative, err := scratch.splitDecimal(s, "", 0)
	switch {
	case errors.Is(err, ErrAmbiguous), errors.Is(err, errExponent):
		return 0, err
	case err != nil, decimals != "" && (strings.Trim(decimals, "0") != "" || len(decimals) == ledger.Digits(currency)):
		return 0, errors.New("is not a whole number of minor units")
	case negative:
		whole = "-" + whole
	}
	minor, err := strconv.ParseInt(whole, 10, 64)
	if err != nil {
		return 0, errors.New("is out of range")
	}
	return minor, nil
}

// Hundredths is like [Numbers.Minor] for a source that multiplies every amount by 100, whatever its currency's decimals.
func (n *Numbers) Hundredths(s, currency string) (minor int64, err error) {
	hundredths, err := n.Minor(s, currency)
	if err != nil {
		return 0, err
	}

	perMajor := int64(math.Pow10(ledger.Digits(currency)))
	scaled := hundredths * perMajor
	switch {
	case scaled/perMajor != hundredths:
		return 0, errors.New("is out of range")
	case scaled%100 != 0:
		return 0, fmt.Errorf("is in hundredths, and is not a whole number of %s", currency)
	}
	return scaled / 100, nil
}

// Percent parses a percentage such as 12.5, "12,5 %" or (12.5). The caller must prefix errors with the field name and value.
func Percent(s string) (float64, error) {
	text, negative, signErr := stripAffixes(strings.Replace(normalizeWidth(s), "%", "", 1), "")
	percent, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	switch {
	case signErr != nil, err != nil:
		return 0, errors.New("is not a percentage (allowed: digits with a decimal point or comma, such as 12.5)")
	case negative:
		return -percent, nil
	}
	return percent, nil
}

// splitDecimal returns the digits before and after the decimal mark.
func (n *Numbers) splitDecimal(s, currency string, currencyDecimals int) (whole, decimals string, negative bool, err error) {
	text, negative, err := stripAffixes(normalizeWidth(s), currency)
	if err != nil {
		return "", "", false, err
	}
	mark, err := n.decimalMark(text, currencyDecimals)
	if err != nil {
		return "", "", false, err
	}
	whole, decimals, _ = strings.Cut(text, string(mark))
	if !allDigits(decimals) {
		return "", "", false, errNotAmount
	}
	if !allDigits(whole) {
		separator := strings.TrimLeft(whole, "0123456789")[:1]
		if separator != "," && strings.Contains(whole, ",") || !grouped.MatchString(strings.ReplaceAll(whole, separator, ",")) {
			return "", "", false, errors.New("has invalid digit grouping (allowed: 1,355.90 or 1.355,90)")
		}
		whole = strings.ReplaceAll(whole, separator, "")
	}
	if decimals != "" {
		n.mark, n.threeDecimals = mark, n.threeDecimals || len(decimals) == 3
	}
	return cmp.Or(whole, "0"), decimals, negative, nil
}

var (
	errNotAmount = errors.New("is not an amount (allowed: digits with a decimal point or comma, such as 12.34)")
	errExponent  = errors.New("is in exponent notation, which a spreadsheet may have rounded; export the column with fixed decimals")
	errDash      = errors.New("ends in a dash, which may be a minus sign or stand for no cents; write it as 50.00 or -50.00")
)

// minusSigns replaces the minus sign and the dash that spreadsheets and word processors write for a hyphen.
var minusSigns = strings.NewReplacer("\u2212", "-", "\u2013", "-")

// stripAffixes removes the sign and the currency from an amount.
func stripAffixes(s, currency string) (text string, negative bool, err error) {
	s = minusSigns.Replace(s)
	from, to := strings.IndexAny(s, "0123456789"), strings.LastIndexAny(s, "0123456789")+1
	if from < 0 {
		return "", false, errNotAmount
	}
	if strings.HasPrefix(s[to:], ".-") || strings.HasPrefix(s[to:], ",-") {
		return "", false, errDash
	}
	if from > 0 && (s[from-1] == '.' || s[from-1] == ',') {
		from--
	}
	text, affixes := strings.ReplaceAll(s[from:to], "’", "'"), strings.ReplaceAll(s[:from]+strings.TrimPrefix(s[to:], "."), " ", "")
	if strings.Trim(text, "0123456789.,' ") != "" {
		if exponent.MatchString(s) {
			return "", false, errExponent
		}
		return "", false, errNotAmount
	}
	for _, sign := range [][2]string{{"-", ""}, {"", "-"}, {"(", ")"}, {"+", ""}, {"", "+"}} {
		if affixes != "" && strings.HasPrefix(affixes, sign[0]) && strings.HasSuffix(affixes, sign[1]) {
			negative, affixes = sign[0]+sign[1] != "+", affixes[len(sign[0]):len(affixes)-len(sign[1])]
			break
		}
	}
	switch {
	case affixes == "", strings.EqualFold(affixes, currency), slices.Contains(symbols[affixes], currency):
		return text, negative, nil
	case currency != "" && symbols[affixes] != nil:
		return "", false, fmt.Errorf("has the sign %s, but the currency is %s", affixes, currency)
	}
	return "", false, errNotAmount
}

// decimalMark returns the decimal mark, '.' or ',', with which to parse text. The text need not contain that mark.
func (n *Numbers) decimalMark(text string, currencyDecimals int) (byte, error) {
	last := strings.LastIndexAny(text, ".,")
	if last < 0 {
		return '.', nil
	}
	mark := text[last]
	other := '.' + ',' - mark // ',' if mark is '.', and vice versa
	switch {
	case strings.IndexByte(text, mark) < last: // a repeated separator cannot be the decimal mark
		mark = other
	case len(text)-last != 4 || last == 0 || last > 3 || text[0] == '0' || !allDigits(text[:last]):
		// The separator cannot be a thousands separator, so it is the decimal mark.

	// In the remaining cases, the text looks like 1.250, whose separator could be either.
	case n.mark == other, n.mark == 0 && mark == ',' && currencyDecimals == 0:
		mark = other
	case n.mark == mark && n.threeDecimals, currencyDecimals >= 3 && (mark == '.' || n.mark == mark):
		// The file or the currency allows three decimals, so the separator is the decimal mark.
	default:
		return 0, fmt.Errorf("has 3 decimals or a thousands separator, so it %w; pass --decimal-point or --decimal-comma", ErrAmbiguous)
	}
	switch {
	case n.mark == '.' && mark == ',':
		return 0, errors.New("does not use a decimal point like the file's other amounts; if the file uses decimal commas, pass --decimal-comma")
	case n.mark == ',' && mark == '.':
		return 0, errors.New("does not use a decimal comma like the file's other amounts (allowed: 1.355,90 or 1355,90)")
	}
	return mark, nil
}
