package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// CreateLimit creates a limit that budgets and wallets can reference.
func (c *Client) CreateLimit(ctx context.Context, l *cofferv1.Limit) (*cofferv1.CreateLimitResponse, error) {
	return call(ctx, c, kindCommand, c.limits.CreateLimit, &cofferv1.CreateLimitRequest{Limit: l})
}

// UpdateLimit changes a limit for all future orders. Existing holds are not affected.
func (c *Client) UpdateLimit(ctx context.Context, req *cofferv1.UpdateLimitRequest) (*cofferv1.UpdateLimitResponse, error) {
	return call(ctx, c, kindCommand, c.limits.UpdateLimit, req)
}

// DeleteLimit deletes a limit. No budget or wallet may reference it.
func (c *Client) DeleteLimit(ctx context.Context, limit string) error {
	_, err := call(ctx, c, kindCommand, c.limits.DeleteLimit, &cofferv1.DeleteLimitRequest{Limit: limit})
	return err
}

// GetLimit returns a limit.
func (c *Client) GetLimit(ctx context.Context, limit string) (*cofferv1.GetLimitResponse, error) {
	return call(ctx, c, kindRead, c.limits.GetLimit, &cofferv1.GetLimitRequest{Limit: limit})
}

// ListLimits returns one page of limits.
func (c *Client) ListLimits(ctx context.Context, req *cofferv1.ListLimitsRequest) (*cofferv1.ListLimitsResponse, error) {
	return call(ctx, c, kindRead, c.limits.ListLimits, req)
}

// ListLimitExceptions returns one page of a limit's exceptions.
func (c *Client) ListLimitExceptions(ctx context.Context, req *cofferv1.ListLimitExceptionsRequest) (*cofferv1.ListLimitExceptionsResponse, error) {
	return call(ctx, c, kindRead, c.limits.ListLimitExceptions, req)
}

// GetLimitUsage returns how much of a limit a subject has used and how much remains.
func (c *Client) GetLimitUsage(ctx context.Context, req *cofferv1.GetLimitUsageRequest) (*cofferv1.GetLimitUsageResponse, error) {
	return call(ctx, c, kindRead, c.limits.GetLimitUsage, req)
}

// Limits returns the generated LimitService client, which does not retry.
func (c *Client) Limits() cofferv1connect.LimitServiceClient { return c.limits }
