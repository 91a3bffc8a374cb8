package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Locate asks which of the given orders, wallets and codes the server's region has. The nodes of other regions call it.
func (c *Client) Locate(ctx context.Context, req *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error) {
	return call(ctx, c, kindRead, c.ledger.Locate, req)
}
