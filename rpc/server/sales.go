package server

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The number of days of GetSales.
const defaultSalesDays, maxSalesDays = 30, 366

func (s *reportService) GetSales(ctx context.Context, m *cofferv1.GetSalesRequest) (*cofferv1.GetSalesResponse, error) {
	q, r := salesQuery(tenantOf(ctx), m, s.reports.Now())
	if r != nil {
		return nil, r
	}

	res := &cofferv1.GetSalesResponse{FirstDay: lastDate(q.Days[0], 0), LastDay: lastDate(q.Days[len(q.Days)-1], 0)}
	if m.GetCredits() {
		return s.withCredits(ctx, res, q.Days)
	}

	sales, err := s.reports.CampaignSales(ctx, q)
	if err != nil {
		return nil, err
	}

	res.Unavailable = sales == nil
	if sales != nil {
		res.Days, res.Totals, res.Lifetime = salesRows(sales.Days), salesRows(sales.Totals), salesRows(sales.Lifetime)
	}
	return res, nil
}

func (s *reportService) withCredits(ctx context.Context, res *cofferv1.GetSalesResponse, days []report.Period) (*cofferv1.GetSalesResponse, error) {
	rows, available, err := s.reports.CreditsByDay(ctx, tenantOf(ctx), days)
	if err != nil {
		return nil, err
	}

	res.Unavailable = !available
	for _, r := range rows {
		res.Credits = append(res.Credits, &cofferv1.CreditsRow{
			Day: r.Day, Kind: string(r.Kind), Currency: r.Currency,
			FundedMinor: r.Funded, UsedMinor: r.Used, OutstandingMinor: r.Outstanding,
			SoldMinor: r.Sold, EarnedMinor: r.Earned, DeferredMinor: r.Deferred,
		})
	}
	return res, nil
}

func salesQuery(tenant string, m *cofferv1.GetSalesRequest, now time.Time) (reports.SalesQuery, *ledger.Rejection) {
	q := reports.SalesQuery{Tenant: tenant, Campaign: ledger.ParseBudget(tenant, m.GetBudget()), OmitLifetime: m.GetOmitLifetime()}
	for _, name := range m.GetBudgets() {
		q.Among = append(q.Among, ledger.ParseBudget(tenant, name))
	}

	days, r := salesDays(m, now)
	if r != nil {
		return q, r
	}
	q.Days = days

	ofOne := m.GetBudget() != ""
	if ofOne {
		if r := checkBudget(q.Campaign); r != nil {
			return q, r
		}
	}

	if ofOne && m.GetCredits() {
		return q, ledger.Invalid("budget", ledger.Excerpt(m.GetBudget()), "a budget or credits", "cannot be combined with credits")
	}
	if len(q.Among) > 0 && (ofOne || m.GetCredits()) {
		return q, ledger.Invalid("budgets", ledger.Excerpt(m.GetBudgets()[0]), "budgets, a budget or credits", "cannot be combined with budget or credits")
	}
	return q, nil
}

// salesDays returns the requested days. Today is a whole day too, whose few rows of sums do not depend on the traffic.
func salesDays(m *cofferv1.GetSalesRequest, now time.Time) ([]report.Period, *ledger.Rejection) {
	p, r := report.ParsePeriod(m.GetPeriodStart(), m.GetPeriodEnd(), m.GetTimeZone(), now)
	if r != nil {
		return nil, r
	}

	first, afterToday := cmp.Or(m.GetPeriodStart(), lastDate(p, 1-defaultSalesDays)), now.AddDate(0, 0, 2)
	p, r = report.ParsePeriod(first, lastDate(p, 0), m.GetTimeZone(), afterToday)
	if r != nil {
		return nil, r
	}

	days := p.Days()
	if len(days) > maxSalesDays {
		return nil, ledger.Invalid("period_start", first, fmt.Sprint(maxSalesDays, " days"), "makes the period too long")
	}
	return days, nil
}

// lastDate returns the date on which a period ends, moved by some days.
func lastDate(p report.Period, days int) string {
	return p.Cutoff.In(p.Zone).AddDate(0, 0, days).Format(time.DateOnly)
}

func salesRows(all []reports.Sold) (rows []*cofferv1.SalesRow) {
	for _, s := range all {
		rows = append(rows, &cofferv1.SalesRow{
			Day: s.Day, Budget: s.Campaign, Currency: s.Currency, Orders: s.Orders, SalesMinor: s.Sales, CostMinor: s.Cost,
			SharedOrders: s.SharedOrders, SharedSalesMinor: s.SharedSales,
		})
	}
	return rows
}
