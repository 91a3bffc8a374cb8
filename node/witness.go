package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/memory"
)

// openStore opens the engine. A node that has served a ledger on a shared store refuses a database that has another
// ledger or none. It leaves that database empty, because a restore needs it so.
func (n *Node) openStore(ctx context.Context) (kv.Store, error) {
	if n.deps.UsesDataDir && n.cfg.Cluster.DataDir != "" && n.deps.StoreKind != embeddedKind {
		n.memory = memory.Open(n.cfg.Cluster.DataDir, n.cfg.NodeID, n.partLog("witness"))
	}
	if n.memory == nil || n.memory.Recalled.Ledger == "" {
		return n.deps.OpenStore(ctx)
	}

	open := n.deps.OpenStore
	if n.deps.OpenExistingStore != nil {
		open = n.deps.OpenExistingStore
	}
	engine, err := open(ctx)
	if errors.Is(err, schema.ErrNoLedger) {
		err = cluster.ErrOtherLedger
	}
	if err != nil {
		return nil, n.explainOtherLedger(err)
	}

	if err := store.CheckLedger(ctx, engine, n.deps.Prefix, n.memory.Recalled.Seen); err != nil {
		return nil, closeEngine(engine, n.explainOtherLedger(err))
	}
	return engine, nil
}

// explainOtherLedger adds the remedies to cluster.ErrOtherLedger, and returns any other error as it is.
func (n *Node) explainOtherLedger(err error) error {
	if !errors.Is(err, cluster.ErrOtherLedger) {
		return err
	}
	return fmt.Errorf(`%w
Check the setting store. If the database was lost, restore it before you start the nodes.
To serve this store even so, delete %s
If it is a backup from before the node's first start, also run coffer store incarnation --next`, err, n.memory.Path)
}

// witnessed returns the cluster's rows for the node's heartbeats, each of which checks that the store has not gone back.
func (n *Node) witnessed(p *components) *cluster.Cluster {
	w := p.ledger.Witness()
	w.MarkRestored = func(ctx context.Context, evidence string) error { return n.markRestored(ctx, p, evidence) }

	if n.memory != nil {
		w.Node, w.Seen = n.cfg.NodeID, n.memory.Recalled.Seen
		w.Keep = func(seen cluster.Seen) {
			n.memory.Save(memory.Content{Seen: seen, Time: p.clock.Now(), Skew: p.clock.Status().Skew})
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
func (n *Node) knownLead(clock *db.Clock) time.Duration {
	if n.memory == nil {
		return 0
	}
	last := n.memory.Recalled

	// A node stops at 12:00, when its clock shows 12:05. If the clock now shows 12:02, it has been repaired.
	isRepaired := clock.Own().Add(-last.Skew).Before(last.Time.Add(-time.Second))
	if isRepaired {
		return 0
	}
	return max(last.Skew, 0)
}
