package server

import (
	"cmp"
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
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
	times := make([]time.Time, max(minPoints, cmp.Or(m.GetPoints(), defaultPoints)))
	now := s.store.Now()
	for i := range times {
		fractionAgo := float64(len(times)-1-i) / float64(len(times)-1)
		times[i] = now.Add(-time.Duration(fractionAgo * float64(period)))
	}
	budget, balances, err := s.store.Spending(ctx, id, times)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetSpendingResponse{Currency: budget.Currency, Points: make([]*cofferv1.SpendingPoint, len(times))}
	for i := range times {
		res.Points[i] = &cofferv1.SpendingPoint{Time: convert.Timestamp(times[i]), Balances: convert.BalancesOf(balances[i])}
	}

	if m.GetOrders() == 0 {
		return res, nil
	}
	latest, err := s.store.Lists.List(ctx, lists.Query{Budget: id, NewerThan: period, NewestFirst: true}, db.Page{Size: int(m.GetOrders())})
	if err != nil {
		return nil, err
	}
	for _, found := range latest.Found {
		res.OrderTimes = append(res.OrderTimes, convert.Timestamp(found.Reservation.Attempt(found.Attempt).Created))
	}
	return res, nil
}
