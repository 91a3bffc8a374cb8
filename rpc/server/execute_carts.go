package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// The carts of an Execute share only their HTTP request. Each is then a call of PriceCart or HoldCart, which passes all
// interceptors and its gate. So no rule about those calls has a second form for carts that travel together.

// cartsOf returns the carts of a request and their procedure, or no carts for a request with commands.
func cartsOf(m *cofferv1.ExecuteRequest) (procedure string, carts []*cofferv1.HoldCartRequest) {
	if views := m.GetPriceCarts(); len(views) > 0 {
		return cofferv1connect.ReservationServicePriceCartProcedure, views
	}
	return cofferv1connect.ReservationServiceHoldCartProcedure, m.GetHoldCarts()
}

// checkOneList rejects a request that is empty, or in which one kind of item would wait for another.
func checkOneList(m *cofferv1.ExecuteRequest) *ledger.Rejection {
	commands, views, holds := len(m.GetCommands()), len(m.GetPriceCarts()), len(m.GetHoldCarts())

	switch all := commands + views + holds; {
	case all == 0:
		return ledger.Invalid("commands", "0", fmt.Sprint("1 to ", client.MaxBatch), "must not be empty")
	case all > max(commands, views, holds):
		counts := fmt.Sprintf("%d commands, %d price_carts and %d hold_carts", commands, views, holds)
		return ledger.Invalid("message", counts, "one of these lists", "mixes kinds of items")
	default:
		return nil
	}
}

// combinedKey marks the context of a call that is an item of another.
type combinedKey struct{}

func isCombined(ctx context.Context) bool { return ctx.Value(combinedKey{}) != nil }

// executeCarts makes a call of the procedure for each cart.
func executeCarts(ctx context.Context, api *connect.Server, procedure string, carts []*cofferv1.HoldCartRequest) []*cofferv1.CartResult {
	// The calls only read these headers. They have no transport, so that a flood does not make each of them hang up.
	request, _ := connect.CallInfoForServerContext(ctx)
	shared := *request
	shared.TransportInfo = nil

	ctx = context.WithValue(ctx, combinedKey{}, true)
	results := make([]*cofferv1.CartResult, len(carts))

	runConcurrently(len(carts), func(i int) {
		call := combinedCall{request: carts[i]}
		if err := call.run(ctx, api, procedure, &shared); err != nil {
			results[i] = &cofferv1.CartResult{Result: &cofferv1.CartResult_Error{Error: cartError(err)}}
			return
		}
		results[i] = &cofferv1.CartResult{Result: &cofferv1.CartResult_Cart{Cart: call.response}}
	})
	return results
}

// cartError converts the error with which the interceptors have ended a call.
func cartError(err error) *cofferv1.CommandError {
	_, isRejection := errors.AsType[*ledger.Rejection](err)

	// A single call would tell its caller nothing either. A hold may have been made.
	wasCutOff := !isRejection && !isInternalError(err)
	if wasCutOff {
		return convert.CommandError(&ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the call ended without a response"})
	}
	return convert.CommandError(convert.RejectionOf(err))
}

// runConcurrently calls do for each number below n, and returns when all calls have. No call waits for another one that
// is blocked.
//
// A goroutine for each call would grow a stack for each. So a goroutine takes one number after the other, and keeps a
// single successor ready, which runs once it blocks or another processor is idle.
func runConcurrently(n int, do func(i int)) {
	var taken atomic.Int64
	take := func() int { return int(taken.Add(1)) - 1 }

	var successors sync.WaitGroup
	var work func()
	work = func() {
		i := take()
		if i+1 < n {
			successors.Go(work)
		}

		for ; i < n; i = take() {
			do(i)
		}
	}

	work()
	successors.Wait()
}

// combinedCall is the stream of one cart's call.
type combinedCall struct {
	request  *cofferv1.HoldCartRequest
	response *cofferv1.HoldCartResponse
}

func (c *combinedCall) run(ctx context.Context, api *connect.Server, procedure string, info *connect.CallInfo) (err error) {
	// Deps.Outermost panics to drop a call's response, which must drop no other. edgeInterceptor recovers the handlers' panics.
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the call was aborted: %v", v)
		}
	}()
	return api.Call(ctx, procedure, info, c)
}

// Receive fills msg with the request. The two then share their lists and maps.
func (c *combinedCall) Receive(msg any) error {
	into, _ := msg.(proto.Message)
	fields := into.ProtoReflect()

	for field, value := range c.request.ProtoReflect().Range {
		fields.Set(field, value)
	}
	fields.SetUnknown(c.request.ProtoReflect().GetUnknown())
	return nil
}

// SendHeaders does nothing, because the call has no response headers of its own.
func (*combinedCall) SendHeaders() error { return nil }

// Send keeps the response.
func (c *combinedCall) Send(msg any) error {
	c.response, _ = msg.(*cofferv1.HoldCartResponse)
	return nil
}
