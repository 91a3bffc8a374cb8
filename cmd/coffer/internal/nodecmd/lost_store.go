package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/node/files"
)

// refuseLostStore keeps a node from creating an empty ledger in dir while its backup location holds a ledger. It writes
// nothing, so a restart is refused too.
func refuseLostStore(ctx context.Context, dir, location string, backups *files.Snapshots, log zerolog.Logger) error {
	existing, err := folder.Open(vfs.Default, dir, true)
	if err == nil {
		return existing.Close()
	}
	if !errors.Is(err, folder.ErrNoStore) {
		return nil // opening the store explains the problem
	}

	uploads, err := backups.List(ctx)
	if err != nil {
		// The backup's outage stops no sale. If the location has an owner, the new store never replaces it by itself.
		log.Warn().Err(err).Msg("creating an empty ledger, although backup.files cannot be read; if a store was lost, stop the node and restore it")
		return nil
	}
	if !slices.ContainsFunc(uploads, func(u files.Upload) bool { return u.Complete }) {
		return nil
	}

	return fmt.Errorf(`%[1]s has no store, but backup.files holds the backup of a ledger
Check the store's path, and that its disk is mounted. If the store is lost, restore it:
  coffer store restore %[2]s %[1]s --replace --audit
To start a new, empty ledger instead, set backup.files to an unused location`, dir, location)
}
