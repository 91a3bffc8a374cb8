package ledger

import "time"

// Cycle is a sequence of periods that repeat from an anchor, such as a billing cycle. Each boundary has the anchor's
// local time of day. If a month is too short for the anchor's day, its boundary is its last day: 31 January is followed
// by 28 February and 31 March. Hourly periods are exactly one hour long.
type Cycle struct {
	// Per is the length of a period. It must not be PerLifetime.
	Per Period
	// Anchor is the start of period 0. Earlier periods have negative numbers.
	Anchor time.Time
	// Zone is the IANA time zone of the boundaries. Empty means UTC.
	Zone string
}

// Anchors lie in this range of years.
const (
	minAnchorYear = 1971
	maxAnchorYear = 2200
)

// Check validates the cycle. The other methods require a valid one.
func (c Cycle) Check() *Rejection {
	if c.Per == PerLifetime || !c.Per.Valid() {
		return Invalid("per", c.Per.String(), "HOUR, DAY, WEEK, MONTH or YEAR", "is not a period that can repeat from an anchor")
	}
	if r := checkZone(c.Zone); r != nil {
		return r
	}
	if y := c.Anchor.UTC().Year(); y < minAnchorYear || y > maxAnchorYear {
		return Invalid("anchor_time", formatTime(c.Anchor), "a time in the years "+itoa(minAnchorYear)+" to "+itoa(maxAnchorYear), "is out of range")
	}
	return nil
}

// Start returns the start of period n, in UTC.
func (c Cycle) Start(n int) time.Time {
	if n == 0 || c.Per == PerHour {
		return time.Unix(c.Anchor.Unix()+int64(n)*3600, int64(c.Anchor.Nanosecond())).UTC()
	}
	local := c.Anchor.In(location(c.Zone))
	y, m, d := local.Date()
	switch c.Per {
	case PerDay:
		d += n
	case PerWeek:
		d += 7 * n
	case PerMonth:
		m += time.Month(n)
	default:
		y += n
	}
	if c.Per >= PerMonth {
		d = min(d, time.Date(y, m+1, 0, 0, 0, 0, 0, time.UTC).Day())
	}
	return firstInstant(time.Date(y, m, d, local.Hour(), local.Minute(), local.Second(), local.Nanosecond(), time.UTC), local.Location())
}

// meanSeconds holds the average length of each period.
var meanSeconds = [...]int64{PerHour: 3600, PerDay: 86400, PerWeek: 7 * 86400, PerMonth: 2629746, PerYear: 31556952}

// Index returns the number of the period that contains t. It takes constant time.
func (c Cycle) Index(t time.Time) int {
	n := int((t.Unix() - c.Anchor.Unix()) / meanSeconds[c.Per])
	for c.Start(n).After(t) {
		n--
	}
	for !c.Start(n + 1).After(t) {
		n++
	}
	return n
}

// Window returns the bounds [start, end) of the period that contains t.
func (c Cycle) Window(t time.Time) (start, end time.Time) { return c.windowOf(1, t) }

// windowOf is like Window for groups of count periods, one of which starts at the anchor.
func (c Cycle) windowOf(count int, t time.Time) (start, end time.Time) {
	n := c.Index(t)
	sinceFirst := (n%count + count) % count // n is negative before the anchor

	first := n - sinceFirst
	return c.Start(first), c.Start(first + count)
}

// firstInstant returns the first instant at which clocks in loc show the given wall-clock time or a later one. The
// argument wall holds that date and time of day; its own zone must be UTC. If a clock change skips that time, the
// result is the instant of the change. If the time occurs twice, the result is the first occurrence.
func firstInstant(wall time.Time, loc *time.Location) time.Time {
	// Walk forward through the zone's offsets. Starting one day early is enough, because no offset reaches a day.
	for at := wall.Add(-24 * time.Hour).In(loc); ; {
		_, offset := at.Zone()
		_, end := at.ZoneBounds()
		t := Later(wall.Add(-time.Duration(offset)*time.Second), at)
		if end.IsZero() || t.Before(end) || !end.After(at) {
			return t.UTC()
		}
		at = end
	}
}

// location returns the named time zone. The name was validated when it was stored; if it cannot be loaded now, location
// returns UTC.
func location(name string) *time.Location {
	if loc, err := zone(name); err == nil {
		return loc
	}
	return time.UTC
}
