package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ErrOutcomeUnknown indicates that a command may or may not have taken effect. Test for it with [errors.Is], then
// send the same command again or call [Client.Resolve].
var ErrOutcomeUnknown = errors.New("the outcome is unknown: send the same command again, or resolve it")

// Error is the error returned by a failed call.
type Error struct {
	// Code is the Connect status code.
	Code connect.Code
	// Detail describes why the server rejected the call. It is nil if no Coffer server responded, for example after a
	// connection failure.
	Detail *cofferv1.ErrorDetail
	// Attempts is the number of times the call was sent.
	Attempts int
	// Unknown reports whether the command may have taken effect.
	Unknown bool
	// Cause is the error of the last attempt.
	Cause error
	// Before is the error of the second-to-last attempt. It is set if the call's context ended during the last
	// attempt, because Cause then says little about why the call failed.
	Before error
}

// Error returns a description that includes the server's message, if any.
func (e *Error) Error() string {
	var b strings.Builder
	if e.Cause != nil {
		b.WriteString(message(e.Cause))
	} else {
		b.WriteString(e.Code.String())
	}
	if e.Before != nil {
		b.WriteString("; previous error: ")
		b.WriteString(message(e.Before))
	}
	if e.Attempts > 1 {
		fmt.Fprintf(&b, " (sent %d times)", e.Attempts)
	}
	if e.Unknown && e.Reason() != ledger.OutcomeUnknown {
		b.WriteString("; ")
		b.WriteString(ErrOutcomeUnknown.Error())
	}
	return b.String()
}

// message returns err's message without the status code prefix.
func message(err error) string {
	var connectErr *connect.Error
	if errors.As(err, &connectErr) && connectErr.Message() != "" {
		return connectErr.Message()
	}
	return err.Error()
}

// Unwrap returns Cause and, if set, Before.
func (e *Error) Unwrap() []error {
	if e.Before == nil {
		return []error{e.Cause}
	}
	return []error{e.Cause, e.Before}
}

// Is reports whether e matches target: [ErrOutcomeUnknown] if e.Unknown is set, or a *ledger.Rejection with the same
// code.
func (e *Error) Is(target error) bool {
	if target == ErrOutcomeUnknown {
		return e.Unknown
	}
	r, ok := target.(*ledger.Rejection)
	return ok && e.Detail != nil && r.Code == e.Reason()
}

// Reason returns the machine-readable error code, or "" if no Coffer server responded.
func (e *Error) Reason() ledger.Code { return ledger.Code(e.Detail.GetReason()) }

// ApprovalID returns the ID of the call's pending (APPROVAL_REQUIRED) or rejected approval request, or "" if it has
// none.
func (e *Error) ApprovalID() string { return e.Detail.GetApprovalId() }

// Address returns the base URL of the order's region if the reason is WRONG_REGION, and "" otherwise.
func (e *Error) Address() string { return e.Detail.GetAddress() }

// Region returns the name of the other region that has the call's order, wallet or code, or "".
func (e *Error) Region() string { return e.Detail.GetRegion() }

// Limits returns the limits that the command would exceed, if the reason is LIMIT_REACHED.
func (e *Error) Limits() []*cofferv1.LimitUsage { return e.Detail.GetLimits() }

// ReasonOf returns the error code of the *[Error] in err's chain, or "" if there is none.
func ReasonOf(err error) ledger.Code {
	var e *Error
	if errors.As(err, &e) {
		return e.Reason()
	}
	return ""
}

// errorClass classifies the error of one attempt.
type errorClass struct {
	err *Error
	// retry is set if a retry is safe and may succeed.
	retry bool
	// unknown is set if the attempt may have taken effect.
	unknown bool
	// accessErr is set if the error concerns credentials or the connection rather than the request's content.
	accessErr bool
}

// classify classifies the error of one attempt. ctxLive is true if the call's context is not done; a deadline error
// then means that only this attempt timed out, and the call can be retried.
func classify(err error, ctxLive bool) errorClass {
	e := &Error{Code: connect.CodeOf(err), Cause: err}
	var connectErr *connect.Error
	if errors.As(err, &connectErr) {
		for _, d := range connectErr.Details() {
			if m, decodeErr := connectproto.UnmarshalErrorDetail(d); decodeErr == nil {
				if detail, ok := m.(*cofferv1.ErrorDetail); ok {
					e.Detail = detail
				}
			}
		}
	} else if errors.Is(err, context.DeadlineExceeded) {
		e.Code = connect.CodeDeadlineExceeded
	} else if errors.Is(err, context.Canceled) {
		e.Code = connect.CodeCanceled
	}
	if e.Detail != nil {
		return classifyReason(e)
	}
	var cert *tls.CertificateVerificationError
	if errors.As(err, &cert) || errors.Is(err, http.ErrSchemeMismatch) || errors.Is(err, errRedirected) {
		return errorClass{err: e, accessErr: true} // nothing was applied, and a retry would fail the same way
	}
	switch e.Code {
	case connect.CodeInvalidArgument, connect.CodeUnimplemented, connect.CodeNotFound, connect.CodePermissionDenied,
		connect.CodeUnauthenticated, connect.CodeFailedPrecondition, connect.CodeAlreadyExists, connect.CodeOutOfRange,
		connect.CodeResourceExhausted:
		return errorClass{err: e, accessErr: e.Code == connect.CodeUnauthenticated} // rejected by a proxy or before sending
	default:
		return errorClass{err: e, retry: ctxLive, unknown: !neverSent(err)}
	}
}

// classifyReason classifies an error that a Coffer server returned, by the reason in its detail.
func classifyReason(e *Error) errorClass {
	reason := e.handledAs()
	switch reason.Info().Class {
	case ledger.ClassRetry:
		return errorClass{err: e, retry: true}
	case ledger.ClassUnknown:
		return errorClass{err: e, retry: true, unknown: true}
	case ledger.ClassInternal:
		// Corruption is detected before any write; other internal errors may occur after the commit.
		return errorClass{err: e, unknown: reason != ledger.Corrupt}
	case ledger.ClassUnauthenticated, ledger.ClassDenied:
		return errorClass{err: e, accessErr: true}
	default:
		return errorClass{err: e}
	}
}

// neverSent reports whether err shows that the request never left the client.
func neverSent(err error) bool {
	var op *net.OpError
	var dns *net.DNSError
	return errors.Is(err, errNotSent) || errors.As(err, &dns) || (errors.As(err, &op) && op.Op == "dial")
}
