package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// migrationLogRows is about the number of rows between two messages on a step's progress.
const migrationLogRows = 100_000

const migrationInterrupted = "the store's migration was interrupted; the leader will retry it"

// migrationWarning is shown in the cluster's status while a step remains.
func migrationWarning(step string) string {
	return fmt.Sprintf("the store's migration has not finished its step %q, so the revenue of old wallets may not be corrected yet; "+
		"if this lasts, see the leader's log", step)
}

// snapshotBeforeUpgrade takes a snapshot of an embedded store that this start will migrate or raise, because the
// previous release cannot open it afterwards.
func (n *Node) snapshotBeforeUpgrade(ctx context.Context, engine kv.Store, options store.Options) error {
	e, ok := engine.(snapshotter)
	if !ok {
		return nil
	}

	format, changes := formatToUpgrade(ctx, engine, options)
	if !changes {
		return nil
	}

	path, size, err := e.Snapshot(ctx, n.cfg.Snapshots, func(int64, int64) {})
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if keeper, ok := engine.(oldCopyKeeper); ok && err == nil {
		err = keeper.RecordOldCopy(path)
	}
	if err != nil {
		return fmt.Errorf("take a snapshot before the upgrade: %w; the store is unchanged: "+
			"fix the cause, or set snapshots to another directory, and start again", err)
	}

	dir := strings.TrimPrefix(n.cfg.Store, embeddedKind+":")
	undo := fmt.Sprintf("stop the node, move %s away, and run this with release 0.%d.0, not with this one: coffer store restore %s %s",
		dir, format, path, dir)
	n.log.Info().Str("path", path).Int64("size_bytes", size).Uint64("format", format).Str("to_undo", undo).
		Msg("took a snapshot before upgrading the store; the node deletes it after 30 days, unless you move it")
	return nil
}

// formatToUpgrade returns the store's format, and whether this start will migrate or raise the store. It ignores other
// problems, which opening the store for writing reports.
func formatToUpgrade(ctx context.Context, engine kv.Store, options store.Options) (format uint64, changes bool) {
	options.ReadOnly = true
	st, err := store.Open(ctx, engine, options)
	if old, isOld := errors.AsType[*migrate.RequiredError](err); isOld {
		return old.Format, true
	}
	if err != nil {
		return 0, false
	}

	format = st.DB().KnownFormat()
	return format, format < st.DB().AllowedFormat()
}

// finishMigration takes the steps that the store's format allows, before the node serves. Commands do not depend on
// them, so a failure, such as a missing archive file, leaves them to the leader.
func (n *Node) finishMigration(ctx context.Context, p *components) {
	err := p.ledger.Migration.Run(ctx, p.ledger.DB().KnownFormat(), logMigration(n.log))
	if err != nil && ctx.Err() == nil {
		n.log.Warn().Err(err).Msg(migrationInterrupted)
	}
}

// migrateWhileServing takes those steps on the leader, and further ones once the format has risen.
func (p *components) migrateWhileServing(ctx context.Context, log zerolog.Logger) {
	var finished uint64 // the format up to which no step remains

	for finished < schema.MaxFormat && ctx.Err() == nil {
		format := p.ledger.DB().KnownFormat()
		if format == finished {
			pause.For(ctx, time.Second)
			continue
		}

		err := p.ledger.Migration.Run(ctx, format, logMigration(log))
		if err == nil {
			finished = format
		} else if ctx.Err() == nil {
			log.Warn().Err(err).Msg(migrationInterrupted)
			pause.For(ctx, time.Minute)
		}
	}
}

// logMigration returns a function that logs the end of each step, and the progress of a long one.
func logMigration(log zerolog.Logger) func(migrate.Progress) {
	var logged uint64

	return func(p migrate.Progress) {
		switch {
		case p.Done:
			logged = 0
			log.Info().Str("step", p.Step).Uint64("rows", p.Rows).Msg("finished a step of the store's migration")
		case p.Rows >= logged+migrationLogRows:
			logged = p.Rows
			log.Info().Str("step", p.Step).Uint64("rows", p.Rows).Msg("migrating the store")
		}
	}
}
