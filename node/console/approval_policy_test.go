package console_test

import (
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
)

// The approver of a policy change sees everything that weakens a rule, including the removal of all rules.
func TestApprovalsOfPolicies(t *testing.T) {
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	set := func(rules ...approval.Rule) {
		_, err := w.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: tenant, Rules: rules}, ledger.Caller{Person: "ana"})
		if err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.ApprovalRequired}) {
			t.Fatal(err)
		}
	}
	set(approval.Rule{Op: ledger.OpReverse, Roles: []string{"operator"}})
	set(approval.Rule{Op: ledger.OpReverse, Currency: "JPY", Roles: []string{"approver"}})
	b.open("approval?id=policy").has(t, "refund in JPY: 1 approval (approver) within")

	withdrawal := &approval.Vote{Person: "ana", Version: 1, Rejects: true, Reason: "another idea"}
	if _, err := w.Approvals.Vote(t.Context(), tenant, approval.PolicyID, withdrawal); err != nil {
		t.Fatal(err)
	}
	set()
	b.open("approval?id=policy").has(t, "only the requests of proposers need approval")
}
