package server

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// maxTotalledPages bounds the pages of rows behind one page of totals.
const maxTotalledPages = 10

// statementRequest is a valid request for a statement.
type statementRequest struct {
	views.StatementQuery
	page db.Page
	// zone is nil unless the statement is by day.
	zone *time.Location
}

func (s *creditService) Statement(ctx context.Context, m *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	req, r := parseStatementRequest(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}

	// 300 of the 350 credits that a model has cost may be archived, and a sum of 50 would look complete.
	if m.IncludeArchive == nil && hasFormat10Defaults(s.store) {
		req.WithArchive = true
	}

	if m.GetTotalBy() != "" {
		return s.statementTotals(ctx, req, m.GetTotalBy())
	}
	return s.statementPage(ctx, req)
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

	var badFrom, badCutoff, badZone *ledger.Rejection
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
	return req, cmp.Or(checkBudget(req.Wallet), badFrom, badCutoff, badZone)
}

// statementPage returns a page of a statement's rows or days.
func (s *creditService) statementPage(ctx context.Context, req statementRequest) (*cofferv1.StatementResponse, error) {
	v, next, err := s.readStatement(ctx, req)
	if awaitCutoff(ctx, err) {
		v, next, err = s.readStatement(ctx, req)
	}
	if err != nil {
		return nil, err
	}
	return convert.StatementOf(v, next), nil
}

func (s *creditService) readStatement(ctx context.Context, req statementRequest) (*views.Statement, string, error) {
	if req.zone != nil {
		return s.store.StatementByDay(ctx, req.StatementQuery, req.zone, req.page)
	}
	return s.store.QueryStatement(ctx, req.StatementQuery, req.page)
}

// statementTotals sums the charges and orders of a statement by the value of an attribute.
func (s *creditService) statementTotals(ctx context.Context, req statementRequest, attribute string) (page *cofferv1.StatementResponse, err error) {
	if r := ledger.CheckAttributes([]ledger.Attribute{{Name: attribute, Value: "any"}}); r != nil {
		r.Field = "total_by"
		return nil, r
	}

	totals := statementTotals{attribute: attribute, zone: req.zone, groups: map[totalKey]*cofferv1.StatementTotal{}}
	req.ByCharge, req.zone = true, nil
	req.page.Size = cmp.Or(req.page.Size, db.MaxPageSize)

	page, err = s.addStoredTotals(ctx, req, totals)
	if err == nil && page == nil {
		page, err = s.addRows(ctx, req, totals)
	}
	if err != nil {
		return nil, err
	}

	page.Rows, page.Totals = nil, totals.sorted(req.NewestFirst)
	return page, nil
}

// addStoredTotals adds a page of a large wallet's totals. It returns nil if the rows must be summed instead.
func (s *creditService) addStoredTotals(ctx context.Context, req statementRequest, totals statementTotals) (*cofferv1.StatementResponse, error) {
	v, next, err := s.store.StatementTotals(ctx, req.StatementQuery, totals.attribute, totals.zone, req.page)
	if awaitCutoff(ctx, err) {
		v, next, err = s.store.StatementTotals(ctx, req.StatementQuery, totals.attribute, totals.zone, req.page)
	}
	if err != nil || v == nil {
		return nil, err
	}

	for _, t := range v.Totals {
		totals.groups[totalKey{t.Date, t.Value}] = &cofferv1.StatementTotal{
			Date: t.Date, Value: t.Value, Count: t.Count, SpentMinor: t.Spent, Usage: convert.UsageMessage(&ledger.ModelUsage{Tokens: t.Tokens}),
		}
	}
	return convert.StatementOf(v, next), nil
}

// addRows adds some pages of rows, and returns the last.
func (s *creditService) addRows(ctx context.Context, req statementRequest, totals statementTotals) (page *cofferv1.StatementResponse, err error) {
	began := time.Now()
	deadline, hasDeadline := ctx.Deadline()
	for range maxTotalledPages {
		if page, err = s.statementPage(ctx, req); err != nil {
			return nil, err
		}
		totals.add(page.GetRows())

		req.page.Token = page.GetNextPageToken()
		outOfTime := hasDeadline && time.Since(began) > time.Until(deadline) // the archive may be slow
		if req.page.Token == "" || outOfTime {
			break
		}
	}
	return page, nil
}

// statementTotals sums the rows of a statement by job.
type statementTotals struct {
	attribute string
	// zone is nil unless each day has its own totals.
	zone   *time.Location
	groups map[totalKey]*cofferv1.StatementTotal
}

type totalKey struct{ date, value string }

func (t statementTotals) add(rows []*cofferv1.StatementRow) {
	for _, row := range rows {
		if row.GetJobId() == "" {
			continue
		}

		key := totalKey{value: row.GetAttributes()[t.attribute]}
		if t.attribute == ledger.ModelAttribute {
			key.value = cmp.Or(row.GetUsage().GetModel(), key.value)
		}
		if t.zone != nil {
			key.date = row.GetTime().AsTime().In(t.zone).Format(time.DateOnly)
		}
		if t.groups[key] == nil {
			t.groups[key] = &cofferv1.StatementTotal{Date: key.date, Value: key.value}
		}

		t.groups[key].Count++
		t.groups[key].SpentMinor -= row.GetAmountMinor()
		convert.AddTokens(t.groups[key], row.GetUsage())
	}
}

func (t statementTotals) sorted(newestFirst bool) []*cofferv1.StatementTotal {
	return slices.SortedFunc(maps.Values(t.groups), func(a, b *cofferv1.StatementTotal) int {
		byDate := cmp.Compare(a.GetDate(), b.GetDate())
		if newestFirst {
			byDate = -byDate
		}
		return cmp.Or(byDate, cmp.Compare(a.GetValue(), b.GetValue()))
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
