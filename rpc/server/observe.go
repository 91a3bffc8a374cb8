package server

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// metrics holds the RPC layer's metrics. All labels (procedure, code, reason) have bounded cardinality.
type metrics struct {
	requests   *prometheus.CounterVec
	duration   *prometheus.HistogramVec
	inFlight   prometheus.Gauge
	rejections *prometheus.CounterVec
	batch      prometheus.Histogram // commands per Execute or ExecuteBulk call
	skipped    prometheus.Counter   // reserves that skipped their benefit
}

// newMetrics creates the metrics and registers them with reg, which may be nil.
func newMetrics(reg prometheus.Registerer) *metrics {
	f := promauto.With(reg)
	return &metrics{
		requests: f.NewCounterVec(prometheus.CounterOpts{
			Name: "coffer_rpc_requests_total", Help: "Completed calls, by procedure and status code.",
		}, []string{"procedure", "code"}),
		duration: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "coffer_rpc_duration_seconds", Help: "Time from request headers to response, by procedure.",
			Buckets: prometheus.ExponentialBuckets(0.00025, 2, 16),
		}, []string{"procedure"}),
		inFlight: f.NewGauge(prometheus.GaugeOpts{
			Name: "coffer_rpc_in_flight", Help: "Calls in flight.",
		}),
		rejections: f.NewCounterVec(prometheus.CounterOpts{
			Name: "coffer_rpc_rejections_total", Help: "Rejected calls and rejected commands in batches, by reason.",
		}, []string{"reason"}),
		batch: f.NewHistogram(prometheus.HistogramOpts{
			Name: "coffer_rpc_batch_commands", Help: "Commands in one Execute or ExecuteBulk call.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 11),
		}),
		skipped: f.NewCounter(prometheus.CounterOpts{
			Name: "coffer_rpc_skipped_total", Help: "Reserves that skipped the benefit because the store was unavailable.",
		}),
	}
}

// rejected counts a rejection. Reasons unknown to the domain are counted as INTERNAL.
func (m *metrics) rejected(r *ledger.Rejection) {
	reason := r.Code
	if reason.Info().Next == "" { // every known reason has advice on what to do next
		reason = ledger.Internal
	}
	m.rejections.WithLabelValues(string(reason)).Inc()
}

// observeInterceptor counts and logs every call. It is the outermost interceptor and
// the only place where errors are logged.
func observeInterceptor(m *metrics, log zerolog.Logger) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			start := time.Now()
			m.inFlight.Inc()
			err := next(ctx, spec, stream)
			m.inFlight.Dec()
			took := time.Since(start)
			code := "ok"
			if err != nil {
				code = connect.CodeOf(err).String()
				var r *ledger.Rejection
				if errors.As(err, &r) {
					m.rejected(r)
				}
			}
			m.requests.WithLabelValues(spec.Procedure, code).Inc()
			m.duration.WithLabelValues(spec.Procedure).Observe(took.Seconds())
			logCall(ctx, log, spec.Procedure, code, took, err)
			return err
		}
	}
}

// logCall logs one line per call: at error level for internal errors, and at debug level otherwise.
func logCall(ctx context.Context, log zerolog.Logger, procedure, code string, took time.Duration, err error) {
	ev := log.Debug()
	if err != nil && isInternalError(err) {
		ev = log.Error()
	}
	if !ev.Enabled() {
		return
	}
	ev = ev.Str("procedure", procedure).Str("code", code).Float64("took_ms", float64(took.Microseconds())/1000)
	if info, ok := connect.CallInfoForServerContext(ctx); ok {
		ev = ev.Str("protocol", info.Protocol).Str("peer", info.PeerAddr)
		if id := access.IDOf(auth.BearerToken(info.RequestHeader().Get(auth.Header))); id != "" {
			ev = ev.Str("token", id) // never log the secret; the ID is unverified if the call was rejected
		}
	}
	if span := trace.SpanContextFromContext(ctx); span.IsValid() {
		ev = ev.Stringer("trace_id", span.TraceID())
	}
	var r *ledger.Rejection
	if errors.As(err, &r) && quotesInput(r) {
		ev = ev.Str("reason", string(r.Code)).Str("field", r.Field)
	} else if err != nil {
		ev = ev.Err(err)
		if errors.As(err, &r) {
			ev = ev.Str("reason", string(r.Code)).AnErr("cause", r.Cause)
		} else if cause := errors.Unwrap(err); cause != nil {
			ev = ev.AnErr("cause", cause)
		}
		var p *panicError
		if errors.As(err, &p) {
			ev = ev.Bytes("stack", p.stack)
		}
	}
	ev.Msg("rpc completed")
}

// quotesInput reports whether a rejection may repeat what the caller sent, which could be a secret code.
func quotesInput(r *ledger.Rejection) bool {
	class := r.Code.Info().Class
	return class == ledger.ClassInvalid || class == ledger.ClassNotFound || class == ledger.ClassConflict || class == ledger.ClassState
}

func isInternalError(err error) bool {
	switch connect.CodeOf(err) {
	case connect.CodeInternal, connect.CodeDataLoss:
		return true
	default:
		return false
	}
}
