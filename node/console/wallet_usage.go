package console

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger/money"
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
		return nil, nil //nolint:nilnil // the statement says so
	}
	if err != nil {
		return nil, err
	}

	days := res.GetDays()
	u := &walletUsage{Days: len(days)}
	for _, day := range days {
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
		return nil, nil //nolint:nilnil // the page has no chart
	}

	slices.Reverse(days)
	u.Chart = dailyBars(days, u.Busiest.GetSpentMinor(), res.GetCurrency())
	return u, nil
}

// dailyBars draws the spending of consecutive days. peak is the largest.
func dailyBars(days []*cofferv1.StatementDay, peak int64, currency string) template.HTML {
	const minSlots, labels, labelRadius, barShare = 14, 5, 32, 0.76

	step := gridStep(max(1, peak))
	a := axis{top: max(step, (peak+step-1)/step*step)}

	var b strings.Builder
	fmt.Fprintf(&b, `<svg class="chart" viewBox="0 0 %g %g" role="img" aria-label="Spending by day">`, chartWidth, chartHeight)
	a.drawGrid(&b, step, currency)

	// A young wallet's few days keep the width of an ordinary bar.
	slots := max(len(days), minSlots)
	width, every := (chartWidth-chartLeft)/float64(slots), (slots+labels-1)/labels
	for i, day := range days {
		left, top := chartLeft+width*float64(i), a.y(day.GetSpentMinor())
		if day.GetSpentMinor() > 0 {
			top = min(top, chartBottom-1)
			fmt.Fprintf(&b, `<rect class="bar-spent" x="%.1f" y="%.1f" width="%.1f" height="%.1f"><title>%s: %s</title></rect>`,
				left+width*(1-barShare)/2, top, width*barShare, chartBottom-top,
				dayLabel(day.GetDate()), template.HTMLEscapeString(money.Text(day.GetSpentMinor(), currency)))
		}

		if middle := left + width/2; i%every == 0 && middle+labelRadius <= chartWidth {
			fmt.Fprintf(&b, `<text x="%.1f" y="%g" text-anchor="middle">%s</text>`, middle, chartHeight-4, dayLabel(day.GetDate()))
		}
	}
	b.WriteString("</svg>")
	return template.HTML(b.String()) //nolint:gosec // numbers, dates and an escaped amount
}

// dayLabel formats a date such as 2026-04-15 as "15 Apr".
func dayLabel(date string) string {
	day, _ := time.Parse(time.DateOnly, date) // the server has formatted it
	return day.Format("2 Jan")
}
