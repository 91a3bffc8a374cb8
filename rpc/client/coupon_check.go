package client

import (
	"context"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// CheckCode reports whether an order could redeem a code now. A refused code is not an error; see the response's
// Rejection. A refused code counts as one failed guess, however often the call is retried. Concurrent calls share a
// request, as commands do; see [WithoutBatching].
func (c *Client) CheckCode(ctx context.Context, req *cofferv1.CheckCodeRequest) (*cofferv1.CheckCodeResponse, error) {
	return c.checks.call(ctx, c, req)
}

// checkSharer combines checks into CheckCodes requests.
type checkSharer = sharer[*cofferv1.CheckCodeRequest, cofferv1.CheckCodeResponse, *cofferv1.CodeCheckResult]

func newCheckSharer(api cofferv1connect.CouponServiceClient, o *clientOptions) *checkSharer {
	return &checkSharer{
		kind:  kindRead,
		alone: api.CheckCode,
		wrap: func(req *cofferv1.CheckCodeRequest) proto.Message {
			return &cofferv1.CheckCodesRequest{Checks: []*cofferv1.CheckCodeRequest{req}}
		},
		unwrap: (*cofferv1.CodeCheckResult).GetCheck,
		shared: newSharedQueue(o, api.CheckCodes, (*cofferv1.CheckCodesResponse).GetResults),
	}
}
