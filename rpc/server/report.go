package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/activity"
	"github.com/coffer-ledger/coffer/rpc/server/internal/exports"
)

type reportService struct {
	reports  *reports.Reports
	store    *store.Store
	activity *activity.Log // nil if authentication is off
	sharing  sharing
}

// query validates a report's scope and returns it as a query. If the cutoff is too recent to be final, it first waits
// until the cutoff is final.
func (s *reportService) query(ctx context.Context, m *cofferv1.ReportScope) (reports.Query, error) {
	q := reports.Query{Tenant: tenantOf(ctx), Funder: m.GetFunder()}
	switch m.GetKind() {
	case cofferv1.BudgetKind_BUDGET_KIND_PROMOTION:
		q.Kinds = []ledger.BudgetKind{ledger.KindPromotion}
	case cofferv1.BudgetKind_BUDGET_KIND_WALLET:
		q.Kinds = []ledger.BudgetKind{ledger.KindWallet}
	case cofferv1.BudgetKind_BUDGET_KIND_UNSPECIFIED:
	}
	r := ledger.CheckOptionalID("funder", q.Funder)
	if r == nil && m.GetBudget() != "" {
		q.Budget = ledger.ParseBudget(q.Tenant, m.GetBudget())
		if r = checkBudget(q.Budget); r == nil && q.Funder != "" && q.Funder != q.Budget.Funder {
			r = ledger.Invalid("funder", ledger.Excerpt(q.Funder), "a funder or a budget", "is not the funder of budget "+q.Budget.String())
		}
	}
	if r == nil {
		q.Period, r = report.ParsePeriod(m.GetPeriodStart(), m.GetPeriodEnd(), m.GetTimeZone(), s.reports.Now())
	}
	if r != nil {
		return q, r
	}
	err := s.reports.CheckCutoff(q.Cutoff)
	if awaitCutoff(ctx, err) {
		err = s.reports.CheckCutoff(q.Cutoff)
	}
	return q, err
}

func (s *reportService) GetReport(ctx context.Context, m *cofferv1.GetReportRequest) (*cofferv1.GetReportResponse, error) {
	q, err := s.query(ctx, m.GetScope())
	if err != nil {
		return nil, err
	}

	sections := reports.Sections{Shares: m.GetShares(), Origins: m.GetOrigins(), OmitBudgets: m.GetOmitBudgets()}
	rep, err := s.reports.FromSums(ctx, q, sections)
	if err == nil && rep == nil {
		rep, err = s.reports.Replay(kv.WithPriority(ctx, kv.PriorityBatch), q, sections)
	}
	if err != nil {
		return nil, err
	}

	res := &cofferv1.GetReportResponse{
		CutoffTime: convert.Timestamp(q.Cutoff), TimeZone: q.Zone.String(),
		Budgets: reportRows(rep.Budgets), Funders: reportRows(rep.Funders), Liabilities: reportRows(rep.Liabilities),
		Shares: reportRows(rep.Shares), Origins: reportRows(rep.Origins),
	}
	if m.GetAllRegions() {
		err = s.addAllRegions(ctx, q, res)
	}
	if err == nil && m.GetRevenue() {
		err = s.addRevenue(ctx, q, res)
	}
	if err != nil {
		return nil, err
	}
	return res, nil
}

func (s *reportService) Export(ctx context.Context, m *cofferv1.ExportRequest, stream cofferv1connect.ReportServiceExportServerStream) error {
	if r := exports.Check(m); r != nil {
		return r
	}
	q, err := s.query(ctx, m.GetScope())
	if err != nil {
		return err
	}

	caller := exports.Caller{
		Key:        callerFrom(ctx).key,
		ReadsCodes: hasRoleOrIsOperator(ctx, codeReaders),
		ReadsCards: hasRoleOrIsOperator(ctx, operatorOnly),
	}
	return exports.New(s.store, s.activity, caller).Send(ctx, m, q, stream)
}

func reportRows(rows []report.Row) []*cofferv1.ReportRow {
	out := make([]*cofferv1.ReportRow, len(rows))
	for i := range rows {
		r := &rows[i]
		out[i] = &cofferv1.ReportRow{
			Month: r.Month, FromTime: convert.Timestamp(r.Period.From), CutoffTime: convert.Timestamp(r.Period.Cutoff),
			Budget: r.Budget, Funder: r.Funder, Kind: string(r.Kind), Currency: r.Currency, Decimals: uint32(ledger.Digits(r.Currency)), Count: uint64(r.Count),
			OpeningMinor: r.Opening, FundedMinor: r.Funded, SpentMinor: r.Spent, RefundedMinor: r.Refunded, ExpiredMinor: r.Expired,
			ClosingMinor: r.Closing, ReservedMinor: r.Reserved, OutstandingMinor: r.Outstanding, DebtMinor: r.Debt,
			ImportedMinor: r.Imported, Origin: r.Origin,
		}
	}
	return out
}

func (s *reportService) addRevenue(ctx context.Context, q reports.Query, res *cofferv1.GetReportResponse) error {
	earnings, err := s.reports.Earnings(ctx, q, false)

	for _, r := range earnings.Revenue {
		row := &cofferv1.RevenueRow{
			Month: r.Period.Month(), Kind: string(r.Kind), Currency: r.Currency, Decimals: uint32(ledger.Digits(r.Currency)),
			OpeningMinor: r.Opening, SoldMinor: r.Sold, ImportedMinor: r.Imported, IssuedMinor: r.Issued, TransferredMinor: r.Transferred,
			TakenBackMinor: r.TakenBack, RevenueMinor: r.Revenue, RedeemedMinor: r.Redeemed, BreakageMinor: r.Breakage,
			ClosingMinor: r.Closing, DiscountMinor: r.Discount, UnrecordedMinor: r.Unrecorded,
		}
		if r.EndedKnown {
			row.EndedMinor = &r.Ended
		}
		res.Revenue = append(res.Revenue, row)
	}
	for _, u := range earnings.Unearned {
		res.Unearned = append(res.Unearned, &cofferv1.UnearnedRow{
			Month: u.Period.Month(), Currency: u.Unit, Decimals: uint32(ledger.Digits(u.Unit)),
			FreeMinor: u.Free, UnpricedMinor: u.Unpriced, UnpaidMinor: u.Unpaid,
		})
	}
	return err
}
