package pricing

import "time"

// Schedule says when a campaign runs. A zero time is no bound.
type Schedule struct {
	Campaign, Currency string
	Starts, Ends       time.Time
}

// RunsAt reports whether the campaign has started, and has not ended.
func (s *Schedule) RunsAt(now time.Time) bool {
	return !now.Before(s.Starts) && (s.Ends.IsZero() || now.Before(s.Ends))
}

// WhyIdle says why the campaign does not run, or returns "" if it does.
func (s *Schedule) WhyIdle(now time.Time) string {
	const layout = time.DateTime + " UTC"

	switch {
	case s.RunsAt(now):
		return ""
	case now.Before(s.Starts):
		return "it has not started; it starts at " + s.Starts.UTC().Format(layout)
	}
	return "it ended at " + s.Ends.UTC().Format(layout)
}

// RecentEnd is how long staff are told that a campaign has ended.
const RecentEnd = 7 * 24 * time.Hour

// Calendar has the schedules of a tenant's automatic campaigns, and the time of a cart. Carts share the schedules, which never
// change. Only staff may learn of a campaign that does not run, so no price depends on a calendar.
type Calendar struct {
	Schedules []Schedule
	Now       time.Time
}

// isMissed reports whether a cart has come too early for a campaign, or a little too late.
func (c *Calendar) isMissed(s *Schedule, currency string) bool {
	isForgotten := !s.Ends.IsZero() && c.Now.Sub(s.Ends) >= RecentEnd
	return s.Currency == currency && !s.RunsAt(c.Now) && !isForgotten
}
