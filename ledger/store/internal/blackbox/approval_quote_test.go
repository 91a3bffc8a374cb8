package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestProposalWithAQuoteWaits(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 10))
	commit := on(ledger.OpCommit, "a", "p", 0)
	commit.By = ledger.Caller{Person: "assistant", Proposes: true}
	commit.Quote = &ledger.Quote{Lines: []ledger.QuoteLine{{ID: "hat", Quantity: 1, Amount: 10}}}
	s.Refused(ledger.ApprovalRequired, commit)
	s.Audit()
}
