package node

import (
	"cmp"
	"container/list"
	"context"
	"math"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// A load balancer chooses a node only for a new connection, so a node that is not ready must send its callers away.
const (
	// readinessInterval is the pause between a node's checks of its own readiness.
	readinessInterval = 500 * time.Millisecond
	// maxReconnectJitter spreads the handshakes that the other nodes receive.
	maxReconnectJitter = time.Second
	// disconnectAfter is how long an unready node keeps its connections. A shorter outage fails no call, and the
	// balancer has time to stop sending new connections.
	disconnectAfter = 3 * time.Second
)

// watchReadiness sends callers away while the node is not ready, until ctx is done. The operator address is exempt.
func (n *Node) watchReadiness(ctx context.Context, p *components) error {
	callers := p.http.connections
	for pause.For(ctx, readinessInterval) {
		if n.ready(ctx, p) == nil {
			callers.unreadySince.Store(nil)
			continue
		}

		now := time.Now()
		callers.unreadySince.CompareAndSwap(nil, &now)
		deadline := callers.unreadySince.Load().Add(disconnectAfter)

		// Neither a drain nor a failing scanner keeps calls from finishing.
		callsFinish := n.draining.Load() || p.scannerErr(cmp.Or(n.cfg.Scanners.FailAfter, math.MaxInt64)) != nil
		if !callsFinish && now.After(deadline) {
			callers.disconnect(deadline)
		}
	}
	return nil
}

// shouldReconnect reports whether the caller should be asked to open a new connection. One that returns to the unready
// node may stay for its jitter, so that it does not pay a handshake for every call.
func (k *connection) shouldReconnect() bool {
	since := k.listener.unreadySince.Load()
	return since != nil && min(time.Since(*since), time.Since(k.opened)) >= k.jitter
}

// disconnect closes the connections that were opened before the given time, each after its jitter. A request to
// reconnect travels with a response, so it reaches no stuck call, stream or idle connection.
//
// Later connections stay: their callers may have no other node, and should get an error that names the cause.
func (c *limitListener) disconnect(openedBefore time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, queue := range []*list.List{&c.untrusted, &c.idle, &c.busy} {
		for e := queue.Front(); e != nil; e = e.Next() {
			k, _ := e.Value.(*connection)
			if k.opened.Before(openedBefore) {
				time.AfterFunc(k.jitter, func() { _ = k.Close() })
			}
		}
	}
}
