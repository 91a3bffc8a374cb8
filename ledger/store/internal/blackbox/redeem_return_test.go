package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
)

// In the saved store, a redemption's request has expired, and was then reopened and granted. Format 5 did not link the grant
// to its order. A scanner that has read the expired request goes on.
func TestRedemptionGrantedBeforeFormat6IsNotReturned(t *testing.T) {
	t.Parallel()
	w := importWorld{openSaved(t, "unlinked-redemption"), t}

	expired := approval.Request{Command: onBudget(ledger.OpFund, "acme", "late", 30)}
	w.check(hooks.Of(w).ReturnRedemptions(t.Context(), []approval.Request{expired}))

	w.wantGrants("acme", "30 late=30")
	if got := w.Totals(budgetID("B")).Available; got != 70 {
		t.Errorf("the campaign has %d, want 70", got)
	}
}
