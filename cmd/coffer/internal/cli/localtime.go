package cli

import (
	"strings"
	"time"
)

// LocalTime parses the value of a flag that takes a date or local time in the named time zone, or an RFC 3339 time.
// An empty value is the zero time.
func LocalTime(flag, value, zone string) (time.Time, error) {
	if value == "" {
		return time.Time{}, nil
	}
	loc, err := time.LoadLocation(zone)
	if err != nil {
		return time.Time{}, Usagef("time zone %q is unknown; use an IANA name, such as America/Sao_Paulo", zone)
	}
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04", time.RFC3339} {
		t, err := time.ParseInLocation(layout, value, loc)
		if err != nil {
			continue
		}
		if layout != time.RFC3339 && t.Format(layout) != value {
			return time.Time{}, Usagef("%s %s does not exist in %s, because the clocks change; use an earlier period's start", flag, value, loc)
		}
		return t, nil
	}
	return time.Time{}, Usagef("%s %s is not a valid date or time; use 2026-01-03, 2026-01-03T09:30 or an RFC 3339 time", flag, value)
}

// LocalTimeText formats t in the named time zone, as a date if it is midnight there.
func LocalTimeText(t time.Time, zone string) string {
	if loc, err := time.LoadLocation(zone); err == nil {
		t = t.In(loc)
	}
	return strings.TrimSuffix(t.Format("2006-01-02T15:04"), "T00:00")
}
