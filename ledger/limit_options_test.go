package ledger

import (
	"slices"
	"testing"
	"time"
)

func TestPeriodsOfSeveralUnits(t *testing.T) {
	t.Parallel()
	parse := func(text string) time.Time {
		at, err := time.Parse(time.RFC3339, text+":00:00Z")
		if err != nil {
			t.Fatal(err)
		}
		return at
	}

	for _, c := range []struct {
		per                           Period
		count                         int
		zone, anchor, now, start, end string
	}{
		{PerHour, 5, "", "2026-01-01T00", "2026-01-01T04", "2026-01-01T00", "2026-01-01T05"},
		{PerHour, 5, "", "2026-01-01T00", "2026-01-02T01", "2026-01-02T01", "2026-01-02T06"},
		{PerHour, 5, "", "2026-01-01T00", "2025-12-31T23", "2025-12-31T19", "2026-01-01T00"},
		{PerHour, 5, "", "2026-01-01T00", "2025-12-31T19", "2025-12-31T19", "2026-01-01T00"},
		// The clocks change on 29 March. Hours keep their length, and days their local time.
		{PerHour, 5, "Europe/Berlin", "2026-03-28T23", "2026-03-29T04", "2026-03-29T04", "2026-03-29T09"},
		{PerDay, 3, "Europe/Berlin", "2026-03-27T23", "2026-03-30T21", "2026-03-27T23", "2026-03-30T22"},
		{PerWeek, 2, "", "2026-01-05T00", "2026-01-20T00", "2026-01-19T00", "2026-02-02T00"},
		{PerMonth, 3, "", "2026-01-31T00", "2026-05-01T00", "2026-04-30T00", "2026-07-31T00"},
	} {
		l := Limit{Name: "l", Per: c.per, PerCount: c.count, Zone: c.zone, Anchor: parse(c.anchor)}
		if r := l.Check(); r != nil {
			t.Fatal(r)
		}
		if start, end := l.Window(parse(c.now)); !start.Equal(parse(c.start)) || !end.Equal(parse(c.end)) {
			t.Errorf("%+v: got %s to %s", c, start, end)
		}
	}
}

func TestInvalidLimitOptions(t *testing.T) {
	t.Parallel()
	anchor, by := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), []string{"member"}
	ending := func(at time.Time) []Exception {
		return []Exception{{Subject: []Attribute{{"member", "ann"}}, Ends: at}}
	}

	for i, c := range []struct {
		field string
		limit Limit
	}{
		{"per_count", Limit{Per: PerHour, PerCount: 5}},
		{"per_count", Limit{PerCount: 5}},
		{"per_count", Limit{Per: PerHour, PerCount: -1, Anchor: anchor}},
		{"per_count", Limit{Per: PerMonth, PerCount: 13, Anchor: anchor}},
		{"per", Limit{PerCount: 5, Anchor: anchor}},
		{"alert_percents", Limit{AlertPercents: []int{80}}},
		{"alert_percents", Limit{By: by, AlertPercents: []int{0}}},
		{"alert_percents", Limit{By: by, AlertPercents: []int{101}}},
		{"alert_percents", Limit{By: by, AlertPercents: []int{80, 80}}},
		{"alert_percents", Limit{By: by, AlertPercents: []int{1, 2, 3, 4, 5, 6, 7, 8, 9}}},
		{"exceptions.end_time", Limit{By: by, Exceptions: ending(anchor)}},
		{"exceptions.end_time", Limit{By: by, Exceptions: ending(time.Unix(0, 0)), ExceptionRows: true}},
	} {
		c.limit.Name = "l"
		if r := c.limit.Check(); r == nil || r.Field != c.field {
			t.Errorf("limit %d: %v, want a rejection of %s", i, r, c.field)
		}
	}
}

func TestAlertsReached(t *testing.T) {
	t.Parallel()
	l := Limit{AlertPercents: []int{50, 80, 100}}
	for _, c := range []struct {
		used, maximum int64
		want          []int
	}{
		{1, 3, nil},
		{2, 3, []int{50}},
		{79, 100, []int{50}},
		{80, 100, []int{50, 80}},
		{105, 100, []int{50, 80, 100}},
		{0, 0, nil},
		{MaxSum - 1, MaxSum, []int{50, 80}},
	} {
		if got := l.AlertsReached(c.used, c.maximum); !slices.Equal(got, c.want) {
			t.Errorf("%d of %d reach %v, want %v", c.used, c.maximum, got, c.want)
		}
	}
}
