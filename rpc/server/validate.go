package server

import (
	"context"
	"errors"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// validateInterceptor checks each request against the schema's rules, and converts decoding and validation errors to
// rejections.
func validateInterceptor(r rules, maxBytes int) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			return next(ctx, spec, &validatedStream{ServerStream: stream, procedure: spec.Procedure, rules: r, maxBytes: maxBytes})
		}
	}
}

type validatedStream struct {
	connect.ServerStream
	procedure string
	rules     rules
	maxBytes  int
}

// Receive reads and validates one message.
func (s *validatedStream) Receive(msg any) error {
	if err := s.ServerStream.Receive(msg); err != nil {
		return s.decodeError(msg, err)
	}
	m, ok := msg.(proto.Message)
	if !ok {
		return nil
	}

	// Regions are upgraded one after the other, and must keep exchanging what both understand.
	if r := checkKnownFields(m); r != nil && procedures.Of(s.procedure).Roles&access.Region == 0 {
		return r
	}
	if r := s.rules.check(m); r != nil {
		return r
	}
	return nil
}

// checkKnownFields rejects a request, or an item of one, with a field that this server would ignore. A newer client's refund
// with a cap of 10 must not become a refund of everything.
func checkKnownFields(m proto.Message) *ledger.Rejection {
	shapes, _ := requestShapes() // New has returned any error
	return shapes.Check(m)
}

// decodeError converts a decoding error caused by the caller into a rejection. It returns other transport errors
// unchanged.
func (s *validatedStream) decodeError(msg any, err error) error {
	var rejection *ledger.Rejection
	var connectErr *connect.Error
	m, ok := msg.(proto.Message)
	if !ok || errors.Is(err, io.EOF) || errors.As(err, &rejection) || !errors.As(err, &connectErr) {
		return err
	}
	md := m.ProtoReflect().Descriptor()
	switch connectErr.Code() {
	case connect.CodeInvalidArgument, connect.CodeInternal: // framing errors are CodeInternal
		r := codec.Unreadable(md, connectErr.Message())
		r.Cause = err
		return r
	case connect.CodeResourceExhausted:
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "message", Value: string(md.FullName()), Limit: fmt.Sprintf("%d bytes", s.maxBytes),
			Message: "is too large: " + connectErr.Message(), Cause: err,
		}
	default:
		return err
	}
}
