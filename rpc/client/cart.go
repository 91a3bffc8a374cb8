package client

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// PriceCart returns what [Client.HoldCart] would charge for a cart, and holds nothing. The order's ID is optional.
// Concurrent calls share a request; see [WithoutBatching].
func (c *Client) PriceCart(ctx context.Context, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	return c.sendCart(ctx, c.cartViews, req)
}

// HoldCart prices a cart's codes, holds its discounts and gift cards, and returns the amount to charge. Keep the
// response's Revision with the payment, and pass both to [Client.CommitOrder]. Concurrent calls share a request; see
// [WithoutBatching].
func (c *Client) HoldCart(ctx context.Context, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	return c.sendCart(ctx, c.cartHolds, req)
}

func (c *Client) sendCart(ctx context.Context, calls *cartSharer, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	if home, elsewhere := c.toRegion(ctx, req.GetAttributes()[ledger.HomeAttribute]); elsewhere {
		return callInRegion(home, c, calls.kind, calls.alone, req)
	}
	return calls.call(ctx, c, req)
}

// cartSharer combines the calls of PriceCart, or those of HoldCart, into Execute requests.
type cartSharer = sharer[*cofferv1.HoldCartRequest, cofferv1.HoldCartResponse, *cofferv1.CartResult]

// newCartSharers returns separate sharers, because a busy server delays views for the sake of holds.
func newCartSharers(api cofferv1connect.ReservationServiceClient, o *clientOptions) (views, holds *cartSharer) {
	execute := func(ctx context.Context, req *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
		return api.Execute(onCartConnections(ctx), req)
	}

	views = &cartSharer{
		kind:  kindRead,
		alone: api.PriceCart,
		wrap: func(req *cofferv1.HoldCartRequest) proto.Message {
			return &cofferv1.ExecuteRequest{PriceCarts: []*cofferv1.HoldCartRequest{req}}
		},
		unwrap: (*cofferv1.CartResult).GetCart,
		shared: newSharedQueue(o, execute, (*cofferv1.ExecuteResponse).GetCartResults),
	}
	holds = &cartSharer{
		kind:  kindCommand,
		alone: api.HoldCart,
		wrap: func(req *cofferv1.HoldCartRequest) proto.Message {
			return &cofferv1.ExecuteRequest{HoldCarts: []*cofferv1.HoldCartRequest{req}}
		},
		unwrap: (*cofferv1.CartResult).GetCart,
		shared: newSharedQueue(o, execute, (*cofferv1.ExecuteResponse).GetCartResults),
	}
	return views, holds
}
