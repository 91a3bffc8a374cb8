package node

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/coffer-ledger/coffer/internal/bounds"
)

// Tracing configures the export of spans to an OpenTelemetry collector.
type Tracing struct {
	// Endpoint is the collector's OTLP/HTTP URL, such as http://127.0.0.1:4318. If empty, tracing is off.
	Endpoint string `yaml:"endpoint"`
	// OneIn samples one in this many requests that have no parent trace. A request with a parent is recorded if the
	// parent is sampled and, when tokens are configured, the request is authenticated.
	OneIn int `yaml:"one_in"`
}

// maxOneIn bounds Tracing.OneIn.
const maxOneIn = 1_000_000

func (t Tracing) validate(problems *configErrors) {
	problems.addSection("tracing", bounds.Check("one_in", t.OneIn, 1, maxOneIn))
	if t.Endpoint == "" {
		return
	}
	// Reject URLs with user info or a query, because the exporter would silently drop those parts.
	u, err := url.Parse(t.Endpoint)
	if err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https") && u.User == nil && u.RawQuery == "" {
		return
	}
	shown := t.Endpoint
	if err == nil {
		shown = u.Redacted()
	}
	problems.add("tracing.endpoint", shown, "an http:// or https:// URL without user info or a query, such as http://127.0.0.1:4318, or empty for no tracing; headers for the collector come from OTEL_EXPORTER_OTLP_HEADERS")
}

// spanFlushTimeout bounds the final span export at shutdown.
const spanFlushTimeout = 3 * time.Second

// startTracing sets the node's tracer if an endpoint is configured, and returns a function that flushes and stops it.
// Requests never wait for the collector: undeliverable spans are dropped and logged.
func (n *Node) startTracing(ctx context.Context) (end func(context.Context), err error) {
	t := n.cfg.Tracing
	if t.Endpoint == "" {
		return func(context.Context) {}, nil
	}
	endpoint, err := url.JoinPath(t.Endpoint, "v1", "traces")
	if err != nil {
		return nil, fmt.Errorf("tracing.endpoint: %w", err)
	}
	exporter, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(endpoint))
	if err != nil {
		return nil, fmt.Errorf("tracing to %s: %w", t.Endpoint, err)
	}
	log := n.log.With().Str("part", "tracing").Logger()
	otel.SetErrorHandler(&spanErrors{log: log}) // the handler is global, which is fine because a process runs one node
	provider := sdktrace.NewTracerProvider(
		sdktrace.WithBatcher(exporter),
		sdktrace.WithSampler(sdktrace.ParentBased(sdktrace.TraceIDRatioBased(1/float64(t.OneIn)))),
		sdktrace.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "coffer"), attribute.String("service.version", n.deps.Version),
			attribute.String("service.instance.id", n.cfg.NodeID),
		)),
	)
	n.tracer = provider.Tracer("github.com/coffer-ledger/coffer/rpc/server")
	return func(ctx context.Context) {
		defer n.unfinished.begin("tracing")()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), spanFlushTimeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Warn().Err(err).Msg("could not export the remaining spans at shutdown")
		}
	}, nil
}

// Exporter errors are logged at most once per spanErrorLogInterval, truncated to maxSpanError characters.
const (
	spanErrorLogInterval = time.Minute
	maxSpanError         = 500
)

// spanErrors logs exporter errors. It limits their rate and length, because every batch can fail and an error may
// include the collector's whole response.
type spanErrors struct {
	log        zerolog.Logger
	mu         sync.Mutex
	last       time.Time // when an error was last logged
	suppressed int       // errors since the last log line
}

// Handle implements otel.ErrorHandler.
func (h *spanErrors) Handle(err error) {
	if errors.Is(err, context.Canceled) {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.last.IsZero() && time.Since(h.last) < spanErrorLogInterval {
		h.suppressed++
		return
	}
	h.log.Warn().Int("more", h.suppressed).Str("error", fmt.Sprintf("%.*s", maxSpanError, err)).Msg("spans not delivered")
	h.last, h.suppressed = time.Now(), 0
}
