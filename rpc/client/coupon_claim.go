package client

import (
	"context"
	"runtime"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// MaxClaims is the maximum number of claims in one ClaimCodes request.
const MaxClaims = 256

// ClaimCode assigns a code from a budget's stock to a customer. A call that repeats an idempotency key returns the same
// code. Concurrent calls share a request, as commands do; see [WithoutBatching].
func (c *Client) ClaimCode(ctx context.Context, req *cofferv1.ClaimCodeRequest) (*cofferv1.ClaimCodeResponse, error) {
	if !c.canBatch(ctx) || c.opt.attemptTimeout <= 0 { // without a timeout, a shared request could hang forever
		return call(ctx, c, kindCommand, c.coupons.ClaimCode, req)
	}
	return call(ctx, c, kindCommand, c.queueClaim, req)
}

// maxClaimSenders is the maximum number of ClaimCodes requests that a client has in flight.
const maxClaimSenders = 2

// claimQueue holds the claims that are waiting to be combined into a ClaimCodes request.
type claimQueue struct {
	mu      sync.Mutex
	waiting []*queuedClaim
	senders int // goroutines that are running sendClaims
}

type queuedClaim struct {
	req    *cofferv1.ClaimCodeRequest
	ctxErr func() error  // returns an error once the caller has stopped waiting
	done   chan struct{} // closed once result or err is set
	result *cofferv1.ClaimResult
	err    error
}

// queueClaim queues a claim for the next ClaimCodes request and waits for its result. It does not
// retry.
func (c *Client) queueClaim(ctx context.Context, req *cofferv1.ClaimCodeRequest) (*cofferv1.ClaimCodeResponse, error) {
	q, claim := c.claims, &queuedClaim{req: proto.CloneOf(req), ctxErr: ctx.Err, done: make(chan struct{})}
	q.mu.Lock()
	if q.waiting = append(q.waiting, claim); q.senders < maxClaimSenders {
		q.senders++
		go c.sendClaims()
	}
	q.mu.Unlock()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-claim.done:
	}
	switch {
	case claim.err != nil && !shouldSplit(claim.err):
		return nil, claim.err
	case claim.result.GetError() != nil:
		return nil, rejectionError(claim.result.GetError())
	case claim.result.GetClaim() != nil:
		return claim.result.GetClaim(), nil
	}
	return c.coupons.ClaimCode(ctx, req) // another claim may have failed the whole request, so send this one alone
}

// sendClaims sends ClaimCodes requests until the queue is empty.
func (c *Client) sendClaims() {
	send := withTimeout(c.opt.attemptTimeout, c.coupons.ClaimCodes)
	for {
		runtime.Gosched() // let the callers of the previous request queue their next claims
		claims := c.claims.take()
		if len(claims) == 0 {
			return
		}
		req := &cofferv1.ClaimCodesRequest{Claims: make([]*cofferv1.ClaimCodeRequest, len(claims))}
		for i, claim := range claims {
			req.Claims[i] = claim.req
		}
		res, err := send(context.Background(), req)
		for i, claim := range claims {
			if claim.err = err; len(res.GetResults()) == len(claims) {
				claim.result = res.GetResults()[i]
			}
			close(claim.done)
		}
	}
}

// take dequeues the claims for the next request. If there are none, it decrements q.senders, and the calling goroutine
// must exit.
func (q *claimQueue) take() []*queuedClaim {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.DeleteFunc(q.waiting, func(c *queuedClaim) bool { return c.ctxErr() != nil })
	claims := slices.Clone(q.waiting[:min(len(q.waiting), MaxClaims)])
	if q.waiting = slices.Delete(q.waiting, 0, len(claims)); len(claims) == 0 {
		q.senders--
	}
	return claims
}
