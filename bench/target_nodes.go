package bench

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/bench/internal/loopback"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
)

// nodeGroup is Config.Nodes processes that elect a leader and share the buckets of the private cluster. Calls go to
// the nodes in turn, as behind a load balancer without affinity.
type nodeGroup struct {
	*remote // the first node, which serves setup and the audit
	nodes   []*remote
	turn    atomic.Uint64
	remove  func() error // deletes the Raft logs
}

func openNodeGroup(ctx context.Context, cfg Config, deps Deps) (startedNodes, error) {
	if deps.Cluster == nil || deps.Store == nil {
		return nil, errors.New("a number of nodes requires a private FoundationDB cluster")
	}
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return nil, err
	}
	g := &nodeGroup{remove: remove}
	if err := g.start(ctx, cfg, deps, dir); err != nil {
		return nil, errors.Join(err, g.Close())
	}
	g.remote = g.nodes[0]
	g.engine = fmt.Sprintf("%s, node processes: %d", deps.engineName(), cfg.Nodes)
	return g, nil
}

func (g *nodeGroup) start(ctx context.Context, cfg Config, deps Deps, dir string) error {
	var ids, peers []string
	for taken := map[int]bool{}; len(ids) < cfg.Nodes; {
		port, err := loopback.FreePort(ctx)
		if err != nil {
			return err
		}
		if taken[port] {
			continue
		}
		taken[port] = true
		id := fmt.Sprint("n", len(ids)+1)
		ids = append(ids, id)
		peers = append(peers, fmt.Sprintf("%s=127.0.0.1:%d", id, port))
	}
	for i, id := range ids {
		env := []string{
			"COFFER_CLUSTER_PEERS=" + strings.Join(peers, ","),
			"COFFER_CLUSTER_ADVERTISE=auto",
		}
		if deps.cert != nil {
			env = append(env, deps.cert.PeerSetting())
		}

		p, err := startNodeProcess(ctx, cfg, deps, dir, i, id, env...)
		if err != nil {
			return err
		}

		n := newRemote(p.url, cfg, deps.nodeTrust(), "")
		n.stop = p.stop
		g.nodes = append(g.nodes, n)
	}
	ctx, cancel := context.WithTimeout(ctx, processStartTimeout)
	defer cancel()
	for i, n := range g.nodes {
		for !n.hasJoined(ctx, cfg.Nodes) {
			if !pause.For(ctx, 100*time.Millisecond) {
				return fmt.Errorf("wait for node %s to see a leader and all other nodes: %w", ids[i], ctx.Err())
			}
		}
	}
	return nil
}

// hasJoined reports whether the node sees a leader and the given number of live nodes.
func (r *remote) hasJoined(ctx context.Context, nodes int) bool {
	cluster, err := r.client.GetCluster(ctx)
	live := 0
	for _, n := range cluster.GetNodes() {
		if n.GetLive() {
			live++
		}
	}
	return err == nil && cluster.GetLeader() != "" && live == nodes
}

func (g *nodeGroup) urls() (urls []string) {
	for _, n := range g.nodes {
		urls = append(urls, n.url)
	}
	return urls
}

func (g *nodeGroup) next() *remote { return g.nodes[g.turn.Add(1)%uint64(len(g.nodes))] }

func (g *nodeGroup) withoutRetries() Target {
	view := &nodeGroup{remote: g.remote}
	for _, n := range g.nodes {
		view.nodes = append(view.nodes, &remote{client: n.once})
	}

	return view
}

// Do implements Target.
func (g *nodeGroup) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	return g.next().Do(ctx, cmds)
}

func (g *nodeGroup) checkCode(ctx context.Context, c *ledger.Command) Reply {
	return g.next().checkCode(ctx, c)
}

func (g *nodeGroup) claim(ctx context.Context, c *ledger.Command) Reply {
	return g.next().claim(ctx, c)
}

// Counters implements Target with the sums over all nodes.
func (g *nodeGroup) Counters(ctx context.Context) (Counters, error) {
	sum := Counters{Batches: map[int]uint64{}}
	for _, n := range g.nodes {
		c, err := n.Counters(ctx)
		if err != nil {
			return Counters{}, err
		}
		sum.Commands += c.Commands
		sum.Conflicts += c.Conflicts
		sum.cpuSeconds += c.cpuSeconds
		for size, count := range c.Batches {
			sum.Batches[size] += count
		}
	}
	return sum, nil
}

func (g *nodeGroup) nodeMetrics(ctx context.Context) (all []metrics, err error) {
	for _, n := range g.nodes {
		m, err := n.nodeMetrics(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, m...)
	}

	return all, nil
}

// Close implements Target.
func (g *nodeGroup) Close() error {
	var closing errgroup.Group
	for _, n := range g.nodes {
		closing.Go(n.Close)
	}
	return errors.Join(closing.Wait(), g.remove())
}
