package views

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func TestCallsInWords(t *testing.T) {
	last := time.Date(2026, 3, 1, 12, 3, 4, 0, time.UTC)
	for _, tc := range []struct {
		c    schema.Calls
		want string
	}{
		{
			schema.Calls{CallKey: schema.CallKey{Op: ledger.OpCommit, ID: "p-1"}, Count: 3, Last: last},
			"commit (payment p-1) sent again 3 times until 2026-03-01 12:03:04.000 UTC; got the original response",
		},
		{
			schema.Calls{CallKey: schema.CallKey{Op: ledger.OpCharge}, Count: 1, Last: last, Correlations: []string{"c-2", "c-1"}},
			"charge sent again; got the original response; correlation id c-2, c-1",
		},
		{
			schema.Calls{CallKey: schema.CallKey{Op: ledger.OpReverse, ID: "r-1", Reason: ledger.RefundExceedsCommit}, Count: 2, Last: last, Detail: "amount_minor 9 is too much"},
			"refund r-1 refused 2 times until 2026-03-01 12:03:04.000 UTC: REFUND_EXCEEDS_COMMITTED, amount_minor 9 is too much",
		},
		{
			schema.Calls{CallKey: schema.CallKey{Op: ledger.OpReinstate, ID: "r-1", Reason: ledger.RefundNotFound}, Count: 1, Last: last, Detail: "there is none"},
			"undoing refund r-1 refused: REFUND_NOT_FOUND, there is none",
		},
		{
			schema.Calls{CallKey: schema.CallKey{Op: ledger.OpCommit, Reason: ledger.OutcomeUnknown}, Count: 1, Last: last, Detail: "the store did not say"},
			"commit sent, outcome unknown to the caller: OUTCOME_UNKNOWN, the store did not say",
		},
	} {
		if got := describeCalls(&tc.c); got != tc.want {
			t.Errorf("%+v\nis told as %q\nwant       %q", tc.c, got, tc.want)
		}
	}
}
