package client

import (
	"testing"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
)

// A newer server may give a reason that this client does not know. The status code then says what has happened.
func TestUnknownReasonFollowsItsStatus(t *testing.T) {
	type outcome struct{ retry, unknown, settlesLostTry bool }
	refusal := outcome{settlesLostTry: true}
	lost := localRejection(connect.CodeDeadlineExceeded, &ledger.Rejection{Code: ledger.OutcomeUnknown})

	for status, want := range map[connect.Code]outcome{
		connect.CodeFailedPrecondition: refusal,
		connect.CodeInvalidArgument:    refusal,
		connect.CodeNotFound:           refusal,
		connect.CodeAlreadyExists:      refusal,
		connect.CodeResourceExhausted:  refusal,
		connect.CodePermissionDenied:   {},
		connect.CodeUnavailable:        {retry: true},
		connect.CodeDeadlineExceeded:   {retry: true, unknown: true},
		connect.CodeInternal:           {unknown: true},
	} {
		result := localRejection(status, &ledger.Rejection{Code: "A_NEW_REASON"})
		class := classify(rejectionError(result.GetError()), true)

		got := outcome{class.retry, class.unknown, !class.unknown && mergeResult(lost, result) == result}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", status, got, want)
		}
		if reason := class.err.Reason(); reason != "A_NEW_REASON" {
			t.Errorf("%s: the reason is %q", status, reason)
		}
	}
}
