package blackbox

import (
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestProposalWithAQuoteRequiresFormat4(t *testing.T) {
	t.Parallel()
	s := storetest.NewAtFormat(t, schema.Format3)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 10))
	commit := on(ledger.OpCommit, "a", "p", 0)
	commit.By = ledger.Caller{Person: "assistant", Proposes: true}
	commit.Quote = &ledger.Quote{Lines: []ledger.QuoteLine{{ID: "hat", Quantity: 1, Amount: 10}}}
	s.Refused(ledger.UpgradeRequired, commit)
	if r, err := s.Approvals.Get(t.Context(), "t1", approval.IDOf(&commit)); !errors.Is(err, &ledger.Rejection{Code: ledger.ApprovalNotFound}) {
		t.Errorf("the refused proposal is stored: %+v, %v", r, err)
	}
	s.RaiseFormat()
	s.Refused(ledger.ApprovalRequired, commit)
	s.Audit()
}
