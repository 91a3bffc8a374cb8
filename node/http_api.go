package node

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/node/console"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// handler returns the handler for all of the node's endpoints: the API, the console and the diagnostics.
func (n *Node) handler(p *components, reg *prometheus.Registry) (http.Handler, error) {
	deps, err := n.apiDeps(p, reg)
	if err != nil {
		return nil, err
	}
	p.api, err = server.NewServer(n.cfg.API, deps)
	if err != nil {
		return nil, err
	}

	// The console calls the API in process, with the same roles as any client.
	pages, err := console.New(p.api, n.cfg.API.DefaultTenant, n.partLog("console"))
	if err != nil {
		return nil, err
	}

	mux := http.NewServeMux()
	p.api.Mount(mux)
	pages.Mount(mux)
	n.mountDiagnostics(mux, p, reg)
	if n.deps.Faults != nil {
		mux.Handle("GET /faults", n.deps.Faults)
	}

	if n.cfg.servesOnlyLocally() {
		return server.LocalOnly(mux, healthPaths...), nil
	}
	return mux, nil
}

// healthPaths are the health checks, which a load balancer may call under any name.
var healthPaths = []string{"/healthz", "/readyz", "/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/Watch"}

// apiDeps connects the API to the node's components, in the groups of server.Deps.
func (n *Node) apiDeps(p *components, reg *prometheus.Registry) (server.Deps, error) {
	provider, err := n.newProvider(p)
	if err != nil {
		return server.Deps{}, err
	}

	deps := server.Deps{
		Store:        p.ledger,
		Executor:     p.clients,
		Shard:        p.exec,
		CallLog:      p.record,
		WaitsForLive: n.cfg.Restore.Wait,

		Facts:        p.facts,
		Payments:     p.payments,
		Sagas:        p.sagas,
		EventSignals: p.signals,
		SinkDrivers:  p.drivers,

		Sharing: p.shares,
		Locator: p.locator,

		Tokens:   p.tokenSource(),
		Provider: provider,
		Called:   recordAuth,

		Node:      n.operatorView(p),
		Leaving:   n.drainStarted,
		Archive:   p.archive,
		Snapshot:  n.snapshot(p.engine),
		OldCopies: p.copies.list,
		Peers:     n.peerService(p),

		Tracer:     n.tracer,
		Registerer: reg,
		Log:        n.partLog("rpc"),
	}

	if n.deps.Faults != nil {
		deps.Outermost = n.deps.Faults.Intercept
	}
	if n.hasTestClock() {
		deps.TestClock = &testClock{n: n, p: p}
	}
	return deps, nil
}

// operatorView implements server.Node.
type operatorView struct {
	clusterView
	drainableMaintainer
}

func (n *Node) operatorView(p *components) operatorView {
	return operatorView{
		clusterView:         clusterView{n, p},
		drainableMaintainer: drainableMaintainer{Maintainer: p.ledger.Auditor(), drainStarted: n.drainStarted},
	}
}

// Status implements server.Node.
func (v operatorView) Status(ctx context.Context) server.Status { return v.n.status(ctx, v.p) }

// Ready implements server.Node.
func (v operatorView) Ready() bool { return v.n.ready(context.Background(), v.p) == nil }

// status returns the node status shown to operators.
func (n *Node) status(ctx context.Context, p *components) server.Status {
	expiry := p.expiry.Status(ctx)

	return server.Status{
		Version:        n.deps.Version,
		NodeID:         n.cfg.NodeID,
		Store:          n.deps.StoreKind,
		Draining:       n.draining.Load(),
		QueuedCommands: uint64(max(0, p.exec.Stats().Pending)),
		OldestOverdue:  expiry.OldestOverdue,
		LastExpiryPass: expiry.SincePass,
	}
}

// drainableMaintainer cancels long-running ledger operations when the node drains. Other calls are not canceled; the
// drain waits for them to finish.
type drainableMaintainer struct {
	server.Maintainer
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

// cancelOnDrain runs work, and cancels it when the drain begins.
func (m drainableMaintainer) cancelOnDrain(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	go func() {
		select {
		case <-m.drainStarted:
			cancel()
		case <-ctx.Done():
		}
	}()

	err := work(ctx)
	if err == nil || !m.isDraining() {
		return err
	}

	// The caller has not canceled anything, so it learns that another node can do the work.
	return &ledger.Rejection{
		Code:       ledger.Draining,
		Message:    "this node is shutting down",
		RetryAfter: time.Second,
		Cause:      err,
	}
}

func (m drainableMaintainer) isDraining() bool {
	select {
	case <-m.drainStarted:
		return true
	default:
		return false
	}
}
