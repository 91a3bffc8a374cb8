package client

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// Coupons returns the generated CouponService client, which does not retry.
func (c *Client) Coupons() cofferv1connect.CouponServiceClient { return c.coupons }

// CreateCode creates a shared code, a unique code or a gift card.
func (c *Client) CreateCode(ctx context.Context, req *cofferv1.CreateCodeRequest) (*cofferv1.CreateCodeResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.CreateCode, req)
}

// GetCode returns a code by its ID or text.
func (c *Client) GetCode(ctx context.Context, req *cofferv1.GetCodeRequest) (*cofferv1.GetCodeResponse, error) {
	return call(ctx, c, kindRead, c.coupons.GetCode, req)
}

// ListCodes returns one page of a budget's codes.
func (c *Client) ListCodes(ctx context.Context, req *cofferv1.ListCodesRequest) (*cofferv1.ListCodesResponse, error) {
	return call(ctx, c, kindRead, c.coupons.ListCodes, req)
}

// ListCustomerCodes returns one page of the codes that a customer holds.
func (c *Client) ListCustomerCodes(ctx context.Context, req *cofferv1.ListCustomerCodesRequest) (*cofferv1.ListCustomerCodesResponse, error) {
	return call(ctx, c, kindRead, c.coupons.ListCustomerCodes, req)
}

// GetCodeStock counts a budget's codes.
func (c *Client) GetCodeStock(ctx context.Context, req *cofferv1.GetCodeStockRequest) (*cofferv1.GetCodeStockResponse, error) {
	return call(ctx, c, kindRead, c.coupons.GetCodeStock, req)
}

// RevokeCode revokes a code, so that it can no longer be redeemed. An order that holds a coupon can still commit it,
// but the holds of a gift card end.
func (c *Client) RevokeCode(ctx context.Context, req *cofferv1.RevokeCodeRequest) (*cofferv1.RevokeCodeResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.RevokeCode, req)
}

// GenerateCodes starts a batch that adds random codes to a budget. Claims hand them out only if it is claimable.
func (c *Client) GenerateCodes(ctx context.Context, req *cofferv1.GenerateCodesRequest) (*cofferv1.GenerateCodesResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.GenerateCodes, req)
}

// ImportCodes uploads up to 1,000 codes of a batch. The batch starts once all of its codes are
// uploaded.
func (c *Client) ImportCodes(ctx context.Context, req *cofferv1.ImportCodesRequest) (*cofferv1.ImportCodesResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.ImportCodes, req)
}

// IssueCodes uploads up to 1,000 customer IDs for a batch of codes. The batch issues a random code to each
// customer.
func (c *Client) IssueCodes(ctx context.Context, req *cofferv1.IssueCodesRequest) (*cofferv1.IssueCodesResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.IssueCodes, req)
}

// GetCodeBatch returns a batch of codes and its progress.
func (c *Client) GetCodeBatch(ctx context.Context, req *cofferv1.GetCodeBatchRequest) (*cofferv1.GetCodeBatchResponse, error) {
	return call(ctx, c, kindRead, c.coupons.GetCodeBatch, req)
}

// ListCodeBatches returns one page of batches of codes.
func (c *Client) ListCodeBatches(ctx context.Context, req *cofferv1.ListCodeBatchesRequest) (*cofferv1.ListCodeBatchesResponse, error) {
	return call(ctx, c, kindRead, c.coupons.ListCodeBatches, req)
}

// CancelCodeBatch stops a batch and starts revoking its codes.
func (c *Client) CancelCodeBatch(ctx context.Context, req *cofferv1.CancelCodeBatchRequest) (*cofferv1.CancelCodeBatchResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.CancelCodeBatch, req)
}

// WaitCodeBatch polls a batch until it is neither running nor being cancelled, and returns it. progress, if not nil,
// is called after each poll.
func (c *Client) WaitCodeBatch(ctx context.Context, batch string, progress func(*cofferv1.CodeBatch)) (*cofferv1.CodeBatch, error) {
	for polls := 0; ; polls++ {
		res, err := c.GetCodeBatch(ctx, &cofferv1.GetCodeBatchRequest{BatchId: batch})
		if err != nil {
			return nil, err
		}
		b := res.GetBatch()
		if progress != nil {
			progress(b)
		}
		if s := b.GetState(); s != cofferv1.CodeBatchState_CODE_BATCH_STATE_RUNNING && s != cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLING {
			return b, nil
		}
		pause.For(ctx, pause.Ceiling(10*time.Millisecond, 250*time.Millisecond, polls)) // if ctx ends, the next call fails
	}
}

// UpdateCode changes, pauses or resumes a code.
func (c *Client) UpdateCode(ctx context.Context, req *cofferv1.UpdateCodeRequest) (*cofferv1.UpdateCodeResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.UpdateCode, req)
}

// UpdateCodeBatch starts pausing or resuming the codes of a batch, or excluding them from claims.
func (c *Client) UpdateCodeBatch(ctx context.Context, req *cofferv1.UpdateCodeBatchRequest) (*cofferv1.UpdateCodeBatchResponse, error) {
	return call(ctx, c, kindCommand, c.coupons.UpdateCodeBatch, req)
}

// FindGiftCards returns one page of the gift cards whose codes end in the given characters.
func (c *Client) FindGiftCards(ctx context.Context, req *cofferv1.FindGiftCardsRequest) (*cofferv1.FindGiftCardsResponse, error) {
	return call(ctx, c, kindRead, c.coupons.FindGiftCards, req)
}

// GetCodeRedemptions counts the uses of a budget's codes.
func (c *Client) GetCodeRedemptions(ctx context.Context, req *cofferv1.GetCodeRedemptionsRequest) (*cofferv1.GetCodeRedemptionsResponse, error) {
	return call(ctx, c, kindRead, c.coupons.GetCodeRedemptions, req)
}
