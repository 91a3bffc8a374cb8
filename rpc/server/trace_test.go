package server

import (
	"net/http"
	"strings"
	"testing"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// A traceparent enables sampling only for authorized calls, or for all calls if authentication is off. The trace ID
// is logged even for rejected calls.
func TestStrangersAreNotTraced(t *testing.T) {
	const sent, body = "4bf92f3577b34da6a3ce929d0e0e4736", `{"orderId":"o","benefitKey":"b"}`
	issuer := &tokenStore{t: t}
	shop := issuer.add("shop", "shop", access.Service, time.Time{})
	reader := issuer.add("reader", "shop", access.Auditor, time.Time{})
	gone := issuer.add("gone", "shop", access.Service, time.Now().Add(-time.Minute))
	for name, c := range map[string]struct {
		tokens        auth.Tokens
		token, tenant string
		flags         string
		status, spans int
	}{
		"no token":               {issuer.tokens, "", "", "01", http.StatusUnauthorized, 0},
		"unknown token":          {issuer.tokens, shop[:len(shop)-1] + "!", "", "01", http.StatusUnauthorized, 0},
		"expired":                {issuer.tokens, gone, "", "01", http.StatusUnauthorized, 0},
		"another role":           {issuer.tokens, reader, "", "01", http.StatusForbidden, 0},
		"another tenant":         {issuer.tokens, shop, "other", "01", http.StatusForbidden, 0},
		"accepted":               {issuer.tokens, shop, "", "01", http.StatusOK, 1},
		"accepted, not recorded": {issuer.tokens, shop, "", "00", http.StatusOK, 0},
		"open":                   {nil, "", "shop", "01", http.StatusOK, 1},
	} {
		t.Run(name, func(t *testing.T) {
			spans := tracetest.NewSpanRecorder()
			p := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans), sdktrace.WithSampler(sdktrace.ParentBased(sdktrace.AlwaysSample())))
			w := newEnvWithDeps(t, func(d *Deps) { d.Tokens, d.Tracer = c.tokens, p.Tracer("rpc") })
			h := http.Header{"Traceparent": {"00-" + sent + "-00f067aa0ba902b7-" + c.flags}}
			if c.token != "" {
				h.Set("Authorization", "Bearer "+c.token)
			}
			if c.tenant != "" {
				h.Set(client.TenantHeader, c.tenant)
			}
			if status, answer := post(t, w.url+cofferv1connect.ReservationServiceReleaseProcedure, body, h); status != c.status {
				t.Fatalf("status %d, want %d: %v", status, c.status, answer)
			}
			if got := spans.Started(); len(got) != c.spans {
				t.Errorf("%d spans, want %d", len(got), c.spans)
			}
			if !strings.Contains(w.logs.String(), `"trace_id":"`+sent+`"`) {
				t.Errorf("the log has not the trace: %s", w.logs)
			}
			// Calls without a trace follow the server's own sampling.
			delete(h, "Traceparent")
			post(t, w.url+cofferv1connect.ReservationServiceReleaseProcedure, body, h)
			if got := spans.Started(); len(got) != c.spans+1 {
				t.Errorf("%d spans after a call of no trace, want %d", len(got), c.spans+1)
			}
		})
	}
}
