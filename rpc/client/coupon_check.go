package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

var errSendAlone = errors.New("the checks cannot share a request")

// CheckCode reports whether an order could redeem a code now. A refused code is not an error; see the response's
// Rejection. A refused code counts as one failed guess, however often the call is retried. Concurrent calls share a
// request, as commands do; see [WithoutBatching].
func (c *Client) CheckCode(ctx context.Context, req *cofferv1.CheckCodeRequest) (*cofferv1.CheckCodeResponse, error) {
	if !c.canBatch(ctx) {
		return call(ctx, c, kindRead, c.coupons.CheckCode, req)
	}

	res, _, err := callWithAttempts(ctx, c, kindRead, c.checks.send, req, new(int))
	if there, follows := c.redirect(ctx, res, err); follows {
		return callInRegion(there, c, kindRead, c.coupons.CheckCode, req)
	}
	return res, err
}

// checker combines checks into CheckCodes requests.
type checker struct {
	coupons cofferv1connect.CouponServiceClient
	shared  *combiner[*cofferv1.CodeCheckResult]
}

func newChecker(coupons cofferv1connect.CouponServiceClient, timeout time.Duration) *checker {
	c := &checker{coupons: coupons}
	c.shared = newCombiner(c.sendBatch, maxCarts, timeout)
	c.shared.eager = true
	return c
}

// send makes one attempt.
func (c *checker) send(ctx context.Context, req *cofferv1.CheckCodeRequest) (*cofferv1.CheckCodeResponse, error) {
	alone := withTimeout(c.shared.timeout, c.coupons.CheckCode)

	wire, err := proto.Marshal(&cofferv1.CheckCodesRequest{Checks: []*cofferv1.CheckCodeRequest{req}})
	if err != nil { // a call of its own reports which field cannot be encoded
		return alone(ctx, req)
	}

	res, err := c.shared.sendOne(ctx, &encodedCommands{wire: wire, commands: 1})
	if errors.Is(err, errSendAlone) {
		return alone(ctx, req)
	}
	return res.GetCheck(), err
}

// sendBatch sends the checks that are encoded in the unknown fields of req.
func (c *checker) sendBatch(ctx context.Context, req *cofferv1.CheckCodesRequest) (*cofferv1.CheckCodesResponse, error) {
	wire := req.ProtoReflect().GetUnknown()
	if _, _, first := protowire.ConsumeField(wire); first == len(wire) {
		return c.sendOnly(ctx, wire)
	}

	res, err := c.coupons.CheckCodes(ctx, req)
	if err == nil || ctx.Err() != nil {
		return res, err
	}

	if classify(err, true).retry {
		return nil, err
	}

	// One oversized check can get the whole request rejected, and must not fail the others.
	return nil, errSendAlone
}

// sendOnly sends a batch of one check as CheckCode.
func (c *checker) sendOnly(ctx context.Context, wire []byte) (*cofferv1.CheckCodesResponse, error) {
	var req cofferv1.CheckCodesRequest
	if err := proto.Unmarshal(wire, &req); err != nil {
		return nil, err
	}

	res, err := c.coupons.CheckCode(ctx, req.GetChecks()[0])
	result := &cofferv1.CodeCheckResult{Result: &cofferv1.CodeCheckResult_Check{Check: res}}
	return &cofferv1.CheckCodesResponse{Results: []*cofferv1.CodeCheckResult{result}}, err
}
