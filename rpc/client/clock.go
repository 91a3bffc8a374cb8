package client

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// GetClock returns the ledger's time.
func (c *Client) GetClock(ctx context.Context) (*cofferv1.GetClockResponse, error) {
	return call(ctx, c, kindRead, c.operator.GetClock, &cofferv1.GetClockRequest{})
}

// AdvanceClock moves the time of a "coffer dev" server forward by d, once for each key. It returns once holds have
// expired and plans have renewed. That can take minutes, so only ctx limits the time of an attempt.
func (c *Client) AdvanceClock(ctx context.Context, d time.Duration, key string) (*cofferv1.AdvanceClockResponse, error) {
	req := &cofferv1.AdvanceClockRequest{Duration: durationpb.New(d), IdempotencyKey: key}
	res, _, err := callWithAttempts(ctx, c, kindCommand, c.operator.AdvanceClock, req, new(int))
	return res, err
}
