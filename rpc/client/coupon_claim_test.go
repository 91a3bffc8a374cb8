package client

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Each caller gets its own result, no request exceeds MaxClaims, and a claim that fails its request fails alone.
func TestClaimsShareRequests(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const callers = 3 * MaxClaims
		var sizes []int
		var mu sync.Mutex
		send := func(_ context.Context, sent *cofferv1.ClaimCodesRequest) (*cofferv1.ClaimCodesResponse, error) {
			req, res := &cofferv1.ClaimCodesRequest{}, &cofferv1.ClaimCodesResponse{}
			if err := proto.Unmarshal(sent.ProtoReflect().GetUnknown(), req); err != nil {
				return nil, err
			}
			mu.Lock()
			sizes = append(sizes, len(req.GetClaims()))
			mu.Unlock()
			for _, claim := range req.GetClaims() {
				if claim.GetCustomer() == "7" {
					return nil, connect.NewError(connect.CodeInvalidArgument, "bad claim")
				}
				claimed := &cofferv1.ClaimCodeResponse{Coupon: &cofferv1.Coupon{Customer: claim.GetCustomer()}}
				res.Results = append(res.Results, &cofferv1.ClaimResult{Result: &cofferv1.ClaimResult_Claim{Claim: claimed}})
			}
			return res, nil
		}
		c := &Client{batcher: &batcher{}, claims: newCombiner(send, (*cofferv1.ClaimCodesResponse).GetResults, MaxClaims, time.Minute), opt: clientOptions{maxAttempts: 1}}
		c.claims.batches = maxBatches // hold the claims back until all are queued
		var running sync.WaitGroup
		for i := range callers {
			running.Go(func() {
				customer := fmt.Sprint(i)
				res, err := c.ClaimCode(t.Context(), &cofferv1.ClaimCodeRequest{Customer: customer})
				if (err != nil) != (i == 7) || err == nil && res.GetCoupon().GetCustomer() != customer {
					t.Errorf("customer %s got %v, %v", customer, res, err)
				}
			})
		}
		synctest.Wait()
		c.claims.release(&batch[*cofferv1.ClaimResult]{}, 0)
		running.Wait()
		// The request with the bad claim is halved eight times.
		if len(sizes) != 3+2*8 || slices.Max(sizes) != MaxClaims {
			t.Errorf("the requests had %v claims", sizes)
		}
	})
}
