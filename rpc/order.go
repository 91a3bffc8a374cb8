package rpc

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

// runOrderCommand runs a command on a whole order.
func (s *reservationService) runOrderCommand(ctx context.Context, c ledger.Command) (*cofferv1.Order, error) {
	res, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, err
	}
	return convert.OrderOf(&res), nil
}

func (s *reservationService) HoldOrder(ctx context.Context, m *cofferv1.HoldOrderRequest) (*cofferv1.HoldOrderResponse, error) {
	c, r := convert.HoldOrderOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	if r := callerFrom(ctx).checkFromCart(&c); r != nil {
		return nil, r
	}

	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.HoldOrderResponse{Order: o}, nil
}

func (s *reservationService) CommitOrder(ctx context.Context, m *cofferv1.CommitOrderRequest) (*cofferv1.CommitOrderResponse, error) {
	o, err := s.runOrderCommand(ctx, convert.CommitOrderOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.CommitOrderResponse{Order: o}, nil
}

func (s *reservationService) ReleaseOrder(ctx context.Context, m *cofferv1.ReleaseOrderRequest) (*cofferv1.ReleaseOrderResponse, error) {
	o, err := s.runOrderCommand(ctx, convert.ReleaseOrderOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReleaseOrderResponse{Order: o}, nil
}

func (s *reservationService) RefundOrder(
	ctx context.Context, m *cofferv1.RefundOrderRequest,
) (*cofferv1.RefundOrderResponse, error) {
	o, err := s.runOrderCommand(ctx, convert.RefundOrderOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.RefundOrderResponse{Order: o}, nil
}

func (s *reservationService) ReversePayment(
	ctx context.Context, m *cofferv1.ReversePaymentRequest,
) (*cofferv1.ReversePaymentResponse, error) {
	c, r := convert.CommandOf(tenantOf(ctx), &cofferv1.Command{Command: &cofferv1.Command_ReversePayment{ReversePayment: m}})
	if r != nil {
		return nil, r
	}
	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReversePaymentResponse{Order: o}, nil
}

// orderReader extends Reader, whose methods are frozen.
type orderReader interface {
	OrderSummary(ctx context.Context, tenant, id string) (*order.Summary, error)
}

func (s *reservationService) GetOrder(
	ctx context.Context, m *cofferv1.GetOrderRequest,
) (*cofferv1.GetOrderResponse, error) {
	if r := ledger.CheckID("order_id", m.GetOrderId()); r != nil {
		return nil, r
	}
	reader, ok := s.reads.(orderReader)
	if !ok {
		return nil, errors.New("get order: the server's reader has no whole orders")
	}
	summary, err := reader.OrderSummary(ctx, tenantOf(ctx), m.GetOrderId())
	if err != nil {
		return nil, err
	}
	if err := s.regions.checkOrder(ctx, m.GetOrderId(), summary); err != nil {
		return nil, err
	}
	return convert.OrderSummaryOf(m.GetOrderId(), summary), nil
}

// debtReader extends Reader likewise.
type debtReader interface {
	Debts(ctx context.Context, tenant string, page db.Page) (debts []fact.Row, next string, err error)
}

var _ debtReader = (*views.Views)(nil)

func (s *reservationService) ListOwingOrders(
	ctx context.Context, m *cofferv1.ListOwingOrdersRequest,
) (*cofferv1.ListOwingOrdersResponse, error) {
	reader, ok := s.reads.(debtReader)
	if !ok {
		return nil, errors.New("list owing orders: the server's reader has no debts")
	}

	debts, next, err := reader.Debts(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListOwingOrdersResponse{NextPageToken: next}
	for i := range debts {
		d := &debts[i]
		res.Orders = append(res.Orders, &cofferv1.OwingOrder{
			OrderId: d.Order, OwedMinor: d.Stake.Amount, Currency: d.Stake.Currency,
			StartTime: convert.Timestamp(d.Received), Overdue: d.State == fact.Exception,
		})
	}
	return res, nil
}
