package server

import (
	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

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
	s.cartService = newCartService(deps, chain.ungated, s.carts)

	cofferv1connect.RegisterReservationServiceHandler(s.rpc, newReservationService(deps, s.rpc, chain.gated, s.cartService, m))
	cofferv1connect.RegisterCreditServiceHandler(s.rpc, newCreditService(deps, chain.gated, m))
	cofferv1connect.RegisterBudgetServiceHandler(s.rpc, newBudgetService(deps, chain.attributed))
	cofferv1connect.RegisterCaseServiceHandler(s.rpc, &caseService{exec: chain.attributed, store: deps.Store})
	cofferv1connect.RegisterApprovalServiceHandler(s.rpc, newApprovalService(deps, chain.approved))
}

// registerWorkServices registers the services of tasks, facts, payments and sagas. The commands that result from their
// calls come from their dependencies, and pass no wrapper of this package.
func (s *Server) registerWorkServices(deps *Deps, m *metrics) {
	due := deps.Store.Due

	cofferv1connect.RegisterQueueServiceHandler(s.rpc, &queueService{queue: due, metrics: m, draining: deps.Leaving})
	cofferv1connect.RegisterFactServiceHandler(s.rpc, &factService{facts: deps.Facts, store: deps.Store, lists: due, metrics: m, regions: locator{deps.Locator}})
	cofferv1connect.RegisterPaymentServiceHandler(s.rpc, &paymentService{payments: deps.Payments, store: due, ledger: deps.Store})
	cofferv1connect.RegisterSagaServiceHandler(s.rpc, &sagaService{sagas: deps.Sagas, lists: due})
}

// registerCampaignServices registers the services of limits, codes and imports.
func (s *Server) registerCampaignServices(deps *Deps, m *metrics, rules rules) {
	cofferv1connect.RegisterLimitServiceHandler(s.rpc, &limitService{store: deps.Store, limits: deps.Store.Limits, sharing: sharing{deps.Sharing}})
	cofferv1connect.RegisterImportServiceHandler(s.rpc, &importService{store: deps.Store})

	cofferv1connect.RegisterCouponServiceHandler(s.rpc, &couponService{
		store:   deps.Store,
		codes:   deps.Store.Coupons,
		memory:  s.cartService.memory,
		metrics: m,
		rules:   rules,
		carts:   s.carts,
		sharing: sharing{deps.Sharing},
		regions: locator{deps.Locator},
		callLog: deps.CallLog,
	})
}

// registerEventServices registers the services that stream events and configure their delivery.
func (s *Server) registerEventServices(deps *Deps) {
	outbox := deps.Store.Outbox
	memory := newMemoryLimit(promauto.With(deps.Registerer), "event", "bytes of events", s.cfg.MaxEventMemory, memoryFraction(8))

	cofferv1connect.RegisterEventServiceHandler(s.rpc, &eventService{
		events:        outbox,
		feeds:         &feeds{events: outbox, signals: deps.EventSignals, memory: memory},
		addAttributes: outbox.AddAttributes,
		draining:      deps.Leaving,
	})
	cofferv1connect.RegisterSinkServiceHandler(s.rpc, &sinkService{sinks: outbox, drivers: deps.SinkDrivers})
}

// registerAdminServices registers the services for operators, finance and support.
func (s *Server) registerAdminServices(deps *Deps) {
	st := deps.Store

	cofferv1connect.RegisterLedgerServiceHandler(s.rpc, &ledgerService{store: st, regions: locator{deps.Locator}, callLog: deps.CallLog})
	cofferv1connect.RegisterKeyServiceHandler(s.rpc, &keyService{keys: s.gate.Keys()})
	cofferv1connect.RegisterCustomerServiceHandler(s.rpc, &customerService{store: st, oldCopies: deps.OldCopies})

	cofferv1connect.RegisterOperatorServiceHandler(s.rpc, &operatorService{
		store:    st,
		node:     deps.Node,
		gate:     s.gate,
		snapshot: deps.Snapshot,
		archive:  deps.Archive,
		clock:    deps.TestClock,
	})

	cofferv1connect.RegisterReportServiceHandler(s.rpc, &reportService{
		reports:  st.Reports(),
		activity: s.gate.activity,
		store:    st,
		sharing:  sharing{deps.Sharing},
	})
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
