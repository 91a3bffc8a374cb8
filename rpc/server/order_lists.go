package server

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// debtReader extends Reader, whose methods are frozen.
type debtReader interface {
	Debts(ctx context.Context, tenant string, page db.Page) (debts []fact.Row, next string, err error)
	Buyers(ctx context.Context, facts []fact.Row) ([]views.Buyer, error)
}

var _ debtReader = (*views.Views)(nil)

func (s *reservationService) ListOwingOrders(
	ctx context.Context, m *cofferv1.ListOwingOrdersRequest,
) (*cofferv1.ListOwingOrdersResponse, error) {
	if s.debts == nil {
		return nil, errors.New("list owing orders: the server's reader has no debts")
	}

	debts, next, err := s.debts.Debts(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	buyers, err := s.debts.Buyers(ctx, debts)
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

// collectionReader extends Reader likewise.
type collectionReader interface {
	Collections(ctx context.Context, tenant string, page db.Page) (open []fact.Row, next string, err error)
	Buyers(ctx context.Context, facts []fact.Row) ([]views.Buyer, error)
}

var _ collectionReader = (*views.Views)(nil)

func (s *reservationService) ListOrdersToCollect(
	ctx context.Context, m *cofferv1.ListOrdersToCollectRequest,
) (*cofferv1.ListOrdersToCollectResponse, error) {
	if s.collections == nil {
		return nil, errors.New("list orders to collect: the server's reader has no collections")
	}

	open, next, err := s.collections.Collections(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	buyers, err := s.collections.Buyers(ctx, open)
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

// paidOrderReader extends Reader likewise.
type paidOrderReader interface {
	PaidOrders(ctx context.Context, q views.OrderQuery, page db.Page) (views.OrderPage, error)
}

var _ paidOrderReader = (*views.Views)(nil)

func (s *reservationService) ListOrders(ctx context.Context, m *cofferv1.ListOrdersRequest) (*cofferv1.ListOrdersResponse, error) {
	if s.paidOrders == nil {
		return nil, errors.New("list orders: the server's reader has no paid orders")
	}

	// Another node's clock may be ahead of this one.
	latest := s.reads.Now().Add(time.Minute)
	period, r := report.ParsePeriod(m.GetPeriodStart(), m.GetPeriodEnd(), m.GetTimeZone(), latest)
	if r != nil {
		return nil, r
	}

	q := views.OrderQuery{Tenant: tenantOf(ctx), Customer: m.GetCustomer(), Period: period}
	page, err := s.paidOrders.PaidOrders(ctx, q, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	return convert.OrderPageOf(&page), nil
}
