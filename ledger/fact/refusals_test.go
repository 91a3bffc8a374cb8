package fact

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

func TestRejectedAmountIsInMajorUnits(t *testing.T) {
	t.Parallel()
	r := &ledger.Rejection{Code: ledger.RefundExceedsCommit, Field: "amount_minor", Value: "30000", Limit: "1150", Message: "is too large"}
	const want = "REFUND_EXCEEDS_COMMITTED: amount 300.00 USD is too large (allowed: 11.50 USD)"
	if got := money.Reword(rejectionText(r), "USD"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
