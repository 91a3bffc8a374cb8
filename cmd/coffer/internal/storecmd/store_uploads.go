package storecmd

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
)

// isRemote reports whether a location of snapshots is a URL rather than a directory.
func isRemote(location string) bool { return strings.Contains(location, "://") }

// scheduledName matches the name of a scheduled snapshot, and captures the ID of its store.
var scheduledName = regexp.MustCompile(`Z-([0-9a-f]{12})/*$`)

// storeOf returns the ID of a scheduled snapshot's store, and "" for any other path.
func storeOf(snapshot string) string {
	if match := scheduledName.FindStringSubmatch(snapshot); match != nil {
		return match[1]
	}
	return ""
}

// isLocation reports whether source is a location of scheduled snapshots.
func isLocation(source string) bool {
	if isRemote(source) {
		return storeOf(source) == ""
	}

	entries, _ := os.ReadDir(source) // reading it as a snapshot explains the problem
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return storeOf(e.Name()) != "" })
}

// chooseSnapshot returns the snapshot of a location's owner. It returns any other source unchanged.
func chooseSnapshot(c *cli.Context, source string, until time.Time) (string, error) {
	if !isLocation(source) {
		return source, nil
	}

	place, err := c.SnapshotFiles(source)
	if err != nil {
		return "", err
	}
	stores, err := place.Location().Stores(c.Ctx)
	if err != nil {
		return "", err
	}

	snapshot, warnings, err := stores.Choose(strings.TrimRight(source, "/")+"/", until)
	if err != nil {
		return "", fmt.Errorf("%s was not restored: %w", source, err)
	}
	c.NoteWarnings(warnings)
	return snapshot, nil
}

// storeRoles returns the role of each store in a location, by ID. A list of snapshots is useful without the roles, so
// a failure is only a warning.
func storeRoles(c *cli.Context, location string) map[string]string {
	place, err := c.SnapshotFiles(location)
	if err != nil {
		return nil // listing the snapshots has failed too
	}
	stores, err := place.Location().Stores(c.Ctx)
	if err != nil {
		c.NoteWarnings([]string{"the owner is unknown: " + err.Error()})
	}

	roles := map[string]string{}
	for _, s := range stores {
		roles[s.ID] = stores.Role(s.ID)
	}
	return roles
}

// listUploads lists the snapshots in a bucket, newest first.
func listUploads(c *cli.Context, location string) ([]storage.Snapshot, error) {
	place, err := c.SnapshotFiles(location)
	if err != nil {
		return nil, err
	}
	uploads, err := place.List(c.Ctx)
	snapshots := make([]storage.Snapshot, len(uploads))
	for i, u := range uploads {
		url := strings.TrimRight(location, "/") + "/" + u.Name
		snapshots[i] = storage.Snapshot{Path: url, Taken: u.Taken, Bytes: u.Bytes}
		if !u.Complete {
			snapshots[i].Fault = errors.New(url + ": the upload is running or was interrupted")
		}
	}
	return snapshots, err
}

// download fetches a snapshot into a new directory, which the caller must remove. That directory is beside the future
// store, so that the restore can link its files instead of copying them.
func download(c *cli.Context, url, store string) (dir string, err error) {
	location, name := path.Split(strings.TrimRight(url, "/"))
	place, err := c.SnapshotFiles(location)
	if err != nil {
		return "", err
	}
	if store, err = filepath.Abs(store); err != nil {
		return "", err
	}
	const pattern = ".coffer-download-"
	if dir, err = os.MkdirTemp(filepath.Dir(store), pattern); err != nil {
		dir, err = os.MkdirTemp("", pattern) // the parent is missing, or the store is a volume of its own
	}
	if err != nil {
		return "", err
	}
	if err := place.Download(c.Ctx, name, dir); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return dir, nil
}
