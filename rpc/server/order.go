package server

import (
	"cmp"
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Each handler of a whole order converts its request to one command. Package ledger/order decides what the command does.

// HoldOrder holds the benefits of a revision whose amounts the shop has computed. HoldCart computes them for the shop.
func (s *reservationService) HoldOrder(ctx context.Context, m *cofferv1.HoldOrderRequest) (*cofferv1.HoldOrderResponse, error) {
	c, r := convert.HoldOrderOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	if r := callerFrom(ctx).checkFromCart(&c); r != nil {
		return nil, r
	}
	markOmitted(ctx, m, &c)

	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.HoldOrderResponse{Order: o}, nil
}

// CommitOrder spends the holds of a revision, and returns the order with its verdict. It never waits at the gate.
func (s *reservationService) CommitOrder(ctx context.Context, m *cofferv1.CommitOrderRequest) (*cofferv1.CommitOrderResponse, error) {
	c := convert.CommitOrderOf(tenantOf(ctx), m)
	markOmitted(ctx, m, &c)

	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CommitOrderResponse{Order: o}, nil
}

// ReleaseOrder gives back the holds that nobody has paid for.
func (s *reservationService) ReleaseOrder(ctx context.Context, m *cofferv1.ReleaseOrderRequest) (*cofferv1.ReleaseOrderResponse, error) {
	c := convert.ReleaseOrderOf(tenantOf(ctx), m)

	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReleaseOrderResponse{Order: o}, nil
}

// RefundOrder refunds all or part of an order, or undoes such a refund.
func (s *reservationService) RefundOrder(
	ctx context.Context, m *cofferv1.RefundOrderRequest,
) (*cofferv1.RefundOrderResponse, error) {
	c := convert.RefundOrderOf(tenantOf(ctx), m)
	if r := s.checkReturnedCards(ctx, &c, m.GetReason()); r != nil {
		return nil, r
	}
	if r := s.keepReason(ctx, &c, m.GetReason()); r != nil {
		return nil, r
	}

	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.RefundOrderResponse{Order: o}, nil
}

// ReversePayment records a payment that goes back without any goods, such as a chargeback.
func (s *reservationService) ReversePayment(
	ctx context.Context, m *cofferv1.ReversePaymentRequest,
) (*cofferv1.ReversePaymentResponse, error) {
	request := &cofferv1.Command{Command: &cofferv1.Command_ReversePayment{ReversePayment: m}}
	c, r := convert.CommandOf(tenantOf(ctx), request)
	if r != nil {
		return nil, r
	}
	if r := s.keepReason(ctx, &c, m.GetReason()); r != nil {
		return nil, r
	}

	o, err := s.runOrderCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReversePaymentResponse{Order: o}, nil
}

// runOrderCommand sends a command on a whole order to executorChain.gated, and returns the order after its last phase.
func (s *reservationService) runOrderCommand(ctx context.Context, c ledger.Command) (*cofferv1.Order, error) {
	result, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, err
	}
	return convert.OrderOf(&result), nil
}

// checkReturnedCards checks what the order cannot, if c is a return that says something about gift cards.
func (s *reservationService) checkReturnedCards(ctx context.Context, c *ledger.Command, reason string) *ledger.Rejection {
	if c.Op != ledger.OpRefundOrder || !c.Order.Refund.Cards.IsStated() {
		return nil
	}

	const people = supportRole | proposerRole
	hasReason := strings.TrimSpace(reason) != "" || strings.HasPrefix(c.Correlation, schema.ReasonPrefix) // as from the console
	switch overrides := c.Order.Refund.Cards.Override; {
	case overrides && !hasRoleOrIsOperator(ctx, people):
		return roleDenied(ctx, "may not set gift_card_override, which is a person's decision", people|access.Operator)
	case overrides && !hasReason:
		return ledger.Invalid("reason", "unset", "why the customer may keep what is spent", "is required with gift_card_override")
	}
	return nil
}

// keepReason stores the reason of a refund or reversal, if it has one, where an erasure can reach it.
func (s *reservationService) keepReason(ctx context.Context, c *ledger.Command, reason string) *ledger.Rejection {
	if reason == "" {
		return nil
	}

	reason = strings.Join(strings.Fields(reason), " ")
	if r := cmp.Or(ledger.CheckID("order_id", c.Key.Order), ledger.CheckOptionalID("reason", reason)); r != nil {
		return r
	}

	if err := s.store.Privacy.KeepRefundReason(ctx, c, reason, callerFrom(ctx).Person); err != nil {
		return convert.RejectionOf(err)
	}
	return nil
}

// GetOrder returns the summary of an order.
func (s *reservationService) GetOrder(
	ctx context.Context, m *cofferv1.GetOrderRequest,
) (*cofferv1.GetOrderResponse, error) {
	id := m.GetOrderId()
	if r := ledger.CheckID("order_id", id); r != nil {
		return nil, r
	}

	summary, err := s.store.OrderSummary(ctx, tenantOf(ctx), id)
	if err != nil {
		return nil, err
	}

	if err := s.regions.checkOrder(ctx, id, summary); err != nil {
		return nil, err
	}
	return convert.OrderSummaryOf(id, summary), nil
}
