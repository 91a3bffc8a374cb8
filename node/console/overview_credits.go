package console

import (
	"html/template"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// creditKinds has the kinds of a CreditsRow, each with its heading.
var creditKinds = []labeledText{{"WALLET", "Credits"}, {"GIFT_CARD", "Gift cards"}}

// creditSales is the last days of all wallets, or of all gift cards. Its maps hold amounts by currency or unit.
type creditSales struct {
	Title                     string
	Funded, Used, Outstanding map[string]int64
	// The prices of what was sold, was used, and is outstanding.
	Sold, Earned, Deferred map[string]int64

	// Measure is what Charts show by day: "sold" or "used".
	Measure string
	Charts  map[string]template.HTML
	Tabs    []link
}

// AddedDiffers reports whether the credits that were added say more than the sales, which are gross and in money.
func (c *creditSales) AddedDiffers() bool {
	for currency, added := range c.Funded {
		if added != c.Sold[currency] {
			return true
		}
	}
	return false
}

// loadCredits adds the figures of wallets and gift cards. As in readSales, a failure does not fail the page.
func (p *overviewPage) loadCredits() {
	v := p.v
	if !v.May(cofferv1connect.ReportServiceGetSalesProcedure) || !v.May(cofferv1connect.CreditServiceListWalletsProcedure) {
		return
	}

	res, err := v.reports.GetSales(v.ctx, &cofferv1.GetSalesRequest{Credits: true, TimeZone: v.Zone()})
	if err != nil {
		v.log.Warn().Err(err).Msg("credit sales unavailable")
	}
	if err != nil || res.GetUnavailable() {
		hasWallets, _ := optionalFeatures["wallets"](v.ctx, v.Console) // it decides only whether a notice appears
		p.CreditsUnavailable = hasWallets
		return
	}

	for _, kind := range creditKinds {
		c := sumCredits(res, kind.Name)
		if len(c.Funded)+len(c.Used)+len(c.Outstanding)+len(c.Sold) > 0 {
			c.Title = kind.Text
			c.drawCharts(v, res, kind.Name)
			showZero(c.Used, c.Outstanding, c.Funded, c.Sold)
			showZero(c.Outstanding, c.Used)
			showZero(c.Sold, c.Deferred, c.Earned, c.Used)
			p.Credits = append(p.Credits, c)
		}
	}
}

// showZero gives an empty figure a 0 in the currencies of the first other figure that has any.
func showZero(figure map[string]int64, others ...map[string]int64) {
	for _, other := range others {
		if len(figure) > 0 {
			return
		}
		for currency := range other {
			figure[currency] = 0
		}
	}
}

func sumCredits(res *cofferv1.GetSalesResponse, kind string) *creditSales {
	sum := func(firstDay string, figure func(*cofferv1.CreditsRow) int64) map[string]int64 {
		totals := map[string]int64{}
		for _, r := range res.GetCredits() {
			if r.GetKind() == kind && r.GetDay() >= firstDay && figure(r) != 0 {
				totals[r.GetCurrency()] += figure(r)
			}
		}
		return totals
	}

	first, today := res.GetFirstDay(), res.GetLastDay()
	return &creditSales{
		Funded:      sum(first, (*cofferv1.CreditsRow).GetFundedMinor),
		Used:        sum(first, (*cofferv1.CreditsRow).GetUsedMinor),
		Outstanding: sum(today, (*cofferv1.CreditsRow).GetOutstandingMinor),
		Sold:        sum(first, (*cofferv1.CreditsRow).GetSoldMinor),
		Earned:      sum(first, (*cofferv1.CreditsRow).GetEarnedMinor),
		Deferred:    sum(today, (*cofferv1.CreditsRow).GetDeferredMinor),
	}
}

// drawCharts draws the usage by day, or the sales if the user has chosen them or nothing was used.
func (c *creditSales) drawCharts(v *visit, res *cofferv1.GetSalesResponse, kind string) {
	c.Measure = "used"
	totals, figure := c.Used, (*cofferv1.CreditsRow).GetUsedMinor
	if len(c.Sold) > 0 && (v.arg("chart") == "sold" || len(c.Used) == 0) {
		c.Measure, totals, figure = "sold", c.Sold, (*cofferv1.CreditsRow).GetSoldMinor
	}
	if len(c.Sold) > 0 && len(c.Used) > 0 {
		c.Tabs = []link{{v.WithParam("chart", "used"), "used", c.Measure == "used"}, {v.WithParam("chart", "sold"), "sold", c.Measure == "sold"}}
	}

	c.Charts = map[string]template.HTML{}
	for currency := range totals {
		byDay := map[string]int64{}
		for _, r := range res.GetCredits() {
			if r.GetKind() == kind && r.GetCurrency() == currency {
				byDay[r.GetDay()] = figure(r)
			}
		}
		c.Charts[currency] = dailyBars(c.Title+" "+c.Measure+" by day", currency, res.GetFirstDay(), res.GetLastDay(), byDay)
	}
}
