package importer

import (
	"cmp"
	"errors"
	"fmt"
	"net/mail"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// row parses the cells of a row. Its methods note a problem and go on, so that one run finds all of them.
type row struct {
	*File
	in       *table.Row
	items    []*item
	problems []error
	// skipped is why the row holds nothing to import. capitals is set if its customer is an address with capitals.
	skipped  string
	capitals bool
	// withdrawn is set if the row was skipped for the state that it gives.
	withdrawn bool
	// obstacle is why the row's discount was not translated.
	obstacle error
}

func (r *row) failf(format string, args ...any) {
	r.problems = append(r.problems, fmt.Errorf(format, args...))
}

func (r *row) check(rej *ledger.Rejection) {
	if rej != nil {
		r.failf("%s", rej.Reason())
	}
}

// heading returns the heading of a field that the file has.
func (r *row) heading(field string) string { return r.Mapping[r.fields[field]].Name }

// cell returns a field's cell, which is empty if the file lacks the field.
func (r *row) cell(field string) table.Cell {
	if i, ok := r.fields[field]; ok {
		return r.in.At(i)
	}
	return table.Cell{}
}

// raw returns a field's text, or "" if the file lacks the field.
func (r *row) raw(field string) string {
	i, ok := r.fields[field]
	if !ok {
		return ""
	}
	if !utf8.ValidString(r.in.Cells[i]) {
		r.failf("%s is not valid UTF-8; %s", r.heading(field), table.EncodingAdvice)
	}
	return r.in.Cells[i]
}

// text is like raw, but returns "" for the ways in which databases write an empty cell.
func (r *row) text(field string) string {
	if s := r.raw(field); !table.IsNull(s) {
		return s
	}
	return ""
}

var (
	guardedNumber = regexp.MustCompile(`^'[-+\d.,/:eE% ]+$`)
	// convertedID matches a number that was read as a float or grouped, and the error of a spreadsheet's formula.
	convertedID = regexp.MustCompile(`^(\d+[.,]0+|\d{1,3}(,\d{3})+|#(N/A|NV|NAME\?|(REF|VALUE|NUM|DIV/0|NULL|SPILL|CALC|FIELD|ERROR)!))$`)
	maskedCode  = regexp.MustCompile(`^(…|\.\.\.)|[•*]{3}|^(?i:xxxx[- ]?){2}`)
	severalIDs  = regexp.MustCompile(`@.*@|^[^\s,;|]*\d( ?[,;|] ?[^\s,;|]*\d)+$|^\[.*]$|^a:\d+:\{`)
	never       = regexp.MustCompile(`(?i)^(0|never|no expir\w+|unlimited|infinity|0000-00-00.*|9999-.*|.*[./]9999\b.*)$`)
)

func (r *row) id(field string) string {
	if r.opt.KeepIDs {
		return r.raw(field)
	}
	s := norm.NFC.String(r.text(field))
	if guardedNumber.MatchString(s) {
		return s[1:]
	}
	if convertedID.MatchString(s) {
		r.failf("%s %q was converted by a spreadsheet; export the column as text, or pass --keep-ids if this is the ID", field, s)
	} else if err := r.cell(field).CheckID(field, false); err != nil && utf8.ValidString(s) {
		r.failf("%w", err)
	}
	return s
}

// code returns the row's code and its canonical form.
func (r *row) code(optional bool) (text, canonical string) {
	if text = r.id("code"); text == "" && optional {
		return "", ""
	}
	if !r.opt.KeepIDs && maskedCode.MatchString(text) {
		r.failf("code %q is masked; export the whole codes, or pass --keep-ids if customers type exactly this", text)
	}
	if strings.ContainsAny(strings.TrimSpace(text), "\r\n\v\f\u0085\u2028\u2029") {
		r.failf("code %s contains a line break; put each code in its own row", coupon.Mask(text))
	}
	canonical, rej := coupon.Canonical("code", text)
	r.check(rej)
	return text, canonical
}

// person returns the customer that s names.
func (r *row) person(s string) string {
	if !r.opt.KeepIDs {
		if severalIDs.MatchString(s) {
			r.failf("customer %.60q is a list of several, and a code has one holder; give each their own code, or pass --keep-ids if this is one ID", s)
			return s
		}
		if strings.Contains(s, "*") && strings.Contains(s, "@") {
			r.failf("customer %.60q is a pattern; name one customer, or pass --keep-ids if this is an ID", s)
		}
		s = strings.TrimPrefix(s, "mailto:")
		if strings.HasSuffix(s, ">") {
			if address, err := mail.ParseAddress(s); err == nil {
				s = address.Address
			}
		}
	}
	if r.opt.LowerEmails {
		s = foldEmail(s)
	}
	r.capitals = r.capitals || s != foldEmail(s)
	r.check(ledger.CheckOptionalID("customer", s))
	return s
}

// foldEmail returns an e-mail address in lower case, and any other ID unchanged.
func foldEmail(s string) string {
	if strings.Contains(s, "@") {
		return strings.ToLower(s)
	}
	return s
}

var (
	yesWords = []string{"1", "1.0", "yes", "y", "true", "t", "x", "ja", "wahr", "oui", "vrai", "sí", "sim"}
	noWords  = []string{"0", "0.0", "no", "n", "false", "f", "nein", "falsch", "non", "faux", "não"}
)

func boolean(s string) (value, ok bool) {
	s = strings.ToLower(s)
	value = slices.Contains(yesWords, s)
	return value, value || slices.Contains(noWords, s)
}

// flag reads yes or no. A date, as in a column "disabled at", means yes, and an empty cell no.
func (r *row) flag(field string) bool {
	s := r.text(field)
	if value, ok := boolean(s); ok || s == "" || never.MatchString(s) {
		return value
	}
	if _, _, err := r.dates.Time(s, time.UTC); err != nil && !errors.Is(err, table.ErrAmbiguous) {
		r.failf("%s %.40q is neither yes, no nor a date", r.heading(field), s)
	}
	return true
}

// hasNumber reports whether a cell is meant to hold a number. An unknown number is not the same as none.
func (r *row) hasNumber(field string) bool {
	s := r.raw(field)
	return !table.IsNull(s) || strings.EqualFold(s, "NaN") || strings.EqualFold(s, "n/a")
}

// count reads a whole number, with yes as 1 and no as 0. It returns fallback for an empty cell.
func (r *row) count(field string, fallback int64) int64 {
	s := r.raw(field)
	switch yes, ok := boolean(s); {
	case !r.hasNumber(field):
		return fallback
	case yes:
		return 1
	case ok:
		return 0
	}
	n, err := r.opt.Numbers.Minor(s, "")
	if err != nil || n < 0 || n > maxCount {
		r.failf("%s %.40q is not a count (allowed: digits, up to %d)", r.heading(field), s, int64(maxCount))
	}
	return n
}

// maxCount keeps sums of counts, and durations in milliseconds, from overflowing.
const maxCount = 1_000_000_000_000

func (r *row) currency() string { return strings.ToUpper(cmp.Or(r.text("currency"), r.opt.Currency)) }

// amount reads a signed amount in minor units.
func (r *row) amount(field, currency string) int64 {
	heading, scale := r.heading(field), table.InMajorUnits
	switch {
	case !r.opt.MinorUnits && table.Among(heading, r.layout.Hundredths):
		scale = table.InHundredths
	case r.opt.MinorUnits, r.minor[r.fields[field]]:
		scale = table.InMinorUnits
	}

	cell := r.cell(field)
	cell.Text = r.raw(field) // checks the encoding
	n, err := r.opt.Numbers.Read(heading, cell, currency, scale)
	if err != nil {
		r.failf("%w", err)
	}
	return n
}

// The hours that a date without a time stands for. Noon is on the same day in nearly every zone that a limit may have.
const (
	dayStart = 0
	noon     = 12
	dayEnd   = 24
)

// endHour returns the hour at which a row ends if its end is a date.
func (f *File) endHour() int {
	if f.layout.EndsAtDayStart {
		return dayStart
	}
	return dayEnd
}

var utcHeading = regexp.MustCompile(`(?i)(gmt|utc)\)?$`)

// zoneOf returns the zone of a field's times that have none of their own.
func (r *row) zoneOf(field string) *time.Location {
	if field == "ends_utc" || utcHeading.MatchString(r.heading(field)) {
		return time.UTC
	}
	return r.opt.Zone
}

// time reads a time, or returns nil if there is none.
func (r *row) time(field string, hour int) *timestamppb.Timestamp {
	s := r.text(field)
	if s == "" || never.MatchString(s) {
		return nil
	}
	t, dateOnly, err := r.dates.Time(s, r.zoneOf(field))
	if err != nil {
		r.failf("%s: %w", r.heading(field), err)
		return nil
	}
	if dateOnly {
		year, month, day := t.Add(noon * time.Hour).Date() // some zones skip midnight
		if months := r.cell(field).Period(); months > 0 && hour == dayEnd {
			month, day = month+time.Month(months), 0 // the last day of the period
		}
		t = time.Date(year, month, day, hour, 0, 0, 0, t.Location())
	}
	return timestamppb.New(t)
}
