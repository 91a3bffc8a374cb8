package client

import (
	"cmp"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// standIns has, for each status code, a known reason that calls for the same handling.
var standIns = map[connect.Code]ledger.Code{
	connect.CodeInvalidArgument:    ledger.InvalidArgument,
	connect.CodeOutOfRange:         ledger.InvalidArgument,
	connect.CodeUnimplemented:      ledger.InvalidArgument,
	connect.CodeNotFound:           ledger.ReservationNotFound,
	connect.CodeAlreadyExists:      ledger.IdempotencyConflict,
	connect.CodeFailedPrecondition: ledger.IllegalState,
	connect.CodeResourceExhausted:  ledger.QueueFull,
	connect.CodeUnauthenticated:    ledger.Unauthenticated,
	connect.CodePermissionDenied:   ledger.PermissionDenied,
	connect.CodeUnavailable:        ledger.Unavailable,
	connect.CodeDeadlineExceeded:   ledger.OutcomeUnknown,
	connect.CodeDataLoss:           ledger.Corrupt,
}

// handledAs returns the reason that decides whether to retry, and whether the outcome is known. That is the error's
// own, unless it comes from a newer server and this client does not know it.
func (e *Error) handledAs() ledger.Code {
	reason := e.Reason()

	// Info gives every unknown reason ClassInternal.
	known := reason.Info().Class != ledger.ClassInternal || reason == ledger.Internal || reason == ledger.Corrupt
	if known {
		return reason
	}
	return cmp.Or(standIns[e.Code], ledger.Internal)
}

// commandHandledAs is like [Error.handledAs] for a command of a batch.
func commandHandledAs(rejected *cofferv1.CommandError) ledger.Code {
	e := Error{Code: statusOf(rejected), Detail: rejected.GetDetail()}
	return e.handledAs()
}

func statusOf(rejected *cofferv1.CommandError) connect.Code {
	code := connect.CodeUnknown
	_ = code.UnmarshalText([]byte(rejected.GetCode())) // unrecognized codes remain CodeUnknown
	return code
}
