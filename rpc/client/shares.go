package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// GetSharesWith is like [Client.GetShares], with all options of the request.
func (c *Client) GetSharesWith(ctx context.Context, req *cofferv1.GetSharesRequest) (*cofferv1.GetSharesResponse, error) {
	return call(ctx, c, kindRead, c.budgets.GetShares, req)
}

// RecoverShareWith is like [Client.RecoverShare], with all options of the request.
func (c *Client) RecoverShareWith(ctx context.Context, req *cofferv1.RecoverShareRequest) (*cofferv1.RecoverShareResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.RecoverShare, req)
}
