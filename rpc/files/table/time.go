package table

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// clock matches what follows a date, in upper case: an optional time of day, and an optional zone.
var clock = regexp.MustCompile(`^(?:[T, ]+(\d\d?)[:.](\d\d)(?:[:.](\d\d)(?:[.,](\d+))?)? *(?:([AP])\.?M\.?)?)? *` +
	`(Z|UTC|GMT)? *(?:([+-])(\d\d?):?(\d\d)?)?$`)

// compactTime matches the start of 20260313T120000.
var compactTime = regexp.MustCompile(`^(\d{8})T?(\d\d)(\d\d)(\d\d)`)

// Time returns the instant written in s, which may also be a Unix time. zone applies unless s has its own. If s has no
// time of day, the result is the start of the day, and dateOnly is set.
func (d *Dates) Time(s string, zone *time.Location) (t time.Time, dateOnly bool, err error) {
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // an absent part is 0
		return n
	}
	if allDigits(s) && (len(s) == len("1700000000") || len(s) == len("1700000000000")) {
		return time.Unix(int64(number(s[:10])), int64(number(s[10:]))*int64(time.Millisecond)).In(zone), false, nil
	}
	day, rest, err := d.split(compactTime.ReplaceAllString(s, "$1 $2:$3:$4"))
	if err != nil {
		return t, false, err
	}
	m := clock.FindStringSubmatch(strings.ToUpper(rest))
	if m == nil || number(m[1]) > 24 || number(m[2]) > 59 || number(m[3]) > 60 || number(m[8]) > 14 {
		return t, false, fmt.Errorf("date %.40q has an unclear time or zone (allowed: 18:30, 6:30:00 PM, 18:30+02:00)", s)
	}
	hour := number(m[1])
	if m[5] != "" {
		hour %= 12
	}
	if m[5] == "P" {
		hour += 12
	}
	if sign := m[7]; cmp.Or(m[6], sign) != "" {
		zone = time.FixedZone("", number(sign+m[8])*3600+number(sign+m[9])*60)
	}
	nanos := number((m[4] + "000000000")[:9])
	return time.Date(day.Year(), day.Month(), day.Day(), hour, number(m[2]), number(m[3]), nanos, zone), m[1] == "", nil
}
