package ledger

import (
	"sync"
	"time"
	_ "time/tzdata" // embedded, because a container image may lack time zone files and all nodes must agree
)

// Period is how often a limit resets.
type Period uint8

// Without an anchor, periods follow the calendar in the limit's time zone, and weeks start on Monday.
const (
	// PerLifetime is a single period that never resets.
	PerLifetime Period = iota
	PerHour
	PerDay
	PerWeek
	PerMonth
	PerYear
)

var periodNames = [...]string{"", "HOUR", "DAY", "WEEK", "MONTH", "YEAR"}

func (p Period) String() string {
	if p.Valid() {
		return periodNames[p]
	}
	return "UNKNOWN"
}

// Valid reports whether p is a known period.
func (p Period) Valid() bool { return int(p) < len(periodNames) }

// Window returns the bounds [start, end) of the period that contains now. Both are zero if the limit never resets.
func (l *Limit) Window(now time.Time) (start, end time.Time) {
	if l.Per == PerLifetime {
		return start, end
	}
	if !l.Anchor.IsZero() {
		return l.cycle().windowOf(max(1, l.PerCount), now)
	}
	loc := location(l.Zone)
	local := now.In(loc)
	if l.Per == PerHour {
		return hourWindow(local)
	}
	y, m, d := local.Date()
	switch l.Per {
	case PerDay:
		return midnight(y, m, d, loc), midnight(y, m, d+1, loc)
	case PerWeek:
		d -= (int(local.Weekday()) + 6) % 7
		return midnight(y, m, d, loc), midnight(y, m, d+7, loc)
	case PerMonth:
		return midnight(y, m, 1, loc), midnight(y, m+1, 1, loc)
	default:
		return midnight(y, 1, 1, loc), midnight(y+1, 1, 1, loc)
	}
}

// maxPeriodSeconds bounds a period that consists of several hours, days, weeks or months.
const maxPeriodSeconds = 366 * 86400

// checkPerCount validates PerCount, given a valid Per and Anchor.
func (l *Limit) checkPerCount() *Rejection {
	count := int64(l.PerCount)
	if count == 0 || count == 1 {
		return nil
	}

	// The calendar does not say where such a period starts.
	if l.Anchor.IsZero() {
		return Invalid("per_count", itoa(count), "0 or 1 without an anchor", "requires per and anchor_time")
	}

	most := maxPeriodSeconds / meanSeconds[l.Per]
	if count < 0 || count > most {
		return Invalid("per_count", itoa(count), "up to "+itoa(most)+", which is a year", "is out of range")
	}
	return nil
}

// hourWindow returns the bounds of the hour that contains local. An hour that repeats at a clock change counts as two
// periods, and a clock change within an hour splits it.
func hourWindow(local time.Time) (start, end time.Time) {
	start = local.Truncate(time.Second).Add(-time.Duration(local.Minute())*time.Minute - time.Duration(local.Second())*time.Second)
	end = start.Add(time.Hour)
	offsetStart, offsetEnd := local.ZoneBounds()
	if offsetStart.After(start) {
		start = offsetStart
	}
	if !offsetEnd.IsZero() && offsetEnd.Before(end) {
		end = offsetEnd
	}
	return start.UTC(), end.UTC()
}

// midnight returns the first instant of a day, even if a clock change skips or repeats 00:00.
func midnight(y int, m time.Month, d int, loc *time.Location) time.Time {
	noon := time.Date(y, m, d, 12, 0, 0, 0, loc)
	day := noon.YearDay()
	offsetStart, _ := noon.ZoneBounds()
	// Try the UTC offset that applies at noon. If it took effect after midnight, try the offset before it.
	for at := noon; ; {
		_, offset := at.Zone()
		candidate := time.Date(noon.Year(), noon.Month(), noon.Day(), 0, 0, 0, 0, time.FixedZone("", offset))
		if offsetStart.IsZero() || candidate.After(offsetStart) {
			return candidate.UTC()
		}
		if before := offsetStart.Add(-time.Nanosecond).In(loc); before.YearDay() != day {
			return offsetStart.UTC() // the clocks skipped midnight, so the day begins at the clock change
		}
		at = offsetStart.Add(-time.Nanosecond).In(loc)
		offsetStart, _ = at.ZoneBounds()
	}
}

var zones sync.Map // caches locations by name, because loading one reads a file

// zone returns the named time zone, or UTC if name is empty.
func zone(name string) (*time.Location, error) {
	if loc, ok := zones.Load(name); ok {
		cached, _ := loc.(*time.Location)
		return cached, nil
	}
	loc, err := time.LoadLocation(name)
	if err == nil && name != "Local" {
		zones.Store(name, loc)
	}
	return loc, err
}
