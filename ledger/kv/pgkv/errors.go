package pgkv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Errors returned by Open, for use with errors.Is.
var (
	ErrUnreachable = errors.New("cannot connect to PostgreSQL")
	ErrTLS         = errors.New("no TLS handshake with PostgreSQL succeeded")
	ErrPermission  = errors.New("PostgreSQL denies access")
	ErrReadOnly    = errors.New("the server is a standby, or read-only")
	ErrUnsuitable  = errors.New("the database cannot hold a store")
	ErrNoSchema    = errors.New("the database has no store")
	ErrNewerLayout = errors.New("a newer version of coffer created the store's tables")
	ErrNoStandby   = errors.New("PostgreSQL's synchronous standby does not confirm commits")
	ErrRestoring   = errors.New("a restore of the database is unfinished")
	ErrUnavailable = errors.New("PostgreSQL is not available")
)

// SQLSTATE codes.
const (
	stateReadOnly    = "25006"
	stateLockTimeout = "55P03"
	statePrivilege   = "42501"
	stateNoDatabase  = "3D000"
	stateNoTable     = "42P01"
	stateNoSchema    = "3F000"
	stateNoRow       = "P0002"
	stateCanceled    = "57014"
	stateSwitchover  = "57S01" // raised by the routine adopt
	classConnection  = "08"    // includes all of PgBouncer's own errors
	classLogin       = "28"
)

// sqlState returns the code of an error from the server, or "".
func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// halfRestored reports whether err means that a part of the store is missing.
func halfRestored(err error) bool {
	state := sqlState(err)
	return errors.Is(err, ErrRestoring) || state == stateNoTable || state == stateNoSchema || state == stateNoRow
}

// transient reports whether a SQLSTATE code describes the server's condition, and not the database.
func transient(state string) bool {
	const rollback, resources, intervention = "40", "53", "57"
	class := state[:min(2, len(state))]
	return state == stateLockTimeout || class == rollback || class == resources || class == intervention
}

// hungUp reports whether the other side closed the connection, as a proxy without a server does.
func hungUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}

// mayPass reports whether an error of Open can end without a change to this process's settings.
func mayPass(err error) bool {
	// The server is up, and has rejected something such as a misspelled parameter.
	if state := sqlState(err); state != "" && !transient(state) && !strings.HasPrefix(state, classConnection) {
		return false
	}
	down := errors.Is(err, ErrUnreachable) || errors.Is(err, ErrUnavailable)
	failingOver := errors.Is(err, ErrReadOnly) || errors.Is(err, ErrNoStandby) || errors.Is(err, kv.ErrTooOld)
	return down || failingOver
}

// diagnose adds the matching error of Open to err.
func diagnose(err error) error {
	_, connecting := errors.AsType[*pgconn.ConnectError](err)
	var kind error
	switch state := sqlState(err); {
	case state == statePrivilege, strings.HasPrefix(state, classLogin):
		kind = ErrPermission
	case state != "" && halfRestored(err):
		kind = ErrRestoring
	case (transient(state) || hungUp(err)) && !connecting:
		kind = ErrUnavailable
	case state == stateNoDatabase, state != "" && !connecting:
		kind = ErrUnsuitable
	case !connecting, errors.Is(err, ErrReadOnly):
		return err
	case hungUp(err), errors.Is(err, context.DeadlineExceeded): // even if the text mentions TLS, which is tried first
		kind = ErrUnreachable
	case state == "" && strings.Contains(strings.ToLower(err.Error()), "tls"): // these errors have no common type
		kind = ErrTLS
	default:
		kind = ErrUnreachable
	}
	return fmt.Errorf("%w: %w", kind, err)
}

// failure converts an error of the driver. It has the given code unless ctx is done.
func (s *Store) failure(ctx context.Context, op string, code kv.Code, err error) error {
	e := &kv.Error{Code: code, Op: op, Note: ErrUnavailable.Error(), Cause: err}
	if ctx.Err() != nil {
		e = kv.ContextError(ctx, op)
	}

	switch state := sqlState(err); {
	case halfRestored(err):
		e.Note = ErrRestoring.Error()
	case state == stateSwitchover:
		e.Note = "the store is paused for a switchover of PostgreSQL"
	case s.blocked.Load():
		e.Note = ErrNoStandby.Error()
	case state != "":
		e.Note = "PostgreSQL returned SQLSTATE " + state
	}
	return e
}
