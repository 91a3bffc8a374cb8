package console

import (
	"html/template"
	"slices"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// salesDays is the number of days that GetSales covers by default.
const salesDays = 30

// sold sums rows of sales in one currency. Sales is gross.
type sold struct{ Orders, Sales, Cost int64 }

// add adds a row. In a sum of all campaigns, an order with two of them counts once.
func (s *sold) add(r *cofferv1.SalesRow, ofAll bool) {
	s.Orders += r.GetOrders()
	s.Sales += r.GetSalesMinor()
	s.Cost += r.GetCostMinor()

	if ofAll {
		s.Orders -= r.GetSharedOrders()
		s.Sales -= r.GetSharedSalesMinor()
	}
}

// Average returns the gross total of the average order, rounded to the nearest minor unit.
func (s *sold) Average() int64 { return (s.Sales + s.Orders/2) / max(1, s.Orders) }

// currencySales is what one campaign, or all of them, sold in one currency.
type currencySales struct {
	Currency                string
	Today, Period, Lifetime sold
	Chart                   template.HTML
}

// campaignSales is what one campaign, or all of them, sold in a period that ends today.
type campaignSales struct {
	*cofferv1.GetSalesResponse
	// Shown is false if the sales are unavailable, or if the user may not see them.
	Shown bool
	ofAll bool
}

// readSales reads the sales that req selects, on the last days in the user's time zone.
//
// A failure makes the sales unavailable, and does not fail the page, which is also the way to freeze a campaign.
func readSales(v *visit, req *cofferv1.GetSalesRequest, days int) campaignSales {
	if !v.May(cofferv1connect.ReportServiceGetSalesProcedure) {
		return campaignSales{}
	}

	req.TimeZone = v.Zone()
	if days != salesDays {
		today := v.now.In(v.zone).Format(time.DateOnly)
		req.PeriodStart, req.PeriodEnd = addDays(today, 1-days), today
	}

	res, err := v.reports.GetSales(v.ctx, req)
	if err != nil {
		v.log.Warn().Err(err).Msg("sales unavailable")
		res = &cofferv1.GetSalesResponse{Unavailable: true}
	}
	return campaignSales{res, !res.GetUnavailable(), req.GetBudget() == ""}
}

// Of returns those of the rows that count a campaign's orders, which is one for each currency.
func (campaignSales) Of(campaign string, rows []*cofferv1.SalesRow) []*cofferv1.SalesRow {
	return slices.DeleteFunc(slices.Clone(rows), func(r *cofferv1.SalesRow) bool { return r.GetBudget() != campaign || r.GetOrders() == 0 })
}

// Currencies returns the sums of each currency, in alphabetical order.
func (s campaignSales) Currencies() (all []*currencySales) {
	var names []string
	for _, r := range slices.Concat(s.GetLifetime(), s.GetDays()) {
		names = append(names, r.GetCurrency())
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		all = append(all, s.in(name))
	}
	return all
}

func (s campaignSales) in(currency string) *currencySales {
	c := &currencySales{Currency: currency}
	for _, r := range s.GetLifetime() {
		if r.GetCurrency() == currency {
			c.Lifetime.add(r, s.ofAll)
		}
	}

	byDay := map[string]int64{}
	for _, r := range s.GetDays() {
		if r.GetCurrency() != currency {
			continue
		}

		var row sold
		row.add(r, s.ofAll)
		byDay[r.GetDay()] += row.Sales

		c.Period.add(r, s.ofAll)
		if r.GetDay() == s.GetLastDay() {
			c.Today.add(r, s.ofAll)
		}
	}

	c.Chart = dailyBars("Gross sales by day", currency, s.GetFirstDay(), s.GetLastDay(), byDay)
	return c
}
