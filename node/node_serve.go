package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/redact"
)

// serveHTTP serves requests until the server is closed.
func (n *Node) serveHTTP(s *server, ln net.Listener) (err error) {
	ln = s.connections.wrap(ln)
	if s.TLSConfig != nil {
		err = s.ServeTLS(ln, "", "")
	} else {
		err = s.Serve(ln)
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve %s: %w", ln.Addr(), err)
}

// serve runs the components, and drains them when ctx is done or one of them fails.
func (n *Node) serve(ctx context.Context, ln net.Listener, p *components) error {
	g, gctx := errgroup.WithContext(ctx)
	start := func(part string, run func() error) { g.Go(n.unfinished.track(part, run)) }
	scanCtx, stopScan := context.WithCancel(gctx)
	defer stopScan()
	start("election", func() error {
		if err := p.leader.Run(n.scanContext(scanCtx), func(ctx context.Context) error { return p.lead(ctx, n.log) }); err != nil {
			return fmt.Errorf("election: %w", err)
		}
		return nil
	})
	start("facts", func() error {
		if err := p.facts.Run(scanCtx); err != nil {
			return fmt.Errorf("fact intake: %w", err)
		}
		return nil
	})
	start("sagas", func() error { return p.sagas.Run(scanCtx) })
	start("signals", func() error { return p.signals.Run(scanCtx) })
	start("backups", func() error { p.backups.Run(scanCtx); return nil })
	start("backup record", func() error { p.presence.Run(scanCtx); return nil })
	start("format", func() error { return n.watchFormat(scanCtx, p) })
	start("relay", func() error {
		if err := p.relay.Run(scanCtx); err != nil {
			return fmt.Errorf("relay: %w", err)
		}
		return nil
	})
	start("listener", func() error { return n.serveHTTP(p.http, ln) })
	if p.operatorListener != nil {
		start("operator listener", func() error { return n.serveHTTP(p.operatorServer, p.operatorListener) })
		n.log.Info().Str("url", n.url(p.operatorListener)).Msg("serving operators")
	}
	start("store failures", func() error { return watchEngine(gctx, p.engine) })
	start("read faults", func() error {
		logReadFaults(gctx, n.log, p.engine)
		return nil
	})
	start("clock", func() error {
		watchClock(gctx, n.log, p.clock)
		return nil
	})
	memberCtx, stopMembers := context.WithCancel(context.WithoutCancel(ctx)) // heartbeats continue during the drain
	defer stopMembers()
	start("call log", func() error { return p.record.Run(memberCtx) }) // so that the call log records commands during the drain
	start("credentials", func() error { return n.watchCredentials(memberCtx, p) })
	start("callers", func() error { return p.callers.Run(gctx) })
	url := n.url(ln)
	if p.members != nil {
		start("readiness", func() error { return n.watchReadiness(scanCtx, p) })
		start("followers", func() error { return p.followers.Run(n.scanContext(scanCtx)) })
		start("members", func() error {
			if err := p.members.Run(memberCtx, n.advertisedURL(url)); err != nil {
				return fmt.Errorf("node members: %w", err)
			}
			return nil
		})
		start("archive readers", func() error { p.answerAboutArchive(memberCtx); return nil })
		start("certificates", func() error { return n.checkCertificates(scanCtx, p) })
		start("health", func() error { p.health.Run(memberCtx); return nil })
	}
	start("drain", func() error {
		<-gctx.Done()
		// If a component failed, log the cause now rather than after the drain.
		if cause := context.Cause(gctx); !errors.Is(cause, context.Cause(ctx)) {
			n.log.Error().Err(cause).Msg("failed")
		}
		return n.drain(ctx, stopScan, stopMembers, p)
	})
	n.warnIfUnauthenticated()
	n.log.Info().Str("url", url).Str("store", redact.Store(n.cfg.Store)).Str("node_id", n.cfg.NodeID).Str("version", n.deps.Version).Msg("serving")
	if n.deps.OnReady != nil {
		n.deps.OnReady(url)
	}
	err := g.Wait()
	n.log.Info().Msg("stopped")
	return err
}

// drain shuts down in order: it fails readiness, hands over buckets, stops accepting commands and connections, and
// finishes the accepted commands.
func (n *Node) drain(ctx context.Context, stopScan, stopMembers context.CancelFunc, p *components) error {
	n.draining.Store(true)
	n.log.Info().Int64("pending_commands", p.exec.Stats().Pending).Dur("timeout_ms", n.cfg.Shutdown.Timeout).Msg("draining")
	deadline := time.Now().Add(n.cfg.Shutdown.Timeout)
	if ctx.Err() != nil { // ctx is done only if the shutdown was requested; after a failure, do not wait
		deadline = deadline.Add(n.cfg.Shutdown.Delay)
		n.announceShutdown(context.WithoutCancel(ctx), p)
	}
	close(n.drainStarted)
	stopScan()
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	defer cancel()
	var g errgroup.Group
	g.Go(func() error { return p.exec.Drain(ctx) })
	g.Go(func() error { return p.http.Shutdown(ctx) })
	err := g.Wait()
	if err != nil {
		// Run may give up before it can return this error.
		n.log.Warn().Int64("pending_commands", p.exec.Stats().Pending).Msg("closing the connections of calls that did not finish within shutdown.timeout")
		err = errors.Join(fmt.Errorf("drain timed out after %s: %w", n.cfg.Shutdown.Timeout, err), p.http.Close())
	}
	stopMembers()
	n.leave(ctx, p)
	if p.operatorServer != nil { // closed last, so that operators can watch the drain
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
