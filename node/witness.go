package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/node/internal/memory"
)

// recall reads what this node has left in cluster.data_dir, and refuses a database that has another ledger or none. It
// runs before the store is opened, which would create a ledger in an empty database.
func (n *Node) recall(ctx context.Context, p *components) error {
	remembers := n.deps.UsesDataDir && n.cfg.Cluster.DataDir != "" && n.deps.StoreKind != embeddedKind
	if !remembers {
		return nil
	}

	p.memory = memory.Open(n.cfg.Cluster.DataDir, n.cfg.NodeID, n.partLog("witness"))
	return p.explainOtherLedger(store.CheckLedger(ctx, p.engine, n.deps.Prefix, p.memory.Recalled.Seen))
}

// explainOtherLedger adds the remedies to cluster.ErrOtherLedger, and returns any other error as it is.
func (p *components) explainOtherLedger(err error) error {
	if !errors.Is(err, cluster.ErrOtherLedger) {
		return err
	}
	return fmt.Errorf(`%w
Check the setting store. If the database was lost, restore it before you start the nodes.
To serve this store even so, delete %s
If it is a backup from before the node's first start, also run coffer store incarnation --next`, err, p.memory.Path)
}

// witnessed returns the cluster's rows for the node's heartbeats, each of which checks that the store has not gone back.
func (n *Node) witnessed(p *components) *cluster.Cluster {
	w := p.ledger.Witness()
	w.MarkRestored = func(ctx context.Context, evidence string) error { return n.markRestored(ctx, p, evidence) }

	if p.memory != nil {
		w.Node, w.Seen = n.cfg.NodeID, p.memory.Recalled.Seen
		w.Keep = func(seen cluster.Seen) {
			p.memory.Save(memory.Content{Seen: seen, Time: p.clock.Now(), Skew: p.clock.Status().Skew})
		}
	}
	return p.ledger.Cluster.Witnessed(w)
}

// markRestored puts a store that has lost commits into standby.
func (n *Node) markRestored(ctx context.Context, p *components, evidence string) error {
	if err := p.ledger.MarkRestored(ctx, evidence); err != nil {
		return err
	}

	n.log.Warn().Str("evidence", evidence).Msg(errStandby.Error())
	return nil
}

// knownLead returns how far this machine's clock was ahead of the cluster's when the node stopped, or 0.
func (p *components) knownLead() time.Duration {
	if p.memory == nil {
		return 0
	}
	last := p.memory.Recalled

	// A node stops at 12:00, when its clock shows 12:05. If the clock now shows 12:02, it has been repaired.
	isRepaired := p.clock.Own().Add(-last.Skew).Before(last.Time.Add(-time.Second))
	if isRepaired {
		return 0
	}
	return max(last.Skew, 0)
}
