package server

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// statementRequest is a valid request for a statement.
type statementRequest struct {
	views.StatementQuery
	page db.Page
	// zone is nil unless the statement is by day.
	zone *time.Location
	// totals is zero unless the statement has totals instead of rows.
	totals views.Grouping
}

func (s *creditService) Statement(ctx context.Context, m *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	req, r := parseStatementRequest(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}

	// 300 of the 350 credits that a model has cost may be archived, and a sum of 50 would look complete.
	if m.IncludeArchive == nil {
		req.WithArchive = true
	}

	v, next, err := s.readStatement(ctx, req)
	if awaitCutoff(ctx, err) {
		v, next, err = s.readStatement(ctx, req)
	}
	if err != nil {
		return nil, err
	}

	sortTotals(v.Totals, req.NewestFirst)
	res := convert.StatementOf(v, next)

	if m.GetByJob() {
		for _, row := range res.GetRows() {
			row.Usage = convert.WithoutCost(row.GetUsage())
		}
	}
	return res, nil
}

func parseStatementRequest(tenant string, m *cofferv1.StatementRequest) (statementRequest, *ledger.Rejection) {
	req := statementRequest{page: db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()}}
	req.Wallet = ledger.ParseBudget(tenant, m.GetWallet())
	req.ByCharge, req.NewestFirst = m.GetByJob(), m.GetNewestFirst()
	req.WithArchive = m.GetIncludeArchive() || m.GetNewestFirst() || m.GetByDay()

	req.WithExpired = m.GetIncludeExpired()
	listsDays := m.GetByDay() && m.GetTotalBy() == ""
	if req.WithExpired && !listsDays {
		return req, ledger.Invalid("include_expired", "true", "only with by_day, and without total_by", "has no effect on rows or totals")
	}

	var badFrom, badCutoff, badZone, badTotals *ledger.Rejection
	req.totals, badTotals = parseGrouping(m)
	req.From, badFrom = convert.TimeOf("from_time", m.GetFromTime())
	req.Cutoff, badCutoff = convert.TimeOf("cutoff_time", m.GetCutoffTime())

	switch {
	case m.GetByDay():
		var calendar report.Period
		calendar, badZone = report.ParsePeriod("", "", m.GetTimeZone(), time.Time{})
		req.zone = calendar.Zone
	case m.GetTimeZone() != "":
		badZone = ledger.Invalid("time_zone", ledger.Excerpt(m.GetTimeZone()), "only with by_day", "has no effect on rows")
	}
	return req, cmp.Or(checkBudget(req.Wallet), badFrom, badCutoff, badZone, badTotals)
}

func parseGrouping(m *cofferv1.StatementRequest) (views.Grouping, *ledger.Rejection) {
	g := views.Grouping{By: m.GetTotalBy()}
	for name, value := range m.GetWhere() { // there is at most one
		g.Where = ledger.Attribute{Name: name, Value: value}
		if g.By == "" {
			return g, ledger.Invalid("where", ledger.Excerpt(name), "only with total_by", "has no effect on rows or days")
		}
		if r := ledger.CheckAttributes([]ledger.Attribute{g.Where}); r != nil {
			r.Field = "where"
			return g, r
		}
	}

	if r := ledger.CheckAttributes([]ledger.Attribute{{Name: g.By, Value: "any"}}); r != nil && g.By != "" {
		r.Field = "total_by"
		return g, r
	}
	return g, nil
}

// readStatement returns a page of a statement's totals, days or rows.
func (s *creditService) readStatement(ctx context.Context, req statementRequest) (*views.Statement, string, error) {
	switch {
	case req.totals.By != "":
		req.page.Size = cmp.Or(req.page.Size, db.MaxPageSize)
		return s.store.StatementTotals(ctx, req.StatementQuery, req.totals, req.zone, req.page)
	case req.zone != nil:
		return s.store.StatementByDay(ctx, req.StatementQuery, req.zone, req.page)
	}
	return s.store.QueryStatement(ctx, req.StatementQuery, req.page)
}

func sortTotals(totals []views.StatementTotal, newestFirst bool) {
	slices.SortFunc(totals, func(a, b views.StatementTotal) int {
		byDate := cmp.Compare(a.Date, b.Date)
		if newestFirst {
			byDate = -byDate
		}
		return cmp.Or(byDate, cmp.Compare(a.Value, b.Value))
	})
}

// lifetime returns a wallet's totals, or nil if they are not known yet.
func (s *creditService) lifetime(ctx context.Context, v *views.Budget) (*cofferv1.WalletLifetime, error) {
	f, err := s.store.Reports().Lifetime(ctx, v.ID)
	if err != nil || f == nil {
		return nil, err
	}

	m := &cofferv1.WalletLifetime{
		GrantedMinor: f.Funded, FaceValueMinor: f.Funded, SpentMinor: f.Spent, RefundedMinor: f.Refunded, ExpiredMinor: f.Expired,
	}

	books := v.Buckets[0].Books()
	if books.Currency != "" {
		m.FaceValueMinor = books.Earlier + books.Granted
		m.RemovedMinor = m.FaceValueMinor - f.Funded
	}
	if books.Earlier == 0 {
		m.PriceMinor, m.PriceCurrency = books.Totals.Arrived(), books.Currency
	}
	return m, nil
}
