package rpc

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	connectv1 "connectrpc.com/connect"
	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/grpchealth"
	"connectrpc.com/grpcreflect/v2"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/codec"
)

// Server is an http.Handler that serves one node's API. It is safe for concurrent use, and its goroutines end with
// their calls. For gRPC, the http.Server must support HTTP/2, with or without TLS.
type Server struct {
	cfg        Config
	ready      func() bool
	gate       *gate
	carts      *cartGates
	rpc        *connect.Server
	mountPeers func(connecthttp.ServeMux) // mounts the node-to-node service; nil if forwarding is disabled
	mux        *http.ServeMux

	draining <-chan struct{}

	clock   TestClock      // nil in production
	codes   *coupons.Store // may be nil
	privacy *privacy.Store // may be nil
}

// NewServer validates cfg and deps and returns a Server. It starts no goroutines.
func NewServer(cfg Config, deps Deps) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("rpc config: %w", err)
	}
	if err := deps.validate(); err != nil {
		return nil, fmt.Errorf("rpc server: %w", err)
	}
	rules, err := requestRules()
	if err != nil {
		return nil, fmt.Errorf("rpc server: %w", err)
	}
	m := newMetrics(deps.Registerer)
	s := &Server{cfg: cfg, ready: deps.Ready, gate: newGate(cfg, &deps), mux: http.NewServeMux(), draining: deps.Leaving}
	s.rpc = connect.NewServer(newInterceptors(cfg, &deps, s.gate, m, rules)...)
	s.carts = newCartGates(cfg, &deps)
	if deps.RequireLive != nil {
		deps.Executor = waitingExecutor{deps.Executor}
	}
	s.registerApprovalsAndWrapExecutor(&deps)
	regions := locator{deps.Locator}
	cofferv1connect.RegisterBudgetServiceHandler(s.rpc, &budgetService{exec: deps.Executor, reads: deps.Reader, loads: deps.Loads, regions: deps.Regions, refreshShare: deps.Hear, sharing: sharing{deps.Sharing}})
	cofferv1connect.RegisterReservationServiceHandler(s.rpc, &reservationService{
		cartService: newCartService(&deps, s.carts), exec: regions.wrap(gatedExecutor{deps.Executor, s.carts}), regions: regions,
		reads: deps.Reader, lists: deps.Lists, facts: deps.FactLists, preview: deps.Previewer, approvals: deps.Approvals, metrics: m,
		privacy: deps.Privacy,
	})
	cofferv1connect.RegisterCreditServiceHandler(s.rpc, &creditService{
		exec: regions.wrap(deps.Executor), reads: deps.Reader, cards: deps.Imports, privacy: deps.Privacy, regions: regions,
		charges: reservationService{exec: regions.wrap(deps.Executor), reads: deps.Reader, metrics: m},
	})
	cofferv1connect.RegisterLedgerServiceHandler(s.rpc, &ledgerService{reads: deps.Reader, orders: deps.Orders, cases: deps.Cases, refusals: deps.Refusals, flushCalls: deps.FlushCalls, regions: regions})
	s.clock, s.codes, s.privacy = deps.TestClock, deps.Coupons, deps.Privacy
	cofferv1connect.RegisterOperatorServiceHandler(s.rpc, &operatorService{maintain: deps.Maintainer, status: deps.Status, cluster: deps.Cluster, snapshot: deps.Snapshot, archive: deps.Archive, regions: deps.Regions, clock: s.clock})
	if deps.Limits != nil {
		cofferv1connect.RegisterLimitServiceHandler(s.rpc, &limitService{deps.Limits, sharing{deps.Sharing}})
	}
	if deps.Cases != nil {
		cofferv1connect.RegisterCaseServiceHandler(s.rpc, &caseService{deps.Executor, deps.Cases, deps.Reader, deps.Maintainer, deps.PaymentStore, deps.Orders})
	}
	s.registerWorkServices(&deps, m, rules)
	if p := deps.Peers; p != nil {
		inner := connect.NewServer(observeInterceptor(m, deps.Log), edgeInterceptor)
		cofferv1connect.RegisterClusterServiceHandler(inner, &clusterService{local: p.Here, run: p.Run})
		s.mountPeers = func(mux connecthttp.ServeMux) { mountPeers(mux, inner, p.Allow) }
	}
	if deps.Events != nil && deps.EventSignals != nil {
		cofferv1connect.RegisterEventServiceHandler(s.rpc, &eventService{
			events: deps.Events, addAttributes: deps.EventAttributes, draining: deps.Leaving, feeds: &feeds{
				events: deps.Events, signals: deps.EventSignals,
				memory: newMemoryLimit(promauto.With(deps.Registerer), "event", "bytes of events", cfg.MaxEventMemory, memoryFraction(8)),
			},
		})
	}
	if deps.Sinks != nil && deps.SinkDrivers != nil {
		cofferv1connect.RegisterSinkServiceHandler(s.rpc, &sinkService{sinks: deps.Sinks, drivers: deps.SinkDrivers})
	}
	s.Mount(s.mux)
	return s, nil
}

// newInterceptors returns the interceptors of every call, outermost first.
func newInterceptors(cfg Config, deps *Deps, g *gate, m *metrics, rules rules) []connect.ServerInterceptor {
	authInterceptor := tenantInterceptor(cfg.DefaultTenant)
	isTrusted := func(context.Context, *connect.Header, string) bool { return true }
	if deps.Tokens != nil {
		authInterceptor = g.interceptor
		isTrusted = func(ctx context.Context, h *connect.Header, procedure string) bool {
			_, _, r := g.authorize(ctx, h, procedure)
			return r == nil
		}
	}
	interceptors := []connect.ServerInterceptor{
		observeInterceptor(m, deps.Log),
		edgeInterceptor,
		authInterceptor,
		maskInterceptor(deps.Coupons),
		newCallLimits(cfg, deps.Registerer).interceptor,
		validateInterceptor(rules, cfg.MaxMessageBytes),
	}
	restore := restoreGuard{deps.RequireLive, deps.RecordsResent, deps.Tokens != nil}
	if deps.RequireLive != nil {
		interceptors = append(interceptors, restore.interceptor)
	}
	if deps.RecordsResent != nil {
		interceptors = append(interceptors, restore.markInterceptor)
	}
	if deps.Tokens != nil {
		guard := &requestGuard{deps.Reader, deps.Coupons, deps.Approvals}
		interceptors = append(interceptors, guard.interceptor)
	}
	if g.activity != nil {
		interceptors = append(interceptors, g.activity.interceptor())
	}
	if deps.Privacy != nil {
		interceptors = append(interceptors, reasonInterceptor(deps.Privacy))
	}
	if deps.Locator != nil {
		interceptors = append(interceptors, locator{deps.Locator}.interceptor)
	}
	if deps.Tracer != nil {
		interceptors = slices.Insert(interceptors, 0, traceInterceptor(deps.Tracer, isTrusted))
	}
	if deps.Outermost != nil {
		interceptors = slices.Insert(interceptors, 0, externalOnly(deps.Outermost))
	}
	return interceptors
}

// registerWorkServices registers the queue, fact, payment, coupon and saga services whose dependencies are set.
func (s *Server) registerWorkServices(deps *Deps, m *metrics, rules rules) {
	if deps.Queue != nil {
		cofferv1connect.RegisterQueueServiceHandler(s.rpc, &queueService{queue: deps.Queue, metrics: m, draining: deps.Leaving})
	}
	if deps.Facts != nil && deps.FactLists != nil {
		cofferv1connect.RegisterFactServiceHandler(s.rpc, &factService{facts: deps.Facts, lists: deps.FactLists, metrics: m, regions: locator{deps.Locator}})
	}
	if deps.Payments != nil && deps.PaymentStore != nil {
		cofferv1connect.RegisterPaymentServiceHandler(s.rpc, &paymentService{deps.Payments, deps.PaymentStore})
	}
	if deps.Reports != nil {
		cofferv1connect.RegisterReportServiceHandler(s.rpc, &reportService{deps.Reports, s.gate.activity, deps.Privacy, sharing{deps.Sharing}})
	}
	if deps.Keys != nil {
		cofferv1connect.RegisterKeyServiceHandler(s.rpc, &keyService{s.gate.keys})
	}
	if deps.Privacy != nil && deps.Coupons != nil {
		cofferv1connect.RegisterCustomerServiceHandler(s.rpc, &customerService{deps.Privacy, deps.Reader, deps.Coupons})
	}
	if deps.Imports != nil {
		cofferv1connect.RegisterImportServiceHandler(s.rpc, &importService{deps.Imports})
	}
	if deps.Coupons != nil {
		cofferv1connect.RegisterCouponServiceHandler(s.rpc, &couponService{
			metrics: m, codes: deps.Coupons, checker: deps.CodeChecker, refused: deps.RefusedCheck, sharing: sharing{deps.Sharing},
			rules: rules, carts: s.carts, regions: locator{deps.Locator},
		})
	}
	if deps.Sagas != nil && deps.SagaLists != nil {
		cofferv1connect.RegisterSagaServiceHandler(s.rpc, &sagaService{sagas: deps.Sagas, lists: deps.SagaLists})
	}
}

// registerApprovalsAndWrapExecutor wraps deps.Executor in repairGuard and registers the approval service with that
// executor. It then wraps deps.Executor again, in attributingExecutor, for the services that are registered later.
func (s *Server) registerApprovalsAndWrapExecutor(deps *Deps) {
	if deps.Orders != nil && deps.Cases != nil {
		deps.Executor = repairGuard{deps.Executor, deps.Orders, deps.Cases, deps.Reader}
	}
	s.registerApprovals(deps)
	deps.Executor = attributingExecutor{deps.Executor}
}

// registerApprovals registers the approval service. That service runs commands on behalf of their proposers, not of the
// caller, so it does not use attributingExecutor.
func (s *Server) registerApprovals(deps *Deps) {
	if deps.Approvals == nil {
		return
	}
	nonLedgerOps := map[ledger.Op]func(context.Context, *approval.Request) error{}
	if deps.Limits != nil {
		nonLedgerOps[ledger.OpLimit] = redoLimitOrCode(deps.Limits, deps.Coupons)
	}
	if deps.Payments != nil && deps.PaymentStore != nil {
		nonLedgerOps[ledger.OpChannel], nonLedgerOps[ledger.OpSettlePayment] = deps.PaymentStore.RedoChannel, deps.Payments.Redo
	}
	cofferv1connect.RegisterApprovalServiceHandler(s.rpc, &approvalService{
		deps.Approvals, deps.Executor, deps.Reader, &s.gate.authenticator, nonLedgerOps, sharing{deps.Sharing}, deps.Coupons, deps.Privacy,
	})
}

// ServeHTTP serves the API.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Mount adds the API, health and reflection handlers to mux.
func (s *Server) Mount(mux connecthttp.ServeMux) {
	s.mountTerminalLogins(mux)

	mux = codec.MediaMux{ServeMux: mux}
	opts := []connecthttp.Option{
		connecthttp.WithReadMaxBytes(s.cfg.MaxMessageBytes),
		connecthttp.WithCompressMinBytes(compressMinBytes),
	}
	connecthttp.Mount(newStreamMux(codec.MemoryMux{ServeMux: mux, Most: s.cfg.MaxMessageBytes}, s.rpc, s.draining, streamGrace, streamWriteTimeout), s.rpc, append(opts, codec.Options()...)...)
	if s.mountPeers != nil {
		s.mountPeers(mux)
	}
	if s.cfg.Reflection {
		// Reflection has its own server because tools call it without a tenant.
		interceptors := []connect.ServerInterceptor{edgeInterceptor}
		if s.AsksForTokens() {
			interceptors = append(interceptors, anyTokenInterceptor(&s.gate.authenticator))
		}
		reflection := connect.NewServer(interceptors...)
		grpcreflect.Register(reflection, grpcreflect.WithNamer(grpcreflect.NamerFunc(func() []string { return services })))
		connecthttp.Mount(mux, reflection, opts...)
	}
	mountAPIDocs(mux)
	mux.Handle(grpchealth.NewHandler(healthChecker{ready: s.ready}, connectv1.WithReadMaxBytes(4<<10)))
}

// services lists the services reported by health checks and reflection.
var services = []string{
	cofferv1connect.BudgetServiceName, cofferv1connect.ReservationServiceName, cofferv1connect.KeyServiceName,
	cofferv1connect.CreditServiceName, cofferv1connect.LedgerServiceName, cofferv1connect.CaseServiceName, cofferv1connect.OperatorServiceName,
	cofferv1connect.QueueServiceName, cofferv1connect.FactServiceName, cofferv1connect.LimitServiceName, cofferv1connect.CustomerServiceName,
	cofferv1connect.PaymentServiceName, cofferv1connect.EventServiceName, cofferv1connect.SinkServiceName, cofferv1connect.SagaServiceName,
	cofferv1connect.ApprovalServiceName, cofferv1connect.CouponServiceName, cofferv1connect.ReportServiceName, cofferv1connect.ImportServiceName,
}

// healthChecker serves gRPC health checks for the process and each service.
type healthChecker struct{ ready func() bool }

func (h healthChecker) Check(_ context.Context, req *grpchealth.CheckRequest) (*grpchealth.CheckResponse, error) {
	known := req.Service == ""
	for _, s := range services {
		known = known || s == req.Service
	}
	if !known {
		return nil, connectv1.NewError(connectv1.CodeNotFound, errors.New("no such service"))
	}
	if h.ready != nil && !h.ready() {
		return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}, nil
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}, nil
}
