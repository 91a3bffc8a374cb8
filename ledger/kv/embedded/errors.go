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

// ErrLost means that acknowledged commits are missing because a WAL file was truncated or deleted. It wraps
// kv.ErrDamaged.
var ErrLost = fmt.Errorf("%w: commits that were acknowledged are missing", kv.ErrDamaged)

// advice lists the remedy for each error. DIR is replaced by the directory.
var advice = []struct {
	reason error
	text   string
}{
	{folder.ErrLocked, "stop that process, or choose another directory"},
	{folder.ErrSnapshot, "restore it to a separate directory (coffer store restore DIR NEW), or open it read-only"}, // this and folder.ErrNoStore wrap folder.ErrNotAStore, so they come first
	{folder.ErrNoStore, "specify a store directory"},
	{folder.ErrNotAStore, "choose an empty or absent directory for a new store; nothing was changed here"},
	{syscall.ENOSPC, adviceNoSpace},
	{syscall.EDQUOT, adviceNoSpace},
	{folder.ErrReadOnly, "make the directory writable, or open the store read-only"},
	{folder.ErrNewerFormat, "use the version that wrote it or a later one; nothing was changed"},
	{folder.ErrDataMissing, "restore DIR/data from a backup or mount; to start over, remove DIR"},
	{ErrLost, "restore the complete log, or restore DIR from a backup; to continue without the missing commits, remove DIR/" + syncedName},
	{kv.ErrDamaged, "restore DIR from a backup"},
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

// openError wraps an error from Open in an OpenError with advice. A missing file is reported as folder.ErrDataMissing.
func openError(dir string, err error) error {
	switch {
	case errors.Is(err, os.ErrNotExist) && !errors.Is(err, folder.ErrDataMissing):
		err = fmt.Errorf("%w: %w", folder.ErrDataMissing, err)
	case strings.Contains(err.Error(), sizeMismatch):
		err = fmt.Errorf("%w: %w", kv.ErrDamaged, err)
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
