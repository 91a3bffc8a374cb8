package console

import (
	"html/template"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// usageDays is the number of days in a wallet's chart, unless the user has chosen the first.
const usageDays = 30

// walletUsage is what a wallet has spent on the last days of a period.
type walletUsage struct {
	Chart template.HTML
	// Days is the number of days in the chart. Active lists those with spending or refunds, newest first.
	Days            int
	Active          []*cofferv1.StatementDay
	Spent, Refunded int64
	Busiest         *cofferv1.StatementDay
}

// walletUsage returns nil if nothing was spent or refunded on those days, or if they are in an unreadable archive.
func (v *visit) walletUsage(period *cofferv1.StatementRequest) (*walletUsage, error) {
	req := proto.CloneOf(period)
	req.ByDay, req.NewestFirst, req.TimeZone = true, true, v.zone.String()
	if req.GetFromTime() == nil {
		req.PageSize = usageDays
	}

	res, err := v.credits.Statement(v.ctx, req)
	if isArchiveUnreadable(err) {
		return nil, nil // the statement says so
	}
	if err != nil {
		return nil, err
	}

	days := res.GetDays()
	u := &walletUsage{Days: len(days)}
	byDay := map[string]int64{}
	for _, day := range days {
		byDay[day.GetDate()] = day.GetSpentMinor()
		u.Spent += day.GetSpentMinor()
		u.Refunded += day.GetRefundedMinor()
		if day.GetSpentMinor() > u.Busiest.GetSpentMinor() {
			u.Busiest = day
		}
		if day.GetSpentMinor() != 0 || day.GetRefundedMinor() != 0 {
			u.Active = append(u.Active, day)
		}
	}
	if len(u.Active) == 0 {
		return nil, nil // the page has no chart
	}

	u.Chart = dailyBars("Spending by day", res.GetCurrency(), days[len(days)-1].GetDate(), days[0].GetDate(), byDay)
	return u, nil
}
