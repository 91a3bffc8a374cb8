package server

import (
	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// A service whose dependencies are not set is not registered, and its calls are unimplemented.

// services lists the services reported by health checks and reflection.
var services = []string{
	cofferv1connect.BudgetServiceName,
	cofferv1connect.ReservationServiceName,
	cofferv1connect.KeyServiceName,
	cofferv1connect.CreditServiceName,
	cofferv1connect.LedgerServiceName,
	cofferv1connect.CaseServiceName,
	cofferv1connect.OperatorServiceName,
	cofferv1connect.QueueServiceName,
	cofferv1connect.FactServiceName,
	cofferv1connect.LimitServiceName,
	cofferv1connect.CustomerServiceName,
	cofferv1connect.PaymentServiceName,
	cofferv1connect.EventServiceName,
	cofferv1connect.SinkServiceName,
	cofferv1connect.SagaServiceName,
	cofferv1connect.ApprovalServiceName,
	cofferv1connect.CouponServiceName,
	cofferv1connect.ReportServiceName,
	cofferv1connect.ImportServiceName,
}

// registerCommandServices registers the services that send commands, each at its entrance of the chain.
func (s *Server) registerCommandServices(deps *Deps, chain executorChain, m *metrics) {
	carts := newCartService(deps, chain.ungated, s.carts)
	cofferv1connect.RegisterReservationServiceHandler(s.rpc, newReservationService(deps, chain.gated, carts, m))
	cofferv1connect.RegisterCreditServiceHandler(s.rpc, newCreditService(deps, chain.gated, m))
	cofferv1connect.RegisterBudgetServiceHandler(s.rpc, newBudgetService(deps, chain.attributed))

	if deps.Cases != nil {
		cofferv1connect.RegisterCaseServiceHandler(s.rpc, &caseService{
			exec:         chain.attributed,
			cases:        deps.Cases,
			reads:        deps.Reader,
			evidence:     deps.Maintainer,
			paymentStore: deps.PaymentStore,
			orders:       deps.Orders,
		})
	}

	if deps.Approvals != nil {
		cofferv1connect.RegisterApprovalServiceHandler(s.rpc, newApprovalService(deps, chain.approved, &s.gate.authenticator))
	}
}

// registerWorkServices registers the services of tasks, facts, payments and sagas. The commands that result from their
// calls come from their dependencies, and pass no wrapper of this package.
func (s *Server) registerWorkServices(deps *Deps, m *metrics) {
	if deps.Queue != nil {
		cofferv1connect.RegisterQueueServiceHandler(s.rpc, &queueService{queue: deps.Queue, metrics: m, draining: deps.Leaving})
	}

	if deps.Facts != nil && deps.FactLists != nil {
		cofferv1connect.RegisterFactServiceHandler(s.rpc, &factService{
			facts:   deps.Facts,
			lists:   deps.FactLists,
			metrics: m,
			regions: locator{deps.Locator},
		})
	}

	if deps.hasPayments() {
		cofferv1connect.RegisterPaymentServiceHandler(s.rpc, &paymentService{payments: deps.Payments, store: deps.PaymentStore})
	}

	if deps.Sagas != nil && deps.SagaLists != nil {
		cofferv1connect.RegisterSagaServiceHandler(s.rpc, &sagaService{sagas: deps.Sagas, lists: deps.SagaLists})
	}
}

// registerCampaignServices registers the services of limits, codes and imports.
func (s *Server) registerCampaignServices(deps *Deps, m *metrics, rules rules) {
	if deps.Limits != nil {
		cofferv1connect.RegisterLimitServiceHandler(s.rpc, &limitService{
			limits:     deps.Limits,
			exceptions: optional[exceptionLister](deps.Limits),
			sharing:    newSharing(deps.Sharing),
		})
	}

	if deps.Coupons != nil {
		cofferv1connect.RegisterCouponServiceHandler(s.rpc, &couponService{
			checks:  newCodeChecks(deps.CodeChecker),
			store:   deps.Imports,
			codes:   deps.Coupons,
			metrics: m,
			rules:   rules,
			carts:   s.carts,
			sharing: newSharing(deps.Sharing),
			regions: locator{deps.Locator},
			refused: deps.RefusedCheck,
		})
	}

	if deps.Imports != nil {
		cofferv1connect.RegisterImportServiceHandler(s.rpc, &importService{store: deps.Imports})
	}
}

// registerEventServices registers the services that stream events and configure their delivery.
func (s *Server) registerEventServices(deps *Deps) {
	if deps.Events != nil && deps.EventSignals != nil {
		memory := newMemoryLimit(promauto.With(deps.Registerer), "event", "bytes of events", s.cfg.MaxEventMemory, memoryFraction(8))

		cofferv1connect.RegisterEventServiceHandler(s.rpc, &eventService{
			events:        deps.Events,
			feeds:         &feeds{events: deps.Events, signals: deps.EventSignals, memory: memory},
			addAttributes: deps.EventAttributes,
			draining:      deps.Leaving,
		})
	}

	if deps.Sinks != nil && deps.SinkDrivers != nil {
		cofferv1connect.RegisterSinkServiceHandler(s.rpc, &sinkService{
			sinks:   deps.Sinks,
			drivers: deps.SinkDrivers,
			warner:  optional[sinkWarner](deps.SinkDrivers),
		})
	}
}

// registerAdminServices registers the services for operators, finance and support.
func (s *Server) registerAdminServices(deps *Deps) {
	cofferv1connect.RegisterLedgerServiceHandler(s.rpc, &ledgerService{
		regions:    locator{deps.Locator},
		reads:      deps.Reader,
		orders:     deps.Orders,
		cases:      deps.Cases,
		refusals:   deps.Refusals,
		flushCalls: deps.FlushCalls,
	})

	cofferv1connect.RegisterOperatorServiceHandler(s.rpc, &operatorService{
		maintain: deps.Maintainer,
		status:   deps.Status,
		cluster:  deps.Cluster,
		regions:  deps.Regions,
		snapshot: deps.Snapshot,
		archive:  deps.Archive,
		now:      deps.Reader.Now,
		clock:    deps.TestClock,
	})

	if deps.Reports != nil {
		cofferv1connect.RegisterReportServiceHandler(s.rpc, &reportService{
			reports:  deps.Reports,
			activity: s.gate.activity,
			privacy:  deps.Privacy,
			sharing:  newSharing(deps.Sharing),
		})
	}

	if deps.Keys != nil {
		cofferv1connect.RegisterKeyServiceHandler(s.rpc, &keyService{keys: s.gate.keys})
	}

	if deps.Privacy != nil && deps.Coupons != nil {
		cofferv1connect.RegisterCustomerServiceHandler(s.rpc, &customerService{
			store: deps.Privacy, reads: deps.Reader, codes: deps.Coupons, orders: optional[orderReader](deps.Reader),
		})
	}
}

// peerMounter returns the function that mounts the node-to-node service, or nil if forwarding is disabled. A forwarded
// command has passed the interceptors and the chain of executors on the node that was called, so it skips both here.
func peerMounter(deps *Deps, m *metrics) func(connecthttp.ServeMux) {
	peers := deps.Peers
	if peers == nil {
		return nil
	}

	server := connect.NewServer(observeInterceptor(m, deps.Log), edgeInterceptor)
	cofferv1connect.RegisterClusterServiceHandler(server, &clusterService{local: peers.Here, run: peers.Run})

	return func(mux connecthttp.ServeMux) { mountPeers(mux, server, peers.Allow) }
}
