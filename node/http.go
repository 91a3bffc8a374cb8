package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net"
	"net/http"
	"net/http/pprof"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node/console"
	"github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/node/internal/keepalive"
	"github.com/coffer-ledger/coffer/rpc"
)

// readyTimeout bounds the store read of a readiness probe.
const readyTimeout = 2 * time.Second

// warningTimeout bounds the read for a warning of /readyz, which must not make a prober give up.
const warningTimeout = 500 * time.Millisecond

// server is an HTTP server with a connection limit.
type server struct {
	*keepalive.Server
	connections *limitListener
}

// server returns a server for HTTP/1.1 and HTTP/2, with or without TLS.
func (n *Node) server(h http.Handler, c *limitListener) (*server, error) {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	c.requiresToken = n.cfg.Tokens != ""
	s := &server{connections: c}
	s.Server = keepalive.New(&http.Server{
		Handler:           closeUnwanted(bodyDeadline(h, bodyTimeout)),
		Protocols:         protocols,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: n.cfg.HTTP.MaxStreams},
		ReadHeaderTimeout: n.cfg.HTTP.ReadHeaderTimeout,
		IdleTimeout:       n.cfg.HTTP.IdleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ConnState:         c.onStateChange,
		ConnContext:       withConnection,
		ErrorLog:          log.New(logWriter{n.log}, "", 0),
	}, keepalive.Config{Eligible: isTrustedCommand, Handler: h, BodyTimeout: bodyTimeout})
	if !n.cfg.TLS.On() {
		protocols.SetUnencryptedHTTP2(true)
		return s, nil
	}
	protocols.SetHTTP2(true)
	var err error
	if s.TLSConfig, err = n.cfg.TLS.load(n.log); err == nil && n.cfg.Cluster.CAFile != "" {
		// Only peers need a client certificate.
		s.TLSConfig.ClientAuth = tls.VerifyClientCertIfGiven
		s.TLSConfig.ClientCAs, err = n.cfg.Cluster.certPool()
	}
	return s, err
}

// isTrustedCommand reports whether r is a plain command or check (see rpc.IsPlainCommand) on a trusted connection. A
// connection is trusted if its last request was authenticated, or if the node requires no tokens. One whose caller
// should reconnect is left to net/http, which closes it.
func isTrustedCommand(r *http.Request) bool {
	k, _ := r.Context().Value(connectionKey{}).(*connection)
	trusted := k != nil && k.authenticated.Load() && !k.shouldReconnect()
	return trusted && (rpc.IsPlainCommand(r) || rpc.IsPlainCheck(r))
}

// handler returns the handler for all of the node's endpoints.
func (n *Node) handler(p *components, exec rpc.Executor, reg *prometheus.Registry) (http.Handler, error) {
	deps := rpc.Deps{
		Executor: exec, Reader: p.ledger.Auditor(), Lists: p.ledger.Lists, Orders: p.ledger.Reconciler, Archive: p.archive, Previewer: p.ledger, Limits: p.ledger.Limits, Cases: p.ledger.Cases, Regions: p.ledger.Regions, Hear: p.shares.Refresh, Sharing: p.shares, Loads: p.exec, Maintainer: drainableMaintainer{p.ledger.Auditor(), n.drainStarted},
		Queue: p.ledger.Jobs, Facts: p.facts, FactLists: p.ledger.Jobs, Coupons: p.ledger.Coupons, CodeChecker: p.ledger, Imports: p.ledger, Sagas: p.sagas, SagaLists: p.ledger.Jobs, Approvals: p.ledger.Approvals,
		RefusedCheck: p.record.RefusedCheck,
		Distance:     p.ledger.Distance,
		Locator:      p.locator,
		Payments:     p.payments, PaymentStore: p.ledger.Jobs, Reports: p.ledger.Reports(), Refusals: p.ledger.Calls, FlushCalls: p.record.FlushOrder, Leaving: n.drainStarted,
		Cluster: clusterView{n, p}, Snapshot: n.snapshot(p.engine), Peers: n.peerService(p), Tokens: p.tokenSource(), Sessions: p.ledger.Cluster,
		Events: p.ledger.Outbox, EventSignals: p.signals, EventAttributes: p.ledger.Outbox.AddAttributes, Sinks: p.ledger.Outbox, SinkDrivers: p.drivers,
		Status:     func(ctx context.Context) rpc.Status { return n.status(ctx, p) },
		Ready:      func() bool { return n.ready(context.Background(), p) == nil },
		Keys:       p.ledger.DB(),
		Called:     recordAuth,
		Registerer: reg,
		Privacy:    p.ledger.Privacy,
		Tracer:     n.tracer,
		Log:        n.log.With().Str("part", "rpc").Logger(),
	}
	if n.deps.Faults != nil {
		deps.Outermost = n.deps.Faults.Intercept
	}
	database := p.ledger.DB()
	deps.RecordsResent = database.RecordsResent
	if n.cfg.Restore.Wait {
		deps.RequireLive = func(ctx context.Context) error { return database.Read(ctx, database.RequireLive) }
	}
	if n.hasTestClock() {
		deps.TestClock = &testClock{n: n, p: p}
	}
	var err error
	if deps.Provider, err = n.newProvider(p); err != nil {
		return nil, err
	}
	api, err := rpc.NewServer(n.cfg.API, deps)
	if err != nil {
		return nil, err
	}
	p.api = api
	mux := http.NewServeMux()
	api.Mount(mux)
	pages, err := console.New(api, n.cfg.API.DefaultTenant, n.log.With().Str("part", "console").Logger())
	if err != nil {
		return nil, err
	}
	pages.Mount(mux)
	n.mountDiagnostics(mux, p, reg)
	if n.deps.Faults != nil {
		mux.Handle("GET /faults", n.deps.Faults)
	}
	return mux, nil
}

// drainableMaintainer cancels long-running ledger operations when the node drains. Other calls are not canceled; the
// drain waits for them to finish.
type drainableMaintainer struct {
	rpc.Maintainer
	drainStarted <-chan struct{}
}

// Audit checks every invariant. It is canceled when the node drains.
func (m drainableMaintainer) Audit(ctx context.Context, progress func(phase string, done uint64)) (r *audit.Report, err error) {
	err = m.cancelOnDrain(ctx, func(ctx context.Context) error {
		r, err = m.Maintainer.Audit(ctx, progress)
		return err
	})
	return r, err
}

// RebuildExpiry rebuilds the expiry index. It is canceled when the node drains.
func (m drainableMaintainer) RebuildExpiry(ctx context.Context, progress func(scanned, written uint64)) error {
	return m.cancelOnDrain(ctx, func(ctx context.Context) error { return m.Maintainer.RebuildExpiry(ctx, progress) })
}

func (m drainableMaintainer) cancelOnDrain(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	defer close(done)
	go func() {
		select {
		case <-m.drainStarted:
			cancel()
		case <-done:
		}
	}()
	err := work(ctx)
	select {
	case <-m.drainStarted:
		if err != nil {
			return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: time.Second, Cause: err}
		}
	default:
	}
	return err
}

// status returns the node status shown to operators.
func (n *Node) status(ctx context.Context, p *components) rpc.Status {
	ex := p.expiry.Status(ctx)
	return rpc.Status{
		Version: n.deps.Version, NodeID: n.cfg.NodeID, Store: n.deps.StoreKind, Draining: n.draining.Load(),
		QueuedCommands: uint64(max(0, p.exec.Stats().Pending)), OldestOverdue: ex.OldestOverdue, LastExpiryPass: ex.SincePass,
	}
}

// mountDiagnostics adds the health, metrics and pprof endpoints. If tokens are configured, metrics and pprof require
// one; health checks never do.
func (n *Node) mountDiagnostics(mux *http.ServeMux, p *components, reg *prometheus.Registry) {
	guarded := func(pattern string, h http.Handler) { mux.Handle(pattern, rpc.GuardMetrics(p.tokenSource(), h)) }
	guarded("GET /metrics", metricsHandler(reg, n.log))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { writeHealth(w, nil) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if err := n.ready(r.Context(), p); err != nil {
			writeHealth(w, err)
			return
		}

		ctx, cancel := context.WithTimeout(r.Context(), warningTimeout)
		defer cancel()
		var standbyErr error
		if standby, _ := p.ledger.Outbox.Quiet(ctx); standby {
			standbyErr = errStandby
		}
		writeHealth(w, nil, p.clock.Status().Err(), standbyErr, p.health.ArchiveErr(), p.scannerErr(0))
	})
	if n.cfg.Debug.Pprof {
		guarded("/debug/pprof/", http.HandlerFunc(pprof.Index))
		guarded("/debug/pprof/cmdline", http.HandlerFunc(pprof.Cmdline))
		guarded("/debug/pprof/profile", http.HandlerFunc(pprof.Profile))
		guarded("/debug/pprof/symbol", http.HandlerFunc(pprof.Symbol))
		guarded("/debug/pprof/trace", http.HandlerFunc(pprof.Trace))
	}
}

// ready returns nil if the node should receive traffic, or else the reason.
func (n *Node) ready(ctx context.Context, p *components) error {
	if n.draining.Load() {
		return errors.New("the node is draining")
	}
	if e, ok := p.engine.(blockReporter); ok {
		if err := e.Blocked(); err != nil {
			return fmt.Errorf("the store accepts no writes: %w", err)
		}
	}
	if err := p.scannerErr(cmp.Or(n.cfg.Scanners.FailAfter, math.MaxInt64)); err != nil {
		return err
	}

	// A read would also fail if the store were slow for everybody, and then no node would be ready.
	if p.members != nil {
		return p.health.Err()
	}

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

// url returns the base URL of ln for local clients.
func (n *Node) url(ln net.Listener) string { return n.cfg.URL(ln.Addr().String()) }

func addressInUse(err error) bool { return errors.Is(err, syscall.EADDRINUSE) }

// logWriter logs net/http's errors, mostly client disconnects, at debug level.
type logWriter struct{ log zerolog.Logger }

func (w logWriter) Write(p []byte) (int, error) {
	w.log.Debug().Bytes("detail", p).Msg("http server")
	return len(p), nil
}
