package folder

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A store is created in durable steps: STORE.new is written, the engine creates data/, and STORE.new is renamed to
// STORE. Therefore:
//
//   - If STORE exists, data/ must exist. A missing data/ was lost or is not mounted, and creating it again would
//     silently present an empty ledger.
//   - If only STORE.new exists, no Open has succeeded, so creation restarts
//     and discards data/.
//   - If data/ exists and STORE cannot be parsed, the store is damaged.
//   - If data/ exists without either marker, it is not a store and is left alone.
const (
	markerName  = "STORE"
	markerTemp  = "STORE.new"
	dataName    = "data"
	markerMagic = "coffer store"

	// formatVersion is the on-disk format that this build writes. It covers the directory layout and the engine's
	// internal rows and files.
	formatVersion = 1
)

func markerText() string { return fmt.Sprintf("%s\nformat %d\n", markerMagic, formatVersion) }

// readMarker returns the format version of the store in dir. If there is no store yet but one can be created, the
// result exists is false: dir is absent, empty, or contains only the remains of an interrupted creation. The result
// dataCreated reports whether an interrupted creation left a data directory behind; the format is then read from
// STORE.new.
func readMarker(fs vfs.FS, dir string) (format int, exists, dataCreated bool, err error) {
	names, err := fs.List(dir)
	if errors.Is(err, os.ErrNotExist) {
		return 0, false, false, nil
	}
	if err != nil {
		return 0, false, false, err
	}
	unexpected, creating := "", false
	for _, n := range names {
		switch n {
		case markerName, snapshotName:
			sentinel := ErrNotAStore
			if slices.Contains(names, dataName) {
				sentinel = kv.ErrDamaged
			}
			format, err := parseMarker(fs, fs.PathJoin(dir, n), sentinel)
			return format, true, false, err
		case markerTemp:
			creating = true
		case lockName:
		case dataName:
			dataCreated = true
		default:
			unexpected = n
		}
	}
	if dataCreated && !creating {
		unexpected = dataName
	}
	if unexpected != "" {
		return 0, false, false, fmt.Errorf("%w: it contains %q and no %s file", ErrNotAStore, unexpected, markerName)
	}
	if dataCreated {
		format, err = parseMarker(fs, fs.PathJoin(dir, markerTemp), ErrNotAStore)
	}
	return format, false, dataCreated, err
}

// parseMarker returns the format in a marker file. If the file is malformed, the error wraps sentinel.
func parseMarker(fs vfs.FS, name string, sentinel error) (int, error) {
	b, err := readFile(fs, name, 256)
	if err != nil {
		return 0, err
	}
	magic, rest, _ := strings.Cut(b, "\n")
	line, _, ok := strings.Cut(rest, "\n")
	number, isFormat := strings.CutPrefix(line, "format ")
	format, err := strconv.Atoi(number)
	if magic != markerMagic || !ok || !isFormat || err != nil || format < 1 {
		return 0, fmt.Errorf("%w: its %s file reads %q", sentinel, fs.PathBase(name), b[:min(len(b), 64)])
	}
	return format, nil
}

// beginMarker writes STORE.new. It overwrites the file, so it must not be called once the engine's directory exists.
func beginMarker(fs vfs.FS, dir string) error {
	if err := writeFile(fs, fs.PathJoin(dir, markerTemp), markerText()); err != nil {
		return err
	}
	return Sync(fs, dir)
}

// finishMarker atomically renames STORE.new to STORE. The engine's data must already be durable.
func finishMarker(fs vfs.FS, dir string) error {
	if err := fs.Rename(fs.PathJoin(dir, markerTemp), fs.PathJoin(dir, markerName)); err != nil {
		return err
	}
	return Sync(fs, dir)
}
