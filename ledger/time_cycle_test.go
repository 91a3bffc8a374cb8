package ledger_test

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestCycleBoundaries(t *testing.T) {
	t.Parallel()
	parse := func(s string) time.Time {
		at, err := time.Parse(time.RFC3339, s)
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	for _, tc := range []struct {
		name   string
		per    ledger.Period
		zone   string
		starts []string // periods -1, 0, 1, …
	}{
		{"third in Seoul", ledger.PerMonth, "Asia/Seoul", []string{"2025-12-03T00:00:00+09:00", "2026-01-03T00:00:00+09:00", "2026-02-03T00:00:00+09:00"}},
		{"short months", ledger.PerMonth, "", []string{"2025-12-31T09:30:00Z", "2026-01-31T09:30:00Z", "2026-02-28T09:30:00Z", "2026-03-31T09:30:00Z", "2026-04-30T09:30:00Z"}},
		{"leap day", ledger.PerYear, "", []string{"2023-02-28T00:00:00Z", "2024-02-29T00:00:00Z", "2025-02-28T00:00:00Z", "2026-02-28T00:00:00Z", "2027-02-28T00:00:00Z", "2028-02-29T00:00:00Z"}},
		{"skipped time", ledger.PerDay, "America/New_York", []string{"2026-03-06T02:30:00-05:00", "2026-03-07T02:30:00-05:00", "2026-03-08T03:00:00-04:00", "2026-03-09T02:30:00-04:00"}},
		{"repeated time", ledger.PerWeek, "Europe/Berlin", []string{"2026-10-11T02:30:00+02:00", "2026-10-18T02:30:00+02:00", "2026-10-25T02:30:00+02:00", "2026-11-01T02:30:00+01:00"}},
		{"end of a leap year", ledger.PerDay, "Europe/Berlin", []string{"2040-12-29T12:00:00+01:00", "2040-12-30T12:00:00+01:00", "2040-12-31T12:00:00+01:00", "2041-01-01T12:00:00+01:00"}},
		{"hours", ledger.PerHour, "Europe/Berlin", []string{"2026-10-25T01:15:00+02:00", "2026-10-25T02:15:00+02:00", "2026-10-25T02:15:00+01:00"}},
	} {
		c := ledger.Cycle{Per: tc.per, Anchor: parse(tc.starts[1]), Zone: tc.zone}
		if r := c.Check(); r != nil {
			t.Fatalf("%s: %v", tc.name, r)
		}
		for i, s := range tc.starts {
			n, want := i-1, parse(s)
			if got := c.Start(n); !got.Equal(want) {
				t.Errorf("%s: period %d starts at %s, want %s", tc.name, n, got, want)
			}
			if at, before := c.Index(want), c.Index(want.Add(-time.Millisecond)); at != n || before != n-1 {
				t.Errorf("%s: periods %d and %d meet at %s, want %d and %d", tc.name, before, at, want, n-1, n)
			}
		}
	}
}

func TestCycleCheck(t *testing.T) {
	t.Parallel()
	anchor := time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC)
	for field, c := range map[string]ledger.Cycle{
		"per":         {Anchor: anchor},
		"time_zone":   {Per: ledger.PerDay, Anchor: anchor, Zone: "Mars/Olympus"},
		"anchor_time": {Per: ledger.PerDay},
	} {
		if r := c.Check(); r == nil || r.Code != ledger.InvalidArgument || r.Field != field {
			t.Errorf("%+v: got %v, want an invalid %s", c, r, field)
		}
	}
}
