package scan

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// archiveReaders stands for the nodes of a cluster, any of which may be asked for archived data.
type archiveReaders interface {
	// Confirm returns nil if they can all read a file. isNew says that this process has just planned and written it.
	Confirm(ctx context.Context, f *schema.ArchiveFile, isNew bool) error
	// Err returns the reason why any node waits for such a confirmation, or nil.
	Err() error
}

// SetReaders makes the scanner delete only the data of files that readers confirms. Call it before Run. It is not public
// API.
func (a *Archive) SetReaders(readers archiveReaders) { a.readers = readers }

// awaitReaders returns nil once a written file's data may leave the store.
func (a *Archive) awaitReaders(ctx context.Context, f *schema.ArchiveFile, isNew bool) error {
	if a.readers == nil {
		return nil
	}

	// Nobody could ever confirm a file that has stayed behind in an earlier location.
	if !isNew {
		if err := a.archiver.CheckWritten(ctx, f); err != nil {
			return err
		}
	}

	err := a.readers.Confirm(ctx, f, isNew)
	if err == nil || ctx.Err() != nil {
		return err
	}

	// A node that is down or not yet upgraded is routine, so the pass pauses as for an audit, and does not fail.
	a.log.Warn().Err(err).Msg("the archive waits for another node")
	return archiver.ErrDeletionPaused
}

// waitsForReaders returns the reason why the cluster deletes nothing, or "".
func (a *Archive) waitsForReaders() string {
	if a.readers == nil {
		return ""
	}
	if err := a.readers.Err(); err != nil {
		return err.Error()
	}
	return ""
}
