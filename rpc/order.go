package rpc

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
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
