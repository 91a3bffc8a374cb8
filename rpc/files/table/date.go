package table

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// dateOrders lists the supported orders of day, month and year.
var dateOrders = [...]string{"dmy", "mdy", "ymd"}

// Dates parses the dates of one file. The zero value infers the order of day and month from unambiguous dates and
// rejects a file that uses two orders.
type Dates struct {
	excluded [len(dateOrders)]bool // for each of dateOrders, whether the caller or an earlier date has ruled it out
	declared bool                  // the caller specified the order
}

// NewDates returns a parser for dates in the order dmy, mdy or ymd. If order is empty, it is inferred.
func NewDates(order string) (Dates, error) {
	d := Dates{declared: order != ""}
	if d.declared && !slices.Contains(dateOrders[:], order) {
		return d, fmt.Errorf("the date order is %.20q (allowed: %s)", order, strings.Join(dateOrders[:], ", "))
	}
	for i, o := range dateOrders {
		d.excluded[i] = d.declared && o != order
	}
	return d, nil
}

// timeOfDay matches an optional time and zone after a date.
const timeOfDay = `((?:T|,? +)\d\d?[:.]\d\d.*|Z|[+-]\d\d:\d\d)?$`

// These patterns match the supported date formats.
var (
	// yearFirst matches 2026-03-13, 2026/3/13 or 20260313.
	yearFirst = regexp.MustCompile(`^(?:(\d{4})-(\d\d)-(\d\d)|(\d{4})[/.年](\d\d?)[/.月](\d\d?)日?|(\d{4})(\d\d)(\d\d)(?:T?\d{6})?)` + timeOfDay)
	// numeric matches three numbers whose order may be ambiguous, such as 03/04/2026.
	numeric = regexp.MustCompile(`^(\d\d?)([-/.]) ?(\d\d?)[-/.] ?(\d{4}|\d\d)` + timeOfDay)
	// namedMonth matches 13 Mar 2026 or Mar 13, 2026.
	namedMonth = regexp.MustCompile(`^(?:\pL{3,9}, )?(?:(\d\d?)\.?[- ](\pL{3,9})\.?|(\pL{3,9})\.? (\d\d?)),?[- ](\d{4}|\d\d)` + timeOfDay)
	// serial matches the day number that a spreadsheet stores for a date, such as 46094.
	serial = regexp.MustCompile(`^\d{5}([.,]\d+)?$`)
)

// Day returns the calendar day written in s, as midnight UTC. It ignores any time of day and time zone in s, and does
// not convert the day to another zone.
func (d *Dates) Day(s string) (time.Time, error) {
	day, _, err := d.split(s)
	return day, err
}

// split returns the day written in s, and the text that follows it.
func (d *Dates) split(s string) (day time.Time, rest string, err error) {
	text := normalizeWidth(strings.TrimSpace(s))
	if m := yearFirst.FindStringSubmatch(text); m != nil {
		day, rest = date(m[1]+m[4]+m[7], m[2]+m[5]+m[8], m[3]+m[6]+m[9]), m[10]
	} else if m := namedMonth.FindStringSubmatch(text); m != nil {
		day, rest = date(m[5], monthNumber(m[2]+m[3]), m[1]+m[4]), m[6]
	} else if m := numeric.FindStringSubmatch(text); m != nil {
		day, err = d.choose(s, m[2], [...]time.Time{date(m[4], m[3], m[1]), date(m[4], m[1], m[3]), date(m[1], m[3], m[4])})
		return day, m[5], err
	}
	switch {
	case !day.IsZero():
		return day, rest, nil
	case serial.MatchString(text):
		return day, "", fmt.Errorf("date %q is a spreadsheet's serial number; format the column as a date and export it again", s)
	}
	return day, "", invalidDate(s)
}

func invalidDate(s string) error {
	return fmt.Errorf("date %.40q is not a date (allowed: forms such as 2026-03-13, 13.03.2026, 3/13/2026 or 13 Mar 2026, also with a time)", s)
}

// choose returns the day that the numeric date s denotes. candidates holds the day that s would be in each of
// dateOrders, or the zero time if s is invalid in that order. choose remembers the orders that s rules out.
func (d *Dates) choose(s, separator string, candidates [len(dateOrders)]time.Time) (time.Time, error) {
	if separator == "." && !d.declared { // dotted dates have the day first
		candidates[1], candidates[2] = time.Time{}, time.Time{}
	}
	if !slices.ContainsFunc(candidates[:], func(t time.Time) bool { return !t.IsZero() }) {
		return time.Time{}, invalidDate(s)
	}
	var days []time.Time
	excluded := d.excluded
	for i, day := range candidates {
		if excluded[i] = excluded[i] || day.IsZero(); !excluded[i] && !slices.Contains(days, day) {
			days = append(days, day)
		}
	}
	if len(days) == 0 {
		return time.Time{}, fmt.Errorf("date %.40q does not match the day and month order of the file's other dates or of --date-order", s)
	}
	if d.excluded = excluded; len(days) > 1 {
		return time.Time{}, fmt.Errorf("date %.40q %w; pass --date-order dmy (day first), mdy (month first) or ymd", s, ErrAmbiguous)
	}
	return days[0], nil
}

// date returns the given day, or the zero time if it is invalid. A two-digit year is in the 2000s.
func date(year, month, day string) time.Time {
	y, _ := strconv.Atoi(year)
	m, _ := strconv.Atoi(month)
	d, _ := strconv.Atoi(day)
	if len(year) == 2 {
		y += 2000
	}
	t := time.Date(y, time.Month(m), d, 0, 0, 0, 0, time.UTC)
	if y < 1970 || y > 2199 || int(t.Month()) != m || t.Day() != d {
		return time.Time{}
	}
	return t
}

// monthNumber returns the number of an English month name or its abbreviation, or "".
func monthNumber(name string) string {
	for m := time.January; m <= time.December; m++ {
		if strings.HasPrefix(strings.ToLower(m.String()), strings.ToLower(name)) {
			return strconv.Itoa(int(m))
		}
	}
	return ""
}
