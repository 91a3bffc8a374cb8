package server

import (
	"context"
	"errors"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// validateInterceptor checks each request against the schema's rules, and converts decoding and validation errors to
// rejections.
func validateInterceptor(r rules, maxBytes int) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			return next(ctx, spec, &validatedStream{ServerStream: stream, rules: r, maxBytes: maxBytes})
		}
	}
}

type validatedStream struct {
	connect.ServerStream
	rules    rules
	maxBytes int
}

// Receive reads and validates one message.
func (s *validatedStream) Receive(msg any) error {
	if err := s.ServerStream.Receive(msg); err != nil {
		return s.decodeError(msg, err)
	}
	if m, ok := msg.(proto.Message); ok {
		if r := s.rules.check(m); r != nil {
			return r
		}
	}
	return nil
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

// valueText formats a field's value for a rejection, with bounded length.
func valueText(fd protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if collection, ok := v.Interface().(interface{ Len() int }); ok { // a list or map
		return fmt.Sprint(collection.Len())
	}
	switch {
	case fd.Kind() == protoreflect.StringKind:
		if s := v.String(); len(s) > ledger.MaxIDBytes {
			return fmt.Sprintf("%.32q… (%d bytes)", s, len(s))
		}
		return fmt.Sprintf("%q", v.String())
	case fd.Kind() == protoreflect.EnumKind:
		if d := fd.Enum().Values().ByNumber(v.Enum()); d != nil {
			return string(d.Name())
		}
		return fmt.Sprint(v.Enum())
	case fd.Kind() == protoreflect.MessageKind:
		if d, ok := v.Message().Interface().(*durationpb.Duration); ok {
			return convert.DurationText(d)
		}
		return "invalid"
	}
	return fmt.Sprint(v.Interface())
}
