package migrate

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Options says how to migrate a store that is being opened.
type Options struct {
	// Offline allows the migration of a store below [schema.OldestFormat], for which all nodes must have stopped.
	Offline bool
	// Silence is how long a node's heartbeat must stay unchanged for the node to count as stopped.
	Silence time.Duration
	// Report, if not nil, is called after each page.
	Report func(Progress)
}

// RequiredError is [schema.ErrUnmigrated] with the store's format.
type RequiredError struct{ Format uint64 }

func (e *RequiredError) Error() string {
	if e.Format >= schema.OldestFormat {
		return fmt.Sprintf("%v: it still has rows of an older release; run coffer store migrate, or start a node", schema.ErrUnmigrated)
	}
	return fmt.Sprintf("%v: it has format %d, and this version serves formats %d and %d; stop all nodes, and run coffer store migrate",
		schema.ErrUnmigrated, e.Format, schema.OldestFormat, schema.MaxFormat)
}

// Unwrap returns [schema.ErrUnmigrated].
func (*RequiredError) Unwrap() error { return schema.ErrUnmigrated }

// Prepare leaves a store with the rows that a node needs before it serves. It returns a [RequiredError] if that takes
// a migration which the options do not allow, or any write to a read-only store.
func (m *Migration) Prepare(ctx context.Context, opt Options) error {
	if format := m.db.KnownFormat(); format < schema.OldestFormat {
		if !opt.Offline || m.db.ReadOnly {
			return &RequiredError{Format: format}
		}
		if err := m.raiseOldStore(ctx, opt.Silence); err != nil {
			return err
		}
	}

	if !m.db.ReadOnly {
		return m.Run(ctx, beforeServing, opt.Report)
	}

	pending, err := m.pending(ctx, beforeServing)
	if len(pending) > 0 {
		return &RequiredError{Format: m.db.KnownFormat()}
	}
	return err
}
