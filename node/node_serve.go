package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/internal/redact"
)

// partGroup runs the parts of a serving node, each in its own goroutine. The first one that fails starts the drain.
//
// Each part runs on one of two contexts, which decides when a shutdown stops it.
type partGroup struct {
	group      *errgroup.Group
	unfinished *partSet

	// serving is for scanners, outbound work and most watchers. It ends when a shutdown is requested, or a part fails.
	serving context.Context
	// membership is for what accepted commands still need, such as heartbeats. It ends only when they have finished.
	membership     context.Context
	stopMembership context.CancelFunc
}

func (n *Node) newPartGroup(ctx context.Context) *partGroup {
	group, serving := errgroup.WithContext(ctx)
	membership, stopMembership := context.WithCancel(context.WithoutCancel(ctx))

	return &partGroup{
		group:          group,
		unfinished:     &n.unfinished,
		serving:        serving,
		membership:     membership,
		stopMembership: stopMembership,
	}
}

// start runs a part. A shutdown that hangs reports the names of the parts that still run.
func (g *partGroup) start(name string, run func() error) {
	g.group.Go(g.unfinished.track(name, run))
}

// startInfallible is start for a part that returns no error.
func (g *partGroup) startInfallible(name string, run func()) {
	g.start(name, func() error {
		run()
		return nil
	})
}

// failureOf adds the name of a component to its error, which may be nil.
func failureOf(component string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", component, err)
}

// serve runs the components, and drains them when ctx is done or one of them fails.
func (n *Node) serve(ctx context.Context, ln net.Listener, p *components) error {
	g := n.newPartGroup(ctx)
	defer g.stopMembership()

	url := n.url(ln)
	n.startBackgroundWork(g, p)
	n.startListeners(g, p, ln)
	n.startWatchers(g, p)
	if p.members != nil {
		n.startClusterWork(g, p, url)
	}

	g.start("drain", func() error {
		<-g.serving.Done()

		// The drain may take long, so the log has the cause of a failure first.
		cause := context.Cause(g.serving)
		requested := errors.Is(cause, context.Cause(ctx))
		if !requested {
			n.log.Error().Err(cause).Msg("failed")
		}
		return n.drain(ctx, g, p)
	})

	n.announceServing(url)
	err := g.group.Wait()

	n.log.Info().Msg("stopped")
	return err
}

// startBackgroundWork starts the work that no call waits for. The scanners run only while the node is the leader.
func (n *Node) startBackgroundWork(g *partGroup, p *components) {
	ctx := g.serving
	lead := func(ctx context.Context) error { return p.lead(ctx, n.log) }

	g.start("election", func() error { return failureOf("election", p.leader.Run(n.scanContext(ctx), lead)) })
	g.start("facts", func() error { return failureOf("fact intake", p.facts.Run(ctx)) })
	g.start("sagas", func() error { return p.sagas.Run(ctx) })
	g.start("signals", func() error { return p.signals.Run(ctx) })
	g.start("format", func() error { return n.watchFormat(ctx, p) })
	g.start("relay", func() error { return failureOf("relay", p.relay.Run(ctx)) })

	if p.copies != nil {
		g.startInfallible("old copies", func() { p.copies.run(ctx) })
	}
	if p.backup != nil {
		g.startInfallible("backups", func() { p.backup.afterComparison(ctx, p.backup.schedule.Run) })
	}
}

// startListeners serves the node's addresses, until drain closes their servers.
func (n *Node) startListeners(g *partGroup, p *components, ln net.Listener) {
	g.start("listener", func() error { return n.serveHTTP(p.http, ln) })

	if p.operatorListener != nil {
		g.start("operator listener", func() error { return n.serveHTTP(p.operatorServer, p.operatorListener) })
		n.log.Info().Str("url", n.url(p.operatorListener)).Msg("serving operators")
	}
}

// startWatchers starts the parts that observe the engine, the clock and the calls.
func (n *Node) startWatchers(g *partGroup, p *components) {
	g.start("store failures", func() error { return watchEngine(g.serving, p.engine) })
	g.startInfallible("read faults", func() { logReadFaults(g.serving, n.log, p.engine) })
	g.startInfallible("clock", func() { watchClock(g.serving, n.log, p.clock) })
	g.start("callers", func() error { return p.callers.Run(g.serving) })

	// Calls still arrive during the drain, and must be recorded and authenticated.
	g.start("call log", func() error { return p.record.Run(g.membership) })
	g.start("credentials", func() error { return n.watchCredentials(g.membership, p) })
}

// startClusterWork starts the parts of a node that may have peers.
func (n *Node) startClusterWork(g *partGroup, p *components, url string) {
	g.start("readiness", func() error { return n.watchReadiness(g.serving, p) })
	g.start("followers", func() error { return p.followers.Run(n.scanContext(g.serving)) })
	g.start("certificates", func() error { return n.checkCertificates(g.serving, p) })

	// Heartbeats continue during the drain, because they tell the peers that the node is handing over its buckets.
	g.start("members", func() error {
		return failureOf("node members", n.explainOtherLedger(p.members.Run(g.membership, n.advertisedURL(url))))
	})
	g.startInfallible("archive readers", func() { p.answerAboutArchive(g.membership) })
	g.startInfallible("health", func() { p.health.Run(g.membership) })
}

// announceServing tells the log and the program that the node is serving.
func (n *Node) announceServing(url string) {
	n.warnIfUnauthenticated()
	if n.lacksBackup() {
		n.log.Warn().Msg(noBackupWarning)
	}

	n.log.Info().
		Str("url", url).
		Str("store", redact.Store(n.cfg.Store)).
		Str("node_id", n.cfg.NodeID).
		Str("version", n.deps.Version).
		Msg("serving")

	if n.deps.OnReady != nil {
		n.deps.OnReady(url)
	}
}

// drain shuts down in order: it fails readiness, hands over buckets, stops accepting commands and connections, and
// finishes the accepted commands.
func (n *Node) drain(ctx context.Context, g *partGroup, p *components) error {
	n.draining.Store(true)
	n.log.Info().Int64("pending_commands", p.exec.Stats().Pending).Dur("timeout_ms", n.cfg.Shutdown.Timeout).Msg("draining")
	deadline := time.Now().Add(n.cfg.Shutdown.Timeout)

	// A node that has failed may be unable to serve, so only a requested shutdown waits for callers to go elsewhere.
	requested := ctx.Err() != nil
	if requested {
		deadline = deadline.Add(n.cfg.Shutdown.Delay)
		n.announceShutdown(context.WithoutCancel(ctx), p)
	}

	// Streams and audits would not end by themselves.
	close(n.drainStarted)

	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	defer cancel()
	err := n.finishCalls(ctx, p)

	g.stopMembership()
	n.leave(ctx, p)

	// This address closes last, so that operators can watch the drain.
	if p.operatorServer != nil {
		err = errors.Join(err, p.operatorServer.Close())
	}
	return err
}

// announceShutdown gives load balancers and peers time to stop sending to this node.
func (n *Node) announceShutdown(ctx context.Context, p *components) {
	var wg sync.WaitGroup
	wg.Go(func() { n.pause(n.cfg.Shutdown.Delay) })
	if p.peers != nil {
		wg.Go(func() { n.handOver(ctx, p) })
	}
	wg.Wait()
}

// finishCalls stops accepting commands and connections, and waits for the accepted ones. When ctx ends, it closes the
// connections that are left.
func (n *Node) finishCalls(ctx context.Context, p *components) error {
	var g errgroup.Group
	g.Go(func() error { return p.exec.Drain(ctx) })
	g.Go(func() error { return p.http.Shutdown(ctx) })

	err := g.Wait()
	if err == nil {
		return nil
	}

	// Run may give up before it can return the error, so the log has it too.
	n.log.Warn().Int64("pending_commands", p.exec.Stats().Pending).Msg("closing the connections of calls that did not finish within shutdown.timeout")

	timedOut := fmt.Errorf("drain timed out after %s: %w", n.cfg.Shutdown.Timeout, err)
	return errors.Join(timedOut, p.http.Close())
}
