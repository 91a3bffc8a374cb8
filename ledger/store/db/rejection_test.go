package db_test

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

func TestRejectionNamesTheEngineError(t *testing.T) {
	for _, c := range []struct {
		err   error
		want  string
		after time.Duration
	}{
		{&kv.Error{Code: kv.CodeTimedOut, Note: "no response"}, "the store did not accept the command: transaction timed out (1031): no response", 50 * time.Millisecond},
		{&kv.TxError{Outcome: kv.Unknown, Cause: kv.ErrCommitUnknown}, "the store did not confirm whether the command took effect: commit outcome unknown (1021)", 50 * time.Millisecond},
		{kv.ErrThrottled, "the store did not accept the command: throttled (1051)", time.Second},
	} {
		if r := db.Rejection(c.err); r.Message != c.want || r.RetryAfter != c.after {
			t.Errorf("%q, retry after %s; want %q, %s", r.Message, r.RetryAfter, c.want, c.after)
		}
	}
}
