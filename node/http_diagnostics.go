package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

const (
	// readyTimeout bounds the store read of a readiness probe.
	readyTimeout = 2 * time.Second
	// warningTimeout bounds the read for a warning of /readyz, which must not make a prober give up.
	warningTimeout = 500 * time.Millisecond
)

// mountDiagnostics adds the health, metrics and pprof endpoints. If tokens are configured, metrics and pprof require
// one; health checks never do.
func (n *Node) mountDiagnostics(mux *http.ServeMux, p *components, reg *prometheus.Registry) {
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { writeHealth(w, nil) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) { n.serveReadiness(r.Context(), w, p) })

	guarded := func(pattern string, h http.Handler) { mux.Handle(pattern, auth.GuardMetrics(p.tokenSource(), h)) }
	guarded("GET /metrics", metricsHandler(reg, n.log))

	if n.cfg.Debug.Pprof {
		guarded("/debug/pprof/", http.HandlerFunc(pprof.Index))
		guarded("/debug/pprof/cmdline", http.HandlerFunc(pprof.Cmdline))
		guarded("/debug/pprof/profile", http.HandlerFunc(pprof.Profile))
		guarded("/debug/pprof/symbol", http.HandlerFunc(pprof.Symbol))
		guarded("/debug/pprof/trace", http.HandlerFunc(pprof.Trace))
	}
}

// serveReadiness answers /readyz. A ready node also lists the problems that do not keep it from serving.
func (n *Node) serveReadiness(ctx context.Context, w http.ResponseWriter, p *components) {
	if err := n.ready(ctx, p); err != nil {
		writeHealth(w, err)
		return
	}

	standby := p.standbyWarning(ctx)
	writeHealth(w, nil, p.clock.Status().Err(), standby, p.health.ArchiveErr(), p.scannerErr(0))
}

// standbyWarning returns errStandby if the store is in standby, and nil if it is live or does not answer in time.
func (p *components) standbyWarning(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()

	if standby, _ := p.ledger.Outbox.Quiet(ctx); standby {
		return errStandby
	}
	return nil
}

// ready returns nil if the node should receive traffic, or else the reason.
func (n *Node) ready(ctx context.Context, p *components) error {
	if n.draining.Load() {
		return errors.New("the node is draining")
	}

	if err := p.blocked(); err != nil {
		return err
	}

	// Without scanners.fail_after, only a scanner that has stalled counts, and not one whose passes fail.
	failAfter := cmp.Or(n.cfg.Scanners.FailAfter, math.MaxInt64)
	if err := p.scannerErr(failAfter); err != nil {
		return err
	}

	// A read would also fail if the store were slow for everybody, and then no node would be ready.
	if p.members != nil {
		return p.health.Err()
	}
	return n.probeStore(ctx, p)
}

// probeStore returns an error unless the store answers a read in time. It does not matter what the read finds.
func (n *Node) probeStore(ctx context.Context, p *components) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()

	if _, _, err := p.ledger.Budgets(ctx, "readyz", db.Page{Size: 1}); err != nil {
		n.log.Warn().Err(err).Msg("store is not responding")
		return health.NotResponding(err)
	}
	return nil
}

// writeHealth writes a health check response: 503 with err, or "ok" followed by any warnings.
func writeHealth(w http.ResponseWriter, err error, warnings ...error) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")

	if err != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, err.Error()+"\n")
		return
	}

	_, _ = io.WriteString(w, "ok\n")
	for _, warning := range warnings {
		if warning != nil {
			_, _ = io.WriteString(w, "warning: "+warning.Error()+"\n")
		}
	}
}
