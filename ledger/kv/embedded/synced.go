package embedded

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// Pebble treats a truncated WAL as a torn write and does not notice a missing WAL file. Open therefore uses two records
// to detect the loss of acknowledged commits:
//
//   - Each commit group writes a row keyed by its version and deletes the previous group's row. Exactly one such row
//     exists, so a second row shows that the group that should have deleted it was lost.
//   - The SYNCED file holds a version up to which everything was synced. If the store's last group is older than that
//     version, commits were lost. The file is overwritten in place at most once per markEvery, and is synced only on
//     Close.
//
// After a clean shutdown, any loss is detected. After a process crash, the check covers the commits that were synced at
// least markEvery before the crash. After a power loss, it may also miss those within the OS writeback delay, typically
// 30 seconds. If the SYNCED file is absent, as in stores from older releases, nothing is checked.

// syncedName is the file that records the last synced version.
const syncedName = folder.SyncedName

// markEvery is the interval between updates of the SYNCED file.
const markEvery = time.Second

// lastPrefix is the key prefix of the row that records the last group's version.
var lastPrefix = []byte("\xff\xff/last/")

func lastKey(v kv.Version) []byte { return versionKey(lastPrefix, v) }

// lastGroupVersions returns the versions of all rows under lastPrefix.
func lastGroupVersions(db *pebble.DB) (versions []kv.Version, err error) {
	end := slices.Clone(lastPrefix)
	end[len(end)-1]++
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: lastPrefix, UpperBound: end})
	if err != nil {
		return nil, err
	}
	for it.First(); it.Valid(); it.Next() {
		versions = append(versions, kv.Version(binary.BigEndian.Uint64(it.Key()[len(lastPrefix):])))
	}
	return versions, errors.Join(it.Error(), it.Close())
}

// linkGroup adds to b the write of a group's row and the deletion of the previous group's row.
func linkGroup(b *pebble.Batch, previous, version kv.Version) error {
	return errors.Join(b.SingleDelete(lastKey(previous), nil), b.Set(lastKey(version), nil, nil))
}

// beginGroups replaces the old rows under lastPrefix with one that the first group will replace. lastIssued is the
// highest version that may have been issued so far.
func (s *Store) beginGroups(old []kv.Version, lastIssued kv.Version) (err error) {
	var previous kv.Version
	if len(old) == 1 { // otherwise the store is new, or has lost a log
		previous = old[0]
	}

	b := s.db.NewBatch()
	for _, v := range old {
		err = errors.Join(err, b.SingleDelete(lastKey(v), nil))
	}
	if err = errors.Join(err, b.Set(lastKey(lastIssued), nil, nil), recordGap(b, previous, lastIssued)); err != nil {
		return err
	}
	s.opening = change{previous: previous, version: lastIssued, writes: slices.Clone(b.Repr())}

	if err := b.Commit(pebble.Sync); err != nil || len(old) > 0 {
		return err
	}
	// This is the store's first such row. Flush it to a table, so that it survives and reveals the loss of the first
	// WAL file. The flush also starts a new WAL file. That matters in a new store, where Pebble creates the first file
	// in an older format, without the sync offsets that distinguish damage from a torn write.
	return s.db.Flush()
}

// checkSynced verifies that the store contains everything recorded as synced. It opens Pebble read-only for two
// reasons. A read-write open would flush the WAL, and after that an operator could no longer repair the store by
// putting a missing WAL file back. Also, an error from a read-only open means that files are unreadable, and not merely
// that the directory is unwritable.
func (s *Store) checkSynced(dataDir string) error {
	synced, exists, err := readSynced(s.opt.FS, s.opt.Dir)
	if err != nil {
		return err
	}
	db, err := s.openPebble(dataDir, true)
	if err != nil {
		return err
	}
	lastGroups, err := lastGroupVersions(db)
	if err = errors.Join(err, db.Close()); err != nil {
		return s.checkCorruption(err)
	}
	switch {
	case !exists:
		return nil
	case len(lastGroups) > 1:
		return fmt.Errorf("%w: %s is missing the *.log file for versions after %d and before %d", ErrLost, dataDir, lastGroups[0], lastGroups[1])
	case len(lastGroups) == 0 || lastGroups[0] >= synced:
		return nil
	}
	newest, err := newestLog(s.opt.FS, dataDir)
	if err != nil {
		return err
	}
	return fmt.Errorf("%w: %s is truncated, or a later log is missing: it ends at version %d of %d", ErrLost, newest, lastGroups[0], synced)
}

// newestLog returns the path of the most recent WAL file.
func newestLog(fs vfs.FS, dataDir string) (string, error) {
	names, err := fs.List(dataDir)
	if err != nil {
		return "", err
	}
	names = slices.DeleteFunc(names, func(n string) bool { return !isLogFile(n) })
	return fs.PathJoin(dataDir, slices.Max(names)), nil // requireLog has checked that one exists
}

// syncedFormat is the format of the SYNCED file. A checksum of the text follows it.
const syncedFormat = "synced %020d "

func syncedText(v kv.Version) []byte {
	text := fmt.Appendf(nil, syncedFormat, v)
	return fmt.Appendf(text, "%08x\n", crc32.ChecksumIEEE(text))
}

// readSynced reads the SYNCED file in dir. A malformed file comes from an interrupted creation and counts as absent.
func readSynced(fs vfs.FS, dir string) (v kv.Version, exists bool, err error) {
	f, err := fs.Open(fs.PathJoin(dir, syncedName))
	if errors.Is(err, os.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	defer f.Close() //nolint:errcheck // opened for reading
	text, err := io.ReadAll(io.LimitReader(f, 256))
	if err != nil {
		return 0, false, err
	}
	_, err = fmt.Sscanf(string(text), syncedFormat, &v)
	return v, err == nil && bytes.Equal(text, syncedText(v)), nil
}

// syncedMark is the SYNCED file of a writable store. Only the sync loop uses it. Write errors are ignored, because a
// stale file only weakens the check.
type syncedMark struct {
	file vfs.File
	// synced is the last synced version, and written is the version in the file.
	synced, written kv.Version
}

// openMark opens the SYNCED file, creating it with version 0 if necessary.
func openMark(fs vfs.FS, dir string) (*syncedMark, error) {
	v, exists, err := readSynced(fs, dir)
	if err != nil {
		return nil, err
	}
	f, err := fs.OpenReadWrite(fs.PathJoin(dir, syncedName), vfs.WriteCategoryUnspecified)
	if err != nil || exists {
		return &syncedMark{file: f, synced: v, written: v}, err
	}
	_, err = f.WriteAt(syncedText(0), 0)
	if err = errors.Join(err, f.Sync(), folder.Sync(fs, dir)); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &syncedMark{file: f}, nil
}

// behind reports whether the file is out of date.
func (m *syncedMark) behind() bool { return m.written != m.synced }

func (m *syncedMark) write() {
	if _, err := m.file.WriteAt(syncedText(m.synced), 0); err == nil {
		m.written = m.synced
	}
}

// close writes, syncs and closes the file on a clean shutdown.
func (m *syncedMark) close() {
	m.write()
	_ = m.file.Sync()
	_ = m.file.Close()
}
