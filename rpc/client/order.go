package client

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// HoldOrder replaces an order's holds with the given benefits, atomically: if any is rejected, the order is
// unchanged. [Error.Detail] then lists the rejected benefits. Give each change of the cart a higher
// revision. The revision is required, as are lines or a total, and the CodeType of a benefit with a code.
func (c *Client) HoldOrder(ctx context.Context, req *cofferv1.HoldOrderRequest) (*cofferv1.Order, error) {
	// A cart without benefits would succeed in any region, and leave a second order behind.
	if home, elsewhere := c.toRegion(ctx, req.GetAttributes()[ledger.HomeAttribute]); elsewhere {
		res, err := callInRegion(home, c, kindCommand, c.reservations.HoldOrder, req)
		return res.GetOrder(), err
	}
	return wholeOrder(ctx, c, c.reservations.HoldOrder, req)
}

// CommitOrder spends one revision of an order, entirely or not at all. If the customer has already paid, set Paid: the
// call then spends what it can instead of being rejected, and the order's Verdict says whether to ship.
func (c *Client) CommitOrder(ctx context.Context, req *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
	return wholeOrder(ctx, c, c.reservations.CommitOrder, req)
}

// ReleaseOrder returns every hold of an order to its budget.
func (c *Client) ReleaseOrder(ctx context.Context, req *cofferv1.ReleaseOrderRequest) (*cofferv1.Order, error) {
	return wholeOrder(ctx, c, c.reservations.ReleaseOrder, req)
}

// RefundOrder refunds lines, amounts or everything over all benefits of a paid order, or undoes a refund. The order's
// Refund has each benefit's share. In a webhook, set PaymentId, so that a refund that overtakes its payment waits for it.
func (c *Client) RefundOrder(ctx context.Context, req *cofferv1.RefundOrderRequest) (*cofferv1.Order, error) {
	return wholeOrder(ctx, c, c.reservations.RefundOrder, req)
}

// ReversePayment reports that a payment has gone back though no goods did, as after a cancelled authorization or a
// chargeback, or undoes such a report.
func (c *Client) ReversePayment(ctx context.Context, req *cofferv1.ReversePaymentRequest) (*cofferv1.Order, error) {
	return wholeOrder(ctx, c, c.reservations.ReversePayment, req)
}

// GetOrder returns an order's state, benefits and refunds.
func (c *Client) GetOrder(ctx context.Context, req *cofferv1.GetOrderRequest) (*cofferv1.GetOrderResponse, error) {
	return call(ctx, c, kindRead, c.reservations.GetOrder, req)
}

// ListOrders returns one page of the paid orders, newest first.
func (c *Client) ListOrders(ctx context.Context, req *cofferv1.ListOrdersRequest) (*cofferv1.ListOrdersResponse, error) {
	return call(ctx, c, kindRead, c.reservations.ListOrders, req)
}

// ListOrdersToCollect returns one page of the orders that have money to collect by a date.
func (c *Client) ListOrdersToCollect(ctx context.Context, req *cofferv1.ListOrdersToCollectRequest) (*cofferv1.ListOrdersToCollectResponse, error) {
	return call(ctx, c, kindRead, c.reservations.ListOrdersToCollect, req)
}

// ListOwingOrders returns one page of the orders that owe their customers money.
func (c *Client) ListOwingOrders(ctx context.Context, req *cofferv1.ListOwingOrdersRequest) (*cofferv1.ListOwingOrdersResponse, error) {
	return call(ctx, c, kindRead, c.reservations.ListOwingOrders, req)
}

// wholeOrder runs a command on a whole order.
func wholeOrder[Req proto.Message, Res interface{ GetOrder() *cofferv1.Order }](
	ctx context.Context, c *Client, unary func(context.Context, Req) (Res, error), req Req,
) (*cofferv1.Order, error) {
	return sendCommand(ctx, c, unary, req, (*cofferv1.CommandResult).GetOrder, Res.GetOrder)
}
