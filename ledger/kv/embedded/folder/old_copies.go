package folder

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// OldCopyLife is how long a store must serve before its old copies are deleted.
const OldCopyLife = 30 * 24 * time.Hour

const (
	expiryName = "EXPIRY"
	// maxExpiryBytes has room for the longest path.
	maxExpiryBytes = 32 << 10
)

// OldCopy is the snapshot from before an upgrade, or a store that a restore has replaced. Erasures do not reach it, so it
// is deleted after [OldCopyLife].
//
// Its record is a file in the copy, which therefore outlasts a restore of the store. The record has no date, because a
// wrong clock must not delete the only way back. It counts the time that the store has served since.
type OldCopy struct {
	Path string
	// kind says in words how the copy came about.
	kind string
	// expiry is nil if the copy is not to be deleted.
	expiry *expiry
}

// expiry is the content of the file EXPIRY.
type expiry struct {
	// Store and Name are the path of the store and the name of the copy. A copy that was renamed, or whose store shares
	// the directory of snapshots with another, is thereby safe.
	Store  string        `json:"store"`
	Name   string        `json:"name"`
	Served time.Duration `json:"served_ns"`
}

// RecordOldCopy notes that the directory at path is an old copy of the store in dir.
func RecordOldCopy(dir, path string) error {
	dir, err := resolve(dir)
	if err != nil {
		return err
	}
	return writeExpiry(path, expiry{Store: dir, Name: filepath.Base(path)})
}

func writeExpiry(path string, e expiry) error {
	text, _ := json.Marshal(e) // cannot fail for strings and numbers
	name := filepath.Join(path, expiryName)
	if err := writeFile(vfs.Default, name+".new", string(text)+"\n"); err != nil {
		return err
	}
	return errors.Join(os.Rename(name+".new", name), Sync(vfs.Default, path))
}

// OldCopies returns the old copies of the store in dir. It looks beside the store, among its default snapshots, and in the
// directory snapshots, which may be empty.
func OldCopies(dir, snapshots string) (copies []OldCopy, err error) {
	store, err := resolve(dir)
	if err != nil {
		return nil, err
	}

	// A release before 0.11.0 has not recorded the stores that it replaced, but their names show them.
	for _, path := range entries(filepath.Dir(store)) {
		if strings.HasPrefix(path, store+replacedInfix) && (has(path, dataName) || has(path, expiryName)) {
			copies = append(copies, OldCopy{path, "the store that a restore has replaced", expiryOf(store, path)})
		}
	}

	paths := slices.Concat(entries(DefaultSnapshots(dir)), entries(snapshots))
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if has(path, expiryName) && !has(path, markerName) {
			copies = append(copies, OldCopy{path, "the snapshot from before an upgrade", expiryOf(store, path)})
		}
	}
	return copies, nil
}

// entries returns the absolute paths in a directory. One that cannot be read has none, because Coffer could not have made
// a copy in it.
func entries(dir string) (paths []string) {
	if dir == "" {
		return nil
	}
	dir, err := resolve(dir)
	if err != nil {
		return nil
	}

	found, _ := os.ReadDir(dir)
	for _, entry := range found {
		paths = append(paths, filepath.Join(dir, entry.Name()))
	}
	return paths
}

func has(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

// expiryOf returns the record of a copy, or nil unless the copy is as and where the store has left it.
func expiryOf(store, path string) *expiry {
	var e expiry
	text, readErr := readFile(vfs.Default, filepath.Join(path, expiryName), maxExpiryBytes)
	identity, identityErr := readIdentity(vfs.Default, filepath.Join(path, identityName))
	info, statErr := os.Lstat(path)
	if errors.Join(readErr, identityErr, statErr, json.Unmarshal([]byte(text), &e)) != nil {
		return nil
	}

	isInPlace := info.IsDir() && e.Store == store && e.Name == filepath.Base(path)

	// A copy that a node has served may have orders that exist nowhere else.
	wasServed := identity != "" && identity != replacedReason+"\n"
	if !isInPlace || wasServed {
		return nil
	}
	return &e
}

// String describes the copy and its future to an operator.
func (c OldCopy) String() string {
	if c.expiry == nil {
		return fmt.Sprintf("%s, %s, which this node will not delete", c.kind, c.Path)
	}

	const day = 24 * time.Hour
	when := "within a day"
	if left := OldCopyLife - c.expiry.Served; left > day {
		when = fmt.Sprintf("in %d days", int64((left+day-1)/day))
	}
	return fmt.Sprintf("%s, %s, which the node deletes %s, not counting standby and downtime", c.kind, c.Path, when)
}

// Age notes that the store has served for a further time, and deletes the copy if its life is over.
func (c OldCopy) Age(served time.Duration) (deleted bool, err error) {
	if c.expiry == nil {
		return false, nil
	}

	e := *c.expiry
	e.Served += served
	if err := writeExpiry(c.Path, e); err != nil || e.Served < OldCopyLife {
		return false, err
	}

	err = remove(c.Path)
	return err == nil, err
}

// remove deletes a copy unless a process has it open. It leaves any files that an operator has put there, such as keys or
// an archive.
func remove(path string) error {
	held, err := lock(vfs.Default, filepath.Join(path, lockName), false)
	if err != nil {
		return err
	}
	defer held.Close() //nolint:errcheck // the file has no content

	// The record goes last, so that a removal that is interrupted is repeated.
	own := []string{dataName, markerName, snapshotName, sumsName, SyncedName, identityName, lockName, expiryName}
	for _, name := range own {
		if err := os.RemoveAll(filepath.Join(path, name)); err != nil {
			return err
		}
	}

	if len(entries(path)) > 0 {
		return nil
	}
	return os.Remove(path)
}
