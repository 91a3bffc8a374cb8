package demo

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// minPause is the minimum time for which the leader is paused.
const minPause = time.Second

// Failover describes the faults injected into the cluster and the resulting failover.
type Failover struct {
	Nodes   int     `json:"nodes"`
	Paused  string  `json:"paused"`                 // ID of the leader that was paused
	Next    string  `json:"next_leader"`            // ID of the leader that took over
	Term    uint64  `json:"term"`                   // Raft term of the new leader
	Without float64 `json:"seconds_without_leader"` // seconds during which there was no leader
	Killed  string  `json:"killed"`                 // ID of the node that was killed
	// Elections counts those after the first leader's. The pause causes one, and so does the kill if it hits the leader.
	Elections uint64 `json:"elections"`
}

// injectFaults injects two faults. When a third of the orders are done, it pauses the leader until another node takes
// over. When two thirds are done, it kills a node.
func (d *runner) injectFaults(ctx context.Context) (*Failover, error) {
	failover := &Failover{Nodes: nodeCount}
	if err := d.awaitProgress(ctx, 1); err != nil {
		return nil, err
	}
	prev, err := d.awaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	for _, n := range d.nodes.nodes {
		if n.id == prev.Node {
			failover.Paused = n.id
			next, took, err := d.pauseLeader(ctx, n, prev.Term)
			if err != nil {
				return nil, err
			}
			failover.Next, failover.Term, failover.Without = next.Node, next.Term, took.Seconds()
		}
	}
	if err := d.awaitProgress(ctx, 2); err != nil {
		return nil, err
	}
	victim := d.nodes.nodes[d.opt.Seed%nodeCount]
	failover.Killed = victim.id
	d.logf("killing node %s\n", victim.id)
	victim.kill()
	d.nodes.link(victim, false)
	victim.stop()
	return failover, nil
}

// pauseLeader pauses n until another node is the leader, and for at least minPause.
func (d *runner) pauseLeader(ctx context.Context, n *member, term uint64) (next schema.Leader, took time.Duration, err error) {
	d.logf("pausing node %s, the leader in term %d\n", n.id, term)
	start := time.Now()
	n.pause()
	d.nodes.link(n, false)
	defer d.nodes.link(n, true)
	defer n.resume()
	if next, err = d.awaitLeader(ctx, term); err != nil {
		return next, 0, err
	}
	took = time.Since(start)
	d.logf("node %s is the leader in term %d, %.1fs later\n", next.Node, next.Term, took.Seconds())
	pause.For(ctx, minPause-took)
	return next, took, ctx.Err()
}

// awaitProgress waits until the given number of thirds of all orders are done.
func (d *runner) awaitProgress(ctx context.Context, thirds int64) error {
	return d.pollUntil(ctx, func() bool { return d.done.Load() >= thirds*int64(d.opt.Orders)/3 })
}

// awaitLeader waits for a leader whose term is greater than prevTerm.
func (d *runner) awaitLeader(ctx context.Context, prevTerm uint64) (l schema.Leader, err error) {
	err = d.pollUntil(ctx, func() bool {
		var lerr error
		l, lerr = d.nodes.ledger.Cluster.Leader(ctx)
		return lerr == nil && l.Term > prevTerm
	})
	d.progress.Add(1)
	return l, err
}

// pollUntil polls until ok returns true or ctx is cancelled.
func (d *runner) pollUntil(ctx context.Context, ok func() bool) error {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
