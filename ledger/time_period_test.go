package ledger

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

func at(t testing.TB, s string) time.Time {
	t.Helper()
	v, err := time.Parse(time.RFC3339, s)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestWindows(t *testing.T) {
	for _, c := range []struct {
		per             Period
		zone, now       string
		start, end, why string
	}{
		{PerDay, "Asia/Tokyo", "2026-03-10T14:59:59Z", "2026-03-09T15:00:00Z", "2026-03-10T15:00:00Z", "a day nine hours ahead"},
		{PerDay, "Asia/Tokyo", "2026-03-10T15:00:00Z", "2026-03-10T15:00:00Z", "2026-03-11T15:00:00Z", "and the next"},
		{PerDay, "Europe/Berlin", "2026-03-29T10:00:00Z", "2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z", "a day of 23 hours"},
		{PerDay, "Europe/Berlin", "2026-10-25T10:00:00Z", "2026-10-24T22:00:00Z", "2026-10-25T23:00:00Z", "a day of 25 hours"},
		{PerDay, "America/Sao_Paulo", "2018-11-04T12:00:00Z", "2018-11-04T03:00:00Z", "2018-11-05T02:00:00Z", "clocks skipped midnight"},
		{PerDay, "America/Havana", "2026-11-01T12:00:00Z", "2026-11-01T04:00:00Z", "2026-11-02T05:00:00Z", "midnight came twice"},
		{PerHour, "Europe/Berlin", "2026-10-25T00:30:00Z", "2026-10-25T00:00:00Z", "2026-10-25T01:00:00Z", "02:30 the first time"},
		{PerHour, "Europe/Berlin", "2026-10-25T01:30:00Z", "2026-10-25T01:00:00Z", "2026-10-25T02:00:00Z", "02:30 the second time"},
		{PerHour, "Asia/Kolkata", "2026-10-25T01:30:00Z", "2026-10-25T01:30:00Z", "2026-10-25T02:30:00Z", "half an hour off"},
		{PerWeek, "", "2026-03-01T23:59:59Z", "2026-02-23T00:00:00Z", "2026-03-02T00:00:00Z", "Sunday is the last day"},
		{PerMonth, "America/Sao_Paulo", "2026-03-01T02:59:59Z", "2026-02-01T03:00:00Z", "2026-03-01T03:00:00Z", "still February there"},
		{PerYear, "Pacific/Auckland", "2026-12-31T11:00:00Z", "2026-12-31T11:00:00Z", "2027-12-31T11:00:00Z", "a new year there"},
	} {
		l := Limit{Per: c.per, Zone: c.zone}
		start, end := l.Window(at(t, c.now))
		if !start.Equal(at(t, c.start)) || !end.Equal(at(t, c.end)) {
			t.Errorf("%s: %s to %s, want %s to %s", c.why, start.Format(time.RFC3339), end.Format(time.RFC3339), c.start, c.end)
		}
	}
	if start, end := (&Limit{}).Window(time.Now()); !start.IsZero() || !end.IsZero() {
		t.Errorf("ever is from %s to %s", start, end)
	}
}

// Periods are contiguous, contain the given time, and start when the local date changes.
func TestWindowsDivideTime(t *testing.T) {
	zones := []string{
		"", "America/Sao_Paulo", "America/Havana", "Europe/Berlin", "Asia/Tokyo", "Asia/Beirut", "Australia/Lord_Howe", "Pacific/Apia",
		"Africa/Cairo", "America/Asuncion", "Asia/Tehran", "Atlantic/Azores", "Asia/Gaza", "America/Nuuk", "Antarctica/Troll",
	}
	seeded.Check(t, func(t *rapid.T) {
		l := Limit{Per: Period(rapid.IntRange(1, 5).Draw(t, "period")), Zone: rapid.SampledFrom(zones).Draw(t, "zone")}
		now := time.Unix(rapid.Int64Range(946_684_800, 2_145_916_800).Draw(t, "time"), 0)
		start, end := l.Window(now)
		if now.Before(start) || !now.Before(end) {
			t.Fatalf("%s is not within %s and %s", now, start, end)
		}
		if s, e := l.Window(end.Add(-time.Second)); !s.Equal(start) || !e.Equal(end) {
			t.Fatalf("the last second of %s to %s is in %s to %s", start, end, s, e)
		}
		if s, _ := l.Window(end); !s.Equal(end) {
			t.Fatalf("after %s comes %s", end, s)
		}
		loc, err := zone(l.Zone)
		if err != nil {
			t.Fatal(err)
		}
		if l.Per != PerHour && start.In(loc).YearDay() == start.Add(-time.Second).In(loc).YearDay() {
			t.Fatalf("%s is no beginning of a day in %s", start, l.Zone)
		}
	})
}
