package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A manual transfer to another region is subject to the defund rule, even if its key looks like an automatic one.
func TestShareSentByHandNeedsApproval(t *testing.T) {
	t.Parallel()
	o, id := openOffice(t), ledger.ParseBudget("default", "spring")
	o.budget("spring", 1, 1000, &cofferv1.BudgetPolicy{Region: "eu"})
	o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_DEFUND, AboveMinor: 100})
	if _, err := o.client.SetRegion(t.Context(), "us", "https://us.example"); err != nil {
		t.Fatal(err)
	}
	if err := o.store.Regions.Heard(t.Context(), id, region.Share{Region: "us", Currency: "BRL", State: ledger.BudgetOpen}); err != nil {
		t.Fatal(err)
	}
	left := int64(1000)
	for _, key := range []string{"more-for-us", ledger.Levelling(id, "eu", "us", 300).ID} {
		send := &cofferv1.SendShareRequest{Budget: "spring", ToRegion: "us", AmountMinor: 300, IdempotencyKey: key}
		r := o.request(o.refused(lastError(o.as("ana").SendShare(t.Context(), send)), ledger.ApprovalRequired).GetApprovalId())
		o.refused(lastError(o.approve("ana-phone", r)), ledger.PermissionDenied)
		o.expect("spring", left, left, 0, 0, 0)
		if _, err := o.approve("carla", r); err != nil {
			t.Fatal(err)
		}
		// Resending a transfer that the other region lost moves no funds and needs no approval.
		if res, err := o.as("ana").SendShare(t.Context(), send); err != nil || !res.GetReplayed() {
			t.Errorf("%s, sent again: %v, %v", key, res, err)
		}
		left -= 300
		o.expect("spring", left, left, 0, 0, 0)
	}
	o.audit()
}

// As documented, a registered region is trusted: funds arriving from it need no approval.
func TestMoneyOfAKnownRegionMeetsNoRule(t *testing.T) {
	t.Parallel()
	testRegions := openRegions(t, 1000, "us", "eu")
	us, eu := testRegions[0], testRegions[1]
	p := approval.Policy{Tenant: "default", Rules: []approval.Rule{{Op: ledger.OpFund}}}
	if _, err := eu.store.Approvals.SetPolicy(t.Context(), p, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	if _, err := eu.client.SetRegion(t.Context(), "us", us.url); err != nil {
		t.Fatal(err)
	}
	us.heard()
	if _, err := us.send("eu", 300, "k"); err != nil {
		t.Fatal(err)
	}
	if err := us.transferScanner.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	eu.expect("SPRING", 300, 300, 0, 0, 0)
}
