package embedded

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// Errors returned by Open, for use with errors.Is.
var (
	ErrLocked      = folder.ErrLocked
	ErrNotAStore   = folder.ErrNotAStore
	ErrNoStore     = folder.ErrNoStore
	ErrReadOnly    = folder.ErrReadOnly
	ErrNewerFormat = folder.ErrNewerFormat
	ErrDataMissing = folder.ErrDataMissing
	ErrSnapshot    = folder.ErrSnapshot
)

// ErrCorrupt is wrapped by errors from Open and from reads that find a damaged file, and by the resulting store
// failure. It equals kv.ErrDamaged, so callers can detect it on any engine.
var ErrCorrupt = kv.ErrDamaged

// ErrLost means that acknowledged commits are missing because a WAL file was truncated or deleted. It wraps
// ErrCorrupt.
var ErrLost = fmt.Errorf("%w: commits that were acknowledged are missing", ErrCorrupt)

// advice lists the remedy for each error. DIR is replaced by the directory.
var advice = []struct {
	reason error
	text   string
}{
	{ErrLocked, "stop that process, or choose another directory"},
	{ErrSnapshot, "restore it to a separate directory (coffer store restore DIR NEW), or open it read-only"}, // this and ErrNoStore wrap ErrNotAStore, so they come first
	{ErrNoStore, "specify a store directory"},
	{ErrNotAStore, "choose an empty or absent directory for a new store; nothing was changed here"},
	{syscall.ENOSPC, adviceNoSpace},
	{syscall.EDQUOT, adviceNoSpace},
	{ErrReadOnly, "make the directory writable, or open the store read-only"},
	{ErrNewerFormat, "use the version that wrote it or a later one; nothing was changed"},
	{ErrDataMissing, "restore DIR/data from a backup or mount; to start over, remove DIR"},
	{ErrLost, "restore the complete log, or restore DIR from a backup; to continue without the missing commits, remove DIR/" + syncedName},
	{ErrCorrupt, "restore DIR from a backup"},
	{syscall.EIO, "check the disk of DIR, then try again; if the error persists, restore DIR from a backup on another disk"},
	{os.ErrPermission, "run as a user who may read all files in DIR"},
}

const adviceNoSpace = "free disk space for DIR; nothing is lost"

// OpenError describes why a store cannot be opened and how to fix it.
type OpenError struct {
	Dir    string
	Advice string // may be empty
	Cause  error
}

// Error returns a message with the directory, the cause and the advice.
func (e *OpenError) Error() string {
	s := fmt.Sprintf("open store %s: %v", e.Dir, e.Cause)
	if e.Advice != "" {
		s += ": " + e.Advice
	}
	return s
}

// Unwrap returns the cause.
func (e *OpenError) Unwrap() error { return e.Cause }

// sizeMismatch is Pebble's message for a table of the wrong size. Pebble has no sentinel error for it.
const sizeMismatch = "object size mismatch"

// openError wraps an error from Open in an OpenError with advice. A missing file is reported as ErrDataMissing.
func openError(dir string, err error) error {
	switch {
	case errors.Is(err, os.ErrNotExist) && !errors.Is(err, ErrDataMissing):
		err = fmt.Errorf("%w: %w", ErrDataMissing, err)
	case strings.Contains(err.Error(), sizeMismatch):
		err = fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	e := &OpenError{Dir: dir, Cause: err}
	for _, a := range advice {
		if errors.Is(err, a.reason) {
			e.Advice = strings.ReplaceAll(a.text, "DIR", dir)
			break
		}
	}
	return e
}
