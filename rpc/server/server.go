package server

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

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
)

// maxHealthRequestBytes bounds the request of a health check, which needs no token.
const maxHealthRequestBytes = 4 << 10

// Server is an http.Handler that serves one node's API. It is safe for concurrent use, and its goroutines end with
// their calls. For gRPC, the http.Server must support HTTP/2, with or without TLS.
type Server struct {
	// Sessions logs in the users of the console, whose calls go through InProcess.
	*auth.Sessions

	cfg Config
	mux *http.ServeMux

	// rpc has the interceptors and the services of the API.
	rpc *connect.Server
	// mountPeers mounts the node-to-node service. It is nil if forwarding is disabled.
	mountPeers func(connecthttp.ServeMux)

	// gate decides who may make a call. It has nothing to do with carts, the gates at which carts wait during an overload.
	gate  *gate
	carts *cartGates

	cartService *cartService

	store    *store.Store
	node     Node
	draining <-chan struct{}
	clock    TestClock // nil in production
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
	if err == nil {
		_, err = requestShapes()
	}
	if err != nil {
		return nil, fmt.Errorf("rpc server: %w", err)
	}

	m := newMetrics(deps.Registerer)
	s := &Server{
		cfg:        cfg,
		mux:        http.NewServeMux(),
		mountPeers: peerMounter(&deps, m),
		gate:       newGate(cfg, &deps),
		carts:      newCartGates(cfg, &deps),
		store:      deps.Store,
		node:       deps.Node,
		draining:   deps.Leaving,
		clock:      deps.TestClock,
	}

	s.Sessions = auth.NewSessions(s.gate.Gate, s.Now, cfg.SessionLifetime)

	// A call passes the interceptors, and reaches its handler in one of the services.
	s.rpc = connect.NewServer(newInterceptors(cfg, &deps, s.gate, s.carts, m, rules)...)

	// The handler turns it into commands, which enter the chain of executors.
	chain := newExecutorChain(&deps, s.carts)
	s.registerCommandServices(&deps, chain, m)
	s.registerWorkServices(&deps, m)
	s.registerCampaignServices(&deps, m, rules)
	s.registerEventServices(&deps)
	s.registerAdminServices(&deps)

	s.Mount(s.mux)
	return s, nil
}

// ServeHTTP serves the API.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Mount adds the API, health and reflection handlers to mux.
func (s *Server) Mount(mux connecthttp.ServeMux) {
	// Logins are forms, so they stay outside the check of the API's media types.
	s.MountTerminalLogins(mux)
	mux = codec.MediaMux{ServeMux: mux}

	s.mountAPI(mux)
	if s.mountPeers != nil {
		s.mountPeers(mux)
	}
	if s.cfg.Reflection {
		s.mountReflection(mux)
	}

	mountAPIDocs(mux)
	mux.Handle(grpchealth.NewHandler(healthChecker{ready: s.node.Ready}, connectv1.WithReadMaxBytes(maxHealthRequestBytes)))
}

// mountAPI mounts the services, with bounds on the memory of their messages and on the life of their streams.
func (s *Server) mountAPI(mux connecthttp.ServeMux) {
	bounded := codec.MemoryMux{ServeMux: mux, Most: s.cfg.MaxMessageBytes}
	streams := newStreamMux(bounded, s.rpc, s.draining, streamGrace, streamWriteTimeout)

	options := append(s.messageOptions(), codec.Options()...)
	connecthttp.Mount(streams, s.rpc, options...)
}

// mountReflection gives reflection its own server, because tools call it without a tenant.
func (s *Server) mountReflection(mux connecthttp.ServeMux) {
	interceptors := []connect.ServerInterceptor{edgeInterceptor}
	if s.AsksForTokens() {
		interceptors = append(interceptors, anyTokenInterceptor(s.gate.Gate))
	}

	reflection := connect.NewServer(interceptors...)
	names := grpcreflect.NamerFunc(func() []string { return services })
	grpcreflect.Register(reflection, grpcreflect.WithNamer(names))

	connecthttp.Mount(mux, reflection, s.messageOptions()...)
}

// messageOptions returns the largest size of a request, and the size from which a response is compressed.
func (s *Server) messageOptions() []connecthttp.Option {
	return []connecthttp.Option{
		connecthttp.WithReadMaxBytes(s.cfg.MaxMessageBytes),
		connecthttp.WithCompressMinBytes(compressMinBytes),
	}
}

// healthChecker serves gRPC health checks for the process and each service.
type healthChecker struct{ ready func() bool }

func (h healthChecker) Check(_ context.Context, req *grpchealth.CheckRequest) (*grpchealth.CheckResponse, error) {
	asksAboutProcess := req.Service == ""
	if !asksAboutProcess && !slices.Contains(services, req.Service) {
		return nil, connectv1.NewError(connectv1.CodeNotFound, errors.New("no such service"))
	}

	if !h.ready() {
		return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}, nil
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}, nil
}
