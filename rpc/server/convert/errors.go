package convert

import (
	"context"
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// wireCodes maps domain error classes to status codes. The documentation of package rpc/server gives the reasons.
var wireCodes = map[ledger.Class]connect.Code{
	ledger.ClassInvalid:         connect.CodeInvalidArgument,
	ledger.ClassNotFound:        connect.CodeNotFound,
	ledger.ClassConflict:        connect.CodeAlreadyExists,
	ledger.ClassState:           connect.CodeFailedPrecondition,
	ledger.ClassExhausted:       connect.CodeResourceExhausted,
	ledger.ClassRetry:           connect.CodeUnavailable,
	ledger.ClassUnknown:         connect.CodeDeadlineExceeded,
	ledger.ClassUnauthenticated: connect.CodeUnauthenticated,
	ledger.ClassDenied:          connect.CodePermissionDenied,
	ledger.ClassInternal:        connect.CodeInternal,
}

// codeOf returns the status code for a rejection. Corruption has its own code, so that alerts can distinguish it from
// a bug.
func codeOf(c ledger.Code) connect.Code {
	if c == ledger.Corrupt {
		return connect.CodeDataLoss
	}
	if code, ok := wireCodes[c.Info().Class]; ok {
		return code
	}
	return connect.CodeInternal
}

// DetailOf converts a rejection to an ErrorDetail, omitting its cause.
func DetailOf(r *ledger.Rejection) *cofferv1.ErrorDetail {
	d := &cofferv1.ErrorDetail{
		Reason: string(r.Code), Message: Text(r.Message), Next: r.Advice(),
		Field: Text(r.Field), Value: Text(r.Value), Limit: Text(r.Limit),
		DifferingFields: r.Fields, State: r.State, Attempt: r.Attempt,
		RequestedMinor: r.Requested, AvailableMinor: r.Available, Replayed: r.Replayed, RetryAfterMs: milliseconds(r.RetryAfter),
		Limits: limitUsages(r.Limits), ApprovalId: r.Approval, Address: r.Address, Region: r.Region, Currency: r.Currency,
		Flood: r.Flood,
	}
	d.Benefits = refusalMessages(r.Refusals)
	if r.Code == ledger.OrderPaid {
		d.PaidRevision, _ = strconv.ParseUint(r.Value, 10, 64)
	}
	if r.Spent != nil {
		d.Spent = ResultOf(r.Spent)
	}
	return d
}

// milliseconds converts a retry delay to milliseconds. It rounds up, so that clients never retry too early.
func milliseconds(d time.Duration) uint32 {
	return uint32(min(max(0, (d+time.Millisecond-1)/time.Millisecond), math.MaxUint32))
}

// Text replaces invalid UTF-8 in s, so that a protobuf message can carry it.
func Text(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// RejectionOf returns the rejection in err's chain, or wraps err in an INTERNAL rejection.
func RejectionOf(err error) *ledger.Rejection {
	var r *ledger.Rejection
	if errors.As(err, &r) {
		return r
	}
	return &ledger.Rejection{Code: ledger.Internal, Message: "internal server error", Cause: err}
}

// WireError converts a handler's error to the error that the caller receives. Rejections keep their reason and
// details, and local transport errors pass through. Other errors expose only their status code.
func WireError(ctx context.Context, err error) *connect.Error {
	var r *ledger.Rejection
	var connectErr *connect.Error
	switch {
	case errors.As(err, &r):
	case errors.As(err, &connectErr) && !connectErr.IsRemote():
		return connectErr
	case errors.Is(err, context.Canceled) && ctx.Err() != nil:
		return connect.NewError(connect.CodeCanceled, "the call was cancelled").WithCause(err)
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil:
		return connect.NewError(connect.CodeDeadlineExceeded, "the call's deadline has passed").WithCause(err)
	default:
		r = RejectionOf(err)
	}
	e := connect.NewError(codeOf(r.Code), Text(r.Error())).WithCause(err)
	detail, packErr := connectproto.NewErrorDetail(DetailOf(r))
	if packErr != nil {
		return e.WithCause(errors.Join(err, packErr))
	}
	return e.WithDetail(detail)
}

// CommandError converts the rejection of a command in a batch.
func CommandError(r *ledger.Rejection) *cofferv1.CommandError {
	return &cofferv1.CommandError{Code: codeOf(r.Code).String(), Detail: DetailOf(r)}
}

// Within returns a copy of r whose field path is prefixed with field, such as "commands[3]". It copies because
// rejections may be shared.
func Within(field string, r *ledger.Rejection) *ledger.Rejection {
	inner := *r
	switch {
	case inner.Field == "":
	case strings.HasPrefix(inner.Field, "commands["): // already prefixed
	default:
		inner.Field = field + "." + inner.Field
	}
	return &inner
}
