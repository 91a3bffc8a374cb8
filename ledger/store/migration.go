package store

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MigrationOptions configures the migration that [Open] runs, unless it opens the store read-only.
type MigrationOptions struct {
	// Offline allows the migration of a store below [schema.OldestFormat], for which all nodes must have stopped.
	Offline bool
	// Silence is how long a node's heartbeat must stay unchanged for the node to count as stopped.
	Silence time.Duration
	// Report, if not nil, is called after each page.
	Report func(migrate.Progress)
}

// migrate leaves the store with the rows that this release's rules expect, or fails.
func (s *Store) migrate(ctx context.Context, opt MigrationOptions) error {
	if format := s.db.KnownFormat(); format < schema.OldestFormat {
		if !opt.Offline || s.db.ReadOnly {
			return fmt.Errorf("%w: it has format %d, and this version serves formats %d and %d; stop all nodes, and run coffer store migrate",
				schema.ErrUnmigrated, format, schema.OldestFormat, schema.MaxFormat)
		}
		if err := s.Migration.RaiseOldStore(ctx, opt.Silence); err != nil {
			return err
		}
	}

	if !s.db.ReadOnly {
		return s.Migration.Run(ctx, schema.OldestFormat, opt.Report)
	}

	pending, err := s.Migration.IsPending(ctx, schema.OldestFormat)
	if pending {
		return fmt.Errorf("%w: it still has rows of an older release; run coffer store migrate, or start a node", schema.ErrUnmigrated)
	}
	return err
}
