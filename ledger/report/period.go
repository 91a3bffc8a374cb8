package report

import (
	"cmp"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// MaxMonths is the largest number of months in one report.
const MaxMonths = 120

// monthLayout is the format of a month's name.
const monthLayout = "2006-01"

// Period is a time range in whole milliseconds. Both bounds are inclusive.
type Period struct {
	// From is zero if the period has no lower bound.
	From, Cutoff time.Time
	// Zone is the time zone of calendar days and months.
	Zone *time.Location
}

// ParsePeriod returns the period from start through end. Each of the two is a month (2026-04), a day (2026-04-15), an
// RFC 3339 time or empty. The zone is an IANA name, or empty for UTC. If end is empty, or is a month or day that is not
// over yet, the cutoff is the current time.
func ParsePeriod(start, end, zone string, now time.Time) (Period, *ledger.Rejection) {
	loc, err := time.LoadLocation(zone)
	if err != nil || ledger.CheckPortableZone(zone) != nil {
		return Period{}, ledger.Invalid("time_zone", ledger.Excerpt(zone), "an IANA name such as America/Sao_Paulo", "is not a known time zone")
	}
	p := Period{Cutoff: now, Zone: loc}
	var r *ledger.Rejection
	if start != "" {
		if p.From, _, r = p.bounds("period_start", start); r != nil {
			return Period{}, r
		}
	}
	if end != "" {
		var next time.Time
		if p.Cutoff, next, r = p.bounds("period_end", end); r != nil {
			return Period{}, r
		}
		if !next.IsZero() {
			p.Cutoff = earlier(next.Add(-time.Millisecond), now)
		}
	}
	if p.From.After(p.Cutoff) {
		return Period{}, ledger.Invalid("period_start", start, "up to "+p.Cutoff.In(loc).Format(time.RFC3339), "is after the end of the period")
	}
	return p, nil
}

// bounds parses a month, a day or a time. For a month or day, it returns its first instant and the first instant of the
// following one. For a time, it returns that time and the zero time.
func (p Period) bounds(field, text string) (first, next time.Time, r *ledger.Rejection) {
	for layout, unit := range map[string]ledger.Period{monthLayout: ledger.PerMonth, time.DateOnly: ledger.PerDay, time.RFC3339: ledger.PerLifetime} {
		t, err := time.Parse(layout, text)
		switch {
		case err != nil || t.Unix() < 0:
		case unit == ledger.PerLifetime: // text is a time, not a month or day
			return t.UTC().Truncate(time.Millisecond), next, nil
		default:
			// Use noon, because a change to daylight saving time may skip midnight.
			first, next = p.window(unit, time.Date(t.Year(), t.Month(), t.Day(), 12, 0, 0, 0, p.Zone))
			return first, next, nil
		}
	}
	return first, next, ledger.Invalid(field, ledger.Excerpt(text), "2026-04, 2026-04-15 or 2026-04-15T09:00:00Z, from 1970 on", "is not a month, a day or a time")
}

// window returns the bounds [first, next) of the calendar unit that contains t.
func (p Period) window(unit ledger.Period, t time.Time) (first, next time.Time) {
	return (&ledger.Limit{Per: unit, Zone: p.Zone.String()}).Window(t)
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// Contains reports whether t is in the period.
func (p Period) Contains(t time.Time) bool { return !t.Before(p.From) && !t.After(p.Cutoff) }

// Months splits the period into calendar months. The first and the last may be partial. Without a start, it returns
// only the month of the cutoff.
func (p Period) Months() ([]Period, *ledger.Rejection) {
	lastMonthStart, _ := p.window(ledger.PerMonth, p.Cutoff)
	var months []Period
	for from := cmp.Or(p.From, lastMonthStart); !from.After(p.Cutoff); {
		if len(months) == MaxMonths {
			return nil, ledger.Invalid("period_start", p.From.In(p.Zone).Format(time.DateOnly), fmt.Sprintf("%d months", MaxMonths), "makes the report too long")
		}
		_, next := p.window(ledger.PerMonth, from)
		months, from = append(months, Period{from, earlier(next.Add(-time.Millisecond), p.Cutoff), p.Zone}), next
	}
	return months, nil
}

// Days splits a period that has a start into calendar days.
func (p Period) Days() (days []Period) {
	for from := p.From; !from.After(p.Cutoff); {
		_, next := p.window(ledger.PerDay, from)
		days = append(days, Period{from, earlier(next.Add(-time.Millisecond), p.Cutoff), p.Zone})
		from = next
	}
	return days
}

// Month returns the name of the month in which the period starts, such as 2026-04.
func (p Period) Month() string { return p.From.In(p.Zone).Format(monthLayout) }
