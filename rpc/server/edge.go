package server

import (
	"context"
	"fmt"
	"runtime/debug"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// panicError is a recovered handler panic with its stack trace.
type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Error() string { return fmt.Sprintf("panic: %v", e.value) }

// edgeInterceptor recovers panics and is the only place that converts errors to wire errors.
func edgeInterceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) (err error) {
		defer func() {
			if v := recover(); v != nil {
				err = &panicError{value: v, stack: debug.Stack()}
			}
			if err != nil {
				err = wireError(ctx, err)
			}
		}()
		return next(ctx, spec, stream)
	}
}

func wireError(ctx context.Context, err error) *connect.Error {
	if r := ledger.RetryableRejection(err); r == shedding.Flooded {
		return floodedOnWire()
	}
	return convert.WireError(ctx, err)
}
