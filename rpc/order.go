package rpc

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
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
	o, err := s.runRefund(ctx, convert.RefundOrderOf(tenantOf(ctx), m), m.GetReason())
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
	o, err := s.runRefund(ctx, c, m.GetReason())
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReversePaymentResponse{Order: o}, nil
}

func (s *reservationService) runRefund(ctx context.Context, c ledger.Command, reason string) (*cofferv1.Order, error) {
	if r := s.keepReason(ctx, &c, reason); r != nil {
		return nil, r
	}
	return s.runOrderCommand(ctx, c)
}

// keepReason stores the reason of a refund or reversal, if it has one, where an erasure can reach it.
func (s *reservationService) keepReason(ctx context.Context, c *ledger.Command, reason string) *ledger.Rejection {
	if reason == "" {
		return nil
	}
	if s.privacy == nil {
		return ledger.Invalid("reason", "given", "none", "cannot be stored by this server")
	}

	reason = strings.Join(strings.Fields(reason), " ")
	if r := cmp.Or(ledger.CheckID("order_id", c.Key.Order), ledger.CheckOptionalID("reason", reason)); r != nil {
		return r
	}

	if err := s.privacy.KeepRefundReason(ctx, c, reason, callerFrom(ctx).Person); err != nil {
		return convert.RejectionOf(err)
	}
	return nil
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
