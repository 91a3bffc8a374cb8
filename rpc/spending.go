package rpc

import (
	"cmp"
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

// Default and minimum number of points that GetSpending returns.
const (
	defaultPoints = 25
	minPoints     = 2
)

func (s *budgetService) GetSpending(ctx context.Context, m *cofferv1.GetSpendingRequest) (*cofferv1.GetSpendingResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	period, r := convert.DurationOf("period", m.GetPeriod())
	if r != nil {
		return nil, r
	}
	at := make([]time.Time, max(minPoints, cmp.Or(m.GetPoints(), defaultPoints)))
	now := s.reads.Now()
	for i := range at {
		left := float64(len(at)-1-i) / float64(len(at)-1)
		at[i] = now.Add(-time.Duration(left * float64(period)))
	}
	budget, balances, err := s.reads.Spending(ctx, id, at)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetSpendingResponse{Currency: budget.Currency, Points: make([]*cofferv1.SpendingPoint, len(at))}
	for i := range at {
		res.Points[i] = &cofferv1.SpendingPoint{Time: convert.Timestamp(at[i]), Balances: convert.BalancesOf(balances[i])}
	}
	return res, nil
}
