package folder

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// identityName is the name of a file that contains its own file ID. In a copy of the directory, the stored and actual
// IDs differ.
const identityName = "PLACE"

// Settle detects whether the store is a copy, such as a restored backup, and if so calls onCopy. Once onCopy returns
// nil, the store is no longer considered a copy. A renamed directory is not a copy, but one moved to another file
// system is. Block-level copies are never detected, and file-level copies are detected only on Linux.
func (f *Folder) Settle(onCopy func() error) error {
	name := f.fs.PathJoin(f.dir, identityName)
	storedID, err := readIdentity(f.fs, name)
	if err != nil {
		return fmt.Errorf("check the identity of store %s: %w", f.dir, err)
	}
	if storedID != "" && storedID != fileID(name) {
		if err := onCopy(); err != nil {
			return err
		}
	}
	if err := writeIdentity(f.fs, f.dir, name); err != nil {
		return fmt.Errorf("check the identity of store %s: %w", f.dir, err)
	}
	return nil
}

// markAsCopy stores a text that never matches a real file ID, so the copy is detected on every platform.
func markAsCopy(fs vfs.FS, dir, reason string) error {
	return writeFile(fs, fs.PathJoin(dir, identityName), reason+"\n")
}

// readIdentity returns the stored file ID, or "" if the file does not exist.
func readIdentity(fs vfs.FS, name string) (string, error) {
	identity, err := readFile(fs, name, 256)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return identity, err
}

// writeIdentity creates the identity file and writes the file's own ID into it. It replaces an existing file every
// time. Otherwise an incremental restore would skip the file as unchanged, and the copy would go undetected.
func writeIdentity(fs vfs.FS, dir, name string) error {
	// Create the file first, because its content is its own ID.
	f, err := fs.Create(name+".new", vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, fileID(name+".new"))
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := fs.Rename(name+".new", name); err != nil {
		return err
	}
	return Sync(fs, dir)
}
