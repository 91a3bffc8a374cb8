package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// GetShares returns each region's share of a multi-region budget.
func (c *Client) GetShares(ctx context.Context, req *cofferv1.GetSharesRequest) (*cofferv1.GetSharesResponse, error) {
	return call(ctx, c, kindRead, c.budgets.GetShares, req)
}

// SendShare transfers money of a shared budget to another region.
func (c *Client) SendShare(ctx context.Context, req *cofferv1.SendShareRequest) (*cofferv1.SendShareResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.SendShare, req)
}

// ReceiveShare delivers a transfer that another region has sent.
func (c *Client) ReceiveShare(ctx context.Context, req *cofferv1.ReceiveShareRequest) (*cofferv1.ReceiveShareResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.ReceiveShare, req)
}

// RecoverShare takes over a lost region's remaining share of a budget.
func (c *Client) RecoverShare(ctx context.Context, req *cofferv1.RecoverShareRequest) (*cofferv1.RecoverShareResponse, error) {
	return call(ctx, c, kindCommand, c.budgets.RecoverShare, req)
}
