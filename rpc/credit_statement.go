package rpc

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxTotalledPages bounds the pages of rows behind one page of totals.
const maxTotalledPages = 10

func (s *creditService) Statement(ctx context.Context, m *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	if m.GetTotalBy() == "" {
		return s.statementPage(ctx, m)
	}
	return s.statementTotals(ctx, m)
}

// statementTotals sums the charges and orders of a statement by the value of an attribute.
func (s *creditService) statementTotals(ctx context.Context, m *cofferv1.StatementRequest) (page *cofferv1.StatementResponse, err error) {
	if r := ledger.CheckAttributes([]ledger.Attribute{{Name: m.GetTotalBy(), Value: "any"}}); r != nil {
		r.Field = "total_by"
		return nil, r
	}

	next := proto.CloneOf(m)
	next.ByJob = true
	next.PageSize = cmp.Or(m.GetPageSize(), db.MaxPageSize)

	counts, spent := map[string]int64{}, map[string]int64{}
	for range maxTotalledPages {
		if page, err = s.statementPage(ctx, next); err != nil {
			return nil, err
		}
		for _, row := range page.GetRows() {
			if row.GetJobId() != "" {
				value := row.GetAttributes()[m.GetTotalBy()]
				counts[value]++
				spent[value] -= row.GetAmountMinor()
			}
		}

		next.PageToken = page.GetNextPageToken()
		if next.PageToken == "" {
			break
		}
	}

	page.Rows = nil
	for _, value := range slices.Sorted(maps.Keys(counts)) {
		page.Totals = append(page.Totals, &cofferv1.StatementTotal{Value: value, Count: counts[value], SpentMinor: spent[value]})
	}
	return page, nil
}
