package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/node/blobstore"
)

// refuseLostStore keeps a node from creating an empty ledger in dir until it has seen that its backup location holds no
// ledger. It writes nothing to dir, so a restart is refused too. An existing store serves without its backup.
func refuseLostStore(ctx context.Context, dir, location string, backups *blobstore.Snapshots) error {
	existing, err := folder.Open(vfs.Default, dir, true)
	if err == nil {
		return existing.Close()
	}
	if !errors.Is(err, folder.ErrNoStore) {
		return nil // opening the store explains the problem
	}

	prepareErr := backups.Prepare()
	uploads, listErr := backups.List(ctx)
	if slices.ContainsFunc(uploads, func(u blobstore.Upload) bool { return u.Complete }) {
		return fmt.Errorf(`%[1]s has no store, but backup.files holds the backup of a ledger
Check the store's path, and that its disk is mounted. If the store is lost, restore it:
  coffer store restore %[2]s %[1]s --replace --audit
To start a new, empty ledger instead, set backup.files to an unused location`, dir, location)
	}

	used, usedErr := backups.Used(ctx)
	if used {
		return fmt.Errorf(`%s has no store, but another store has used backup.files, which holds no complete snapshot
Check the store's path, and that its disk is mounted. If the store is lost, look for a copy of its snapshots.
To start a new, empty ledger instead, set backup.files to an unused location`, dir)
	}

	if err := cmp.Or(prepareErr, listErr, usedErr); err != nil {
		return fmt.Errorf(`%s has no store, and backup.files is unreadable: %w
The node creates no ledger until it has seen that %s holds no backup.
Check that the backup's disk is mounted or its bucket exists, and that the node may write there`, dir, err, location)
	}
	return nil
}
