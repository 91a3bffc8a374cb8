package node

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// validateMaxFormat rejects a format that this version cannot write.
func (c Cluster) validateMaxFormat(problems *configErrors) {
	if c.MaxFormat != 0 && (c.MaxFormat < schema.OldestFormat || c.MaxFormat > schema.MaxFormat) {
		problems.add("cluster.max_format", fmt.Sprint(c.MaxFormat), fmt.Sprintf("%d to %d, or 0 for the newest", schema.OldestFormat, schema.MaxFormat))
	}
}

// startFormat upgrades the store's format, if possible, before the node starts serving.
func (n *Node) startFormat(ctx context.Context, p *components) error {
	c := p.ledger.Cluster
	st, err := c.FormatStatus(ctx)
	if err != nil {
		return err
	}
	if limit := n.cfg.Cluster.MaxFormat; limit > 0 && uint64(limit) < st.Format {
		n.log.Warn().Msg("cluster.max_format is below the store's format, and a format is never lowered")
	}
	if st.Format == schema.MaxFormat {
		return nil
	}
	if p.members == nil { // a single-process store, where old heartbeats would only block the upgrade
		if err := deleteHeartbeats(ctx, c); err != nil {
			return err
		}
	}
	st, err = n.checkFormat(ctx, c)
	switch {
	case err != nil && p.members == nil:
		return fmt.Errorf("raise the store's format: %w", err)
	case err != nil: // not fatal, because watchFormat tries again
		n.log.Warn().Err(err).Msg("the store's format could not be checked")
	case st.Steps != "":
		n.log.Info().Uint64("format", st.Format).Str("next", st.Steps).Msg("the store's format is held back; features that need a newer format are rejected")
	}
	return nil
}

// deleteHeartbeats deletes all heartbeats. It is for a single-process store, where any heartbeat was left by a process
// that has exited.
func deleteHeartbeats(ctx context.Context, c *cluster.Cluster) error {
	stale, _, err := c.Members(ctx)
	for _, m := range stale {
		if err := c.Forget(ctx, m); err != nil {
			return err
		}
	}
	return err
}

// beatsAtNewestFormat is the number of heartbeat intervals between two checks of a format that cannot be raised.
const beatsAtNewestFormat = 5

// watchFormat runs checkFormat until ctx is done. It runs on every node, because during a rolling upgrade the leader may
// be an older release.
func (n *Node) watchFormat(ctx context.Context, p *components) error {
	interval := n.cfg.Cluster.Heartbeat
	for p.members != nil && pause.For(ctx, interval) {
		st, err := n.checkFormat(ctx, p.ledger.Cluster)
		if err != nil && ctx.Err() == nil {
			n.log.Debug().Err(err).Msg("the store's format could not be checked") // no warning: the heartbeat loop logs one
		}

		if st.Format == schema.MaxFormat {
			interval = beatsAtNewestFormat * n.cfg.Cluster.Heartbeat
		}
	}
	return nil
}

// checkFormat raises the store's format as far as all nodes allow, and evicts nodes that are too old for the store.
// It reads the status first to avoid needless writes, which would conflict with every heartbeat.
func (n *Node) checkFormat(ctx context.Context, c *cluster.Cluster) (cluster.FormatStatus, error) {
	st, err := c.FormatStatus(ctx)
	switch {
	case err != nil:
	case st.Allowed > st.Format:
		before := st.Format
		if st, err = c.RaiseFormat(ctx); st.Format > before {
			n.log.Info().Uint64("format", st.Format).Msg("the store's format was raised; older releases cannot open it")
		}
	case len(st.Outdated()) > 0:
		var evicted []string
		if evicted, err = c.EvictOutdated(ctx); err == nil && len(evicted) > 0 {
			n.log.Warn().Strs("nodes", evicted).Uint64("format", st.Format).Msg("evicted nodes that cannot read the store's format; upgrade them")
			err = n.renewEvictions(ctx, c, evicted)
		}
	}
	return st, err
}

// renewEvictions keeps changing the heartbeats of evicted nodes for as long as those nodes watch them. A node of release
// 0.10.0 exits only if the other heartbeat under its ID is alive, and otherwise takes the ID back.
func (n *Node) renewEvictions(ctx context.Context, c *cluster.Cluster, evicted []string) error {
	for range n.cfg.Cluster.DeadAfter / n.cfg.Cluster.Heartbeat {
		if !pause.For(ctx, n.cfg.Cluster.Heartbeat) {
			break
		}
		if err := c.RenewEvictions(ctx, evicted); err != nil {
			return err
		}
	}
	return nil
}
