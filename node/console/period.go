package console

import (
	"net/url"
	"slices"
	"time"
)

// preset is a period that a filter offers by name. Its bounds are days or months, and inclusive.
type preset struct{ name, from, to string }

// Today returns the user's date.
func (v *visit) Today() string { return v.now.In(v.zone).Format(time.DateOnly) }

// DayPresets returns the links that set the page's parameters "from" and "to" to a common range of days.
func (v *visit) DayPresets() []link {
	today := v.Today()
	thisMonth := today[:len(monthLayout)] + "-01"
	endOfLastMonth := addDays(thisMonth, -1)

	return v.presetLinks([]preset{
		{"any time", "", ""},
		{"today", today, today},
		{"7 days", addDays(today, -6), today},
		{"30 days", addDays(today, -29), today},
		{"this month", thisMonth, today},
		{"last month", endOfLastMonth[:len(monthLayout)] + "-01", endOfLastMonth},
	})
}

// MonthPresets is like DayPresets for months.
func (v *visit) MonthPresets() []link {
	year, current, _ := v.now.In(v.zone).Date()
	month := func(m time.Month) string { return time.Date(year, m, 1, 0, 0, 0, 0, time.UTC).Format(monthLayout) }
	quarter := current - (current-1)%3

	return v.presetLinks([]preset{
		{"this month", month(current), month(current)},
		{"last month", month(current - 1), month(current - 1)},
		{"last quarter", month(quarter - 3), month(quarter - 1)},
		{"this year", month(time.January), month(current)},
		{"last year", month(time.January - 12), month(time.December - 12)},
	})
}

// presetLinks keeps the page's other filters, and returns to its first rows.
func (v *visit) presetLinks(presets []preset) (links []link) {
	for _, p := range presets {
		q := url.Values{}
		for name, values := range v.r.URL.Query() {
			isOtherFilter := !slices.Contains([]string{"done", "unconfirmed", "page", "from", "to"}, name)
			if isOtherFilter && values[0] != "" {
				q[name] = values[:1]
			}
		}
		if p.from != "" {
			q.Set("from", p.from)
			q.Set("to", p.to)
		}

		links = append(links, link{v.pageURL(v.Path(), q), p.name, v.arg("from") == p.from && v.arg("to") == p.to})
	}
	return links
}

// CampaignOrders returns the URL of the orders that campaigns have had in the last days, or "" if the user may not list them.
func (v *visit) CampaignOrders(days int) string {
	if !v.CanSee("paid-orders") {
		return ""
	}
	return v.To("orders", "tab", "all", "only", withCampaign, "from", addDays(v.Today(), 1-days), "to", v.Today())
}
