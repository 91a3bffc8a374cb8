package server

import (
	"context"
	"errors"
	"strings"

	"connectrpc.com/connect/v2"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger"
)

// traceInterceptor creates a span for every call, as a child of the caller's W3C Trace Context if present. The caller's
// sampling flag is honored only if isTrusted returns true. Names follow the OpenTelemetry RPC conventions. Spans record
// error codes and reasons; causes are only logged.
func traceInterceptor(t trace.Tracer, isTrusted func(ctx context.Context, h *connect.Header, procedure string) bool) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			name := strings.TrimPrefix(spec.Procedure, "/")
			service, method, _ := strings.Cut(name, "/")
			ctx, span := t.Start(callerSpan(ctx, spec.Procedure, isTrusted), name, trace.WithSpanKind(trace.SpanKindServer), trace.WithAttributes(
				attribute.String("rpc.system", "connect_rpc"), attribute.String("rpc.service", service), attribute.String("rpc.method", method),
			))
			defer span.End()
			err := next(ctx, spec, stream)
			if err != nil {
				markFailed(span, err)
			}
			return err
		}
	}
}

// callerSpan returns ctx with the span context from the call's headers, if any. For an untrusted caller it keeps the
// IDs for logging but clears the sampling flag.
func callerSpan(ctx context.Context, procedure string, isTrusted func(ctx context.Context, h *connect.Header, procedure string) bool) context.Context {
	info, ok := connect.CallInfoForServerContext(ctx)
	if !ok || info.RequestHeader().Get(traceParent) == "" {
		return ctx
	}
	h := info.RequestHeader()
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{traceParent: h.Get(traceParent), traceState: h.Get(traceState)})
	if s := trace.SpanContextFromContext(ctx); s.IsSampled() && !isTrusted(ctx, h, procedure) {
		ctx = trace.ContextWithRemoteSpanContext(ctx, s.WithTraceFlags(s.TraceFlags().WithSampled(false)))
	}
	return ctx
}

// Headers of W3C Trace Context.
const traceParent, traceState = "traceparent", "tracestate"

// markFailed records a call's error in its span. Only internal errors set the error status; rejections such as an
// exhausted budget do not.
func markFailed(span trace.Span, err error) {
	code := connect.CodeOf(err).String()
	span.SetAttributes(attribute.String("rpc.connect_rpc.error_code", code))
	var r *ledger.Rejection
	if errors.As(err, &r) {
		span.SetAttributes(attribute.String("coffer.reason", string(r.Code)))
	}
	if isInternalError(err) {
		span.SetStatus(codes.Error, code)
	}
}

// markTenant adds the tenant to the call's span, if any.
func markTenant(ctx context.Context, tenant string) {
	if span := trace.SpanFromContext(ctx); span.IsRecording() {
		span.SetAttributes(attribute.String("coffer.tenant", tenant))
	}
}
