package server

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

func (s *reservationService) ListOwingOrders(
	ctx context.Context, m *cofferv1.ListOwingOrdersRequest,
) (*cofferv1.ListOwingOrdersResponse, error) {
	debts, next, err := s.store.Debts(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	buyers, err := s.store.Buyers(ctx, debts)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListOwingOrdersResponse{NextPageToken: next}
	for i := range debts {
		d := &debts[i]
		res.Orders = append(res.Orders, &cofferv1.OwingOrder{
			OrderId: d.Order, OwedMinor: d.Stake.Amount, Currency: d.Stake.Currency,
			StartTime: convert.Timestamp(d.Received), Overdue: d.State == fact.Exception,
			Customer: buyers[i].Customer, Email: buyers[i].Email,
		})
	}
	return res, nil
}

func (s *reservationService) ListOrdersToCollect(
	ctx context.Context, m *cofferv1.ListOrdersToCollectRequest,
) (*cofferv1.ListOrdersToCollectResponse, error) {
	open, next, err := s.store.Collections(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	buyers, err := s.store.Buyers(ctx, open)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListOrdersToCollectResponse{NextPageToken: next}
	for i := range open {
		f := &open[i]
		res.Orders = append(res.Orders, &cofferv1.OrderToCollect{
			OrderId: f.Order, ToCollectMinor: f.Stake.Amount, Currency: f.Stake.Currency,
			StartTime: convert.Timestamp(f.Received), CollectByTime: convert.Timestamp(f.Deadline), Overdue: f.State == fact.Exception,
			Customer: buyers[i].Customer, Email: buyers[i].Email,
		})
	}
	return res, nil
}

func (s *reservationService) ListOrders(ctx context.Context, m *cofferv1.ListOrdersRequest) (*cofferv1.ListOrdersResponse, error) {
	// Another node's clock may be ahead of this one.
	latest := s.store.Now().Add(time.Minute)
	period, r := report.ParsePeriod(m.GetPeriodStart(), m.GetPeriodEnd(), m.GetTimeZone(), latest)
	if r != nil {
		return nil, r
	}

	q := views.OrderQuery{Tenant: tenantOf(ctx), Customer: m.GetCustomer(), Period: period}
	q.WithCampaign, q.OldestFirst = m.GetWithCampaign(), m.GetOldestFirst()

	page, err := s.store.PaidOrders(ctx, q, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	return convert.OrderPageOf(&page), nil
}
