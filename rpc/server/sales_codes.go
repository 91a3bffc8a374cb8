package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var codeSalesKinds = map[reports.CodeGroup]cofferv1.CodeSalesKind{
	reports.OfSharedCode: cofferv1.CodeSalesKind_CODE_SALES_KIND_SHARED_CODE,
	reports.OfBatch:      cofferv1.CodeSalesKind_CODE_SALES_KIND_BATCH,
	reports.OfOtherCodes: cofferv1.CodeSalesKind_CODE_SALES_KIND_OTHER_CODES,
	reports.OfNoCode:     cofferv1.CodeSalesKind_CODE_SALES_KIND_NO_CODE,
}

func (s *reportService) GetCodeSales(ctx context.Context, m *cofferv1.GetCodeSalesRequest) (*cofferv1.GetCodeSalesResponse, error) {
	q, r := salesQuery(tenantOf(ctx), &cofferv1.GetSalesRequest{
		Budget: m.GetBudget(), PeriodStart: m.GetPeriodStart(), PeriodEnd: m.GetPeriodEnd(), TimeZone: m.GetTimeZone(),
	}, s.reports.Now())
	if r != nil {
		return nil, r
	}

	first, last := q.Days[0], q.Days[len(q.Days)-1]
	rows, err := s.reports.SalesByCode(ctx, q.Campaign, first.From, last.Cutoff)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.GetCodeSalesResponse{FirstDay: lastDate(first, 0), LastDay: lastDate(last, 0)}
	for i := range rows {
		res.Rows = append(res.Rows, codeSalesRow(&rows[i]))
	}
	return res, nil
}

func codeSalesRow(row *reports.CodeSales) *cofferv1.CodeSalesRow {
	m := &cofferv1.CodeSalesRow{
		Kind: codeSalesKinds[row.Group], Currency: row.Currency, Orders: row.Orders, SalesMinor: row.Sales, CostMinor: row.Cost,
		SharedOrders: row.SharedOrders, SharedSalesMinor: row.SharedSales,
	}

	switch row.Group {
	case reports.OfSharedCode:
		m.Code, m.CodeId = row.Name, row.Code.ID
	case reports.OfBatch:
		m.BatchId = row.Name
	}
	return m
}
