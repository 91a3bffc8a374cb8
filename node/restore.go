package node

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// errStandby warns operators that the store is a restored copy in standby.
var errStandby = errors.New("the store is a restored copy in standby (quiet): it sends no events, payment queries or saga steps, " +
	"and refuses new spending unless restore.wait is false; resend the calls that it lacks, and then run coffer cluster live")

// snapshot returns a function that takes an online snapshot in the configured directory, or nil if the engine does
// not support snapshots.
func (n *Node) snapshot(engine kv.Store) server.Snapshot {
	e, ok := engine.(snapshotter)
	if !ok {
		return nil
	}
	return func(ctx context.Context, progress func(done, total int64)) (path string, size int64, err error) {
		err = drainableMaintainer{drainStarted: n.drainStarted}.cancelOnDrain(ctx, func(ctx context.Context) error {
			if path, size, err = e.Snapshot(ctx, n.cfg.Snapshots, progress); err == nil {
				path, err = filepath.Abs(path)
			}
			if err != nil && ctx.Err() == nil { // include the cause: only operators take snapshots, and they need it
				err = &ledger.Rejection{Code: ledger.Unavailable, Message: "no snapshot was taken: " + err.Error(), Instead: "fix the cause, then try again", Cause: err}
			}
			return err
		})
		if err == nil {
			n.log.Info().Str("path", path).Int64("size_bytes", size).Msg("store snapshot created")
		}
		return path, size, err
	}
}

// detectRestore checks whether the store was restored from a copy, if the engine supports that. A restored store will
// reuse sequence numbers that the original has already published, so it gets a new incarnation number to keep its
// events distinct. It also enters standby, because the original may still be live.
func (n *Node) detectRestore(ctx context.Context, engine kv.Store, ledger *store.Store) error {
	e, ok := engine.(copyDetector)
	if ok {
		err := e.Settle(func() error {
			prev, next, err := ledger.Cluster.NextIncarnation(ctx)
			if err != nil {
				return err
			}
			n.log.Warn().Uint64("incarnation", next).Uint64("incarnation_before", prev).
				Msg("the store is a copy: later changes are missing, and events have a new incarnation from now on")
			return nil
		})
		if err != nil {
			return err
		}
	}
	standby, err := ledger.Outbox.Quiet(ctx)
	if standby {
		n.log.Warn().Msg(errStandby.Error())
	}
	return err
}

// warnAboutEngine logs what may stop the engine or lose commits, if it knows.
func (n *Node) warnAboutEngine(engine kv.Store) {
	if e, ok := engine.(riskReporter); ok {
		for _, warning := range e.Warnings() {
			n.log.Warn().Str("risk", warning).Msg("the store is at risk")
		}
	}
}
