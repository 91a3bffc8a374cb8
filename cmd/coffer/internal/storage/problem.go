package storage

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"syscall"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// problem is a reason why a store is unusable.
type problem struct {
	name   string // machine-readable code
	target error  // error that indicates the problem
	// hint suggests a fix. It is empty if the error's own message has one. Explain replaces the placeholders STORE and
	// DIR with the store's location and directory.
	hint string
}

const (
	hintRestore  = "restore DIR from a backup"
	hintDiskFull = "free up space on the disk of DIR; nothing is lost"
	hintDisk     = "check the disk of DIR, then try again"
	hintTimeout  = "check the disk or the cluster, then try again"
)

var storeProblems = []problem{
	{"NOT_BUILT", fdbkv.ErrNotBuilt, ""},
	{"CLUSTER_FILE", fdbkv.ErrClusterFile, "copy it from a machine of the cluster"},
	{"API_VERSION", fdbkv.ErrAPIVersion, ""},
	{"PROTOCOL_VERSION", fdbkv.ErrProtocol, ""},
	{"UNREACHABLE", fdbkv.ErrUnreachable, ""},
	{"TLS", fdbkv.ErrTLS, ""},
	{"UNAVAILABLE", fdbkv.ErrUnavailable, ""},
	{"DATABASE_LOCKED", fdbkv.ErrLocked, ""},
	{"UNREACHABLE", pgkv.ErrUnreachable, "check the host, the port and that the server accepts connections"},
	{"TLS", pgkv.ErrTLS, "check sslmode and sslrootcert"},
	{"PERMISSION", pgkv.ErrPermission, "check the user and password, and that the user owns the database or the store's schema and may execute any function named here"},
	{"READ_ONLY", pgkv.ErrReadOnly, "specify the primary, or all hosts"},
	{"NO_STANDBY", pgkv.ErrNoStandby, "start the standby, or replace it"},
	{"RESTORING", pgkv.ErrRestoring, "wait for the restore to finish, or repeat it if it failed"},
	{"UNAVAILABLE", pgkv.ErrUnavailable, "check the server's load and locks, then try again"},
	{"NOT_A_STORE", pgkv.ErrUnsuitable, ""},
	{"FORMAT", pgkv.ErrNewerLayout, ""},
	{"IN_USE", folder.ErrLocked, "while a node is running, use coffer audit and coffer expiry rebuild without --store"},
	{"NOT_A_STORE", folder.ErrNotAStore, ""},
	{"FORMAT", folder.ErrNewerFormat, ""},
	{"DAMAGED", folder.ErrDataMissing, ""},
	{"DAMAGED", kv.ErrDamaged, hintRestore},
	{"DISK_FULL", syscall.ENOSPC, hintDiskFull},
	{"DISK_FULL", syscall.EDQUOT, hintDiskFull},
	{"DISK", syscall.EIO, hintDisk},
	{"READ_ONLY", folder.ErrReadOnly, ""},
	{"PERMISSION", fs.ErrPermission, "run as a user who may read all files in DIR"},
	{"NO_LEDGER", schema.ErrNoLedger, "start a node with --store STORE, which creates it, or specify another store"},
	{"SEALED", schema.ErrSealed, "use the new store, or see coffer store copy --help"},
	{"UNMIGRATED", schema.ErrUnmigrated, ""},
	{"FORMAT", schema.ErrFormat, "use the version of coffer that wrote it, or a newer one"},
	{"TIMEOUT", kv.ErrTimedOut, hintTimeout},
	{"TIMEOUT", context.DeadlineExceeded, hintTimeout},
}

func problemOf(err error) *problem {
	for i := range storeProblems {
		if errors.Is(err, storeProblems[i].target) {
			return &storeProblems[i]
		}
	}
	return nil
}

// Problem returns the machine-readable code for a store error, or OTHER if it has none.
func Problem(err error) string {
	if p := problemOf(err); p != nil {
		return p.name
	}
	return "OTHER"
}

// Explain adds the problem code and a suggested fix to an error from an offline command.
func (l Location) Explain(err error) error {
	if err == nil {
		return nil
	}
	text := engineCause(err)
	if p := problemOf(err); p != nil {
		text = p.name + ": " + text
		hint := strings.NewReplacer("STORE", l.String(), "DIR", l.Path).Replace(p.hint)
		if !strings.Contains(text, hint) {
			text += "; " + hint
		}
	}
	return Error{err, text}
}

// engineCause returns the message of err, rewritten for an operator. If err contains a ledger.Rejection, whose advice
// is meant for API clients, the rejection's text is replaced with the storage engine's error. If the store is damaged,
// the replacement is the root cause of that error, because it names the damaged file.
func engineCause(err error) string {
	var r *ledger.Rejection
	var tx *kv.TxError
	var e *kv.Error
	if !errors.As(err, &e) {
		return err.Error()
	}
	cause, wrapper := e.Error(), ""
	if errors.As(err, &r) {
		wrapper = r.Error()
	}
	if errors.Is(e.Cause, kv.ErrDamaged) {
		cause = e.Cause.Error()
		if r == nil && errors.As(err, &tx) {
			wrapper = tx.Error()
		}
	}
	if wrapper == "" {
		return err.Error()
	}
	return strings.Replace(err.Error(), wrapper, cause, 1)
}

// Error is a store error with an explanation.
type Error struct {
	error
	text string
}

// Error returns the explanation.
func (e Error) Error() string { return e.text }

// Unwrap returns the original error.
func (e Error) Unwrap() error { return e.error }
