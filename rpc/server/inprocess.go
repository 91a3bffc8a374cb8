package server

import (
	"context"
	"errors"
	"io"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectinprocess"

	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// InProcess returns an in-process API client for calls on behalf of an [auth.Person].
func (s *Server) InProcess() *connect.Client {
	return connect.NewClient(connectinprocess.New(s.rpc), func(next connect.ClientFunc) connect.ClientFunc {
		return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
			if info, ok := connect.CallInfoForClientContext(ctx); ok {
				if tenant := auth.TenantIn(ctx); tenant != "" {
					info.RequestHeader().Set(client.TenantHeader, tenant)
				}
			}
			stream, err := next(ctx, spec)
			if err == nil && spec.StreamType != connect.StreamTypeUnary {
				stream = rejectableStream{stream}
			}
			return stream, err
		}
	})
}

// rejectableStream lets Receive report why the server ended a call before it read the request.
type rejectableStream struct{ connect.ClientStream }

// Send writes one message.
func (s rejectableStream) Send(msg any) error {
	if err := s.ClientStream.Send(msg); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// externalOnly wraps i so that in-process calls on behalf of a Person bypass it.
func externalOnly(i connect.ServerInterceptor) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		wrapped := i(next)
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			if auth.InProcess(ctx) {
				return next(ctx, spec, stream)
			}
			return wrapped(ctx, spec, stream)
		}
	}
}
