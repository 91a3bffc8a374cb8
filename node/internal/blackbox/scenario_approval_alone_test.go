package blackbox

import (
	"context"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Rules that need more approvers than exist are rejected, since they would block everything, including changes to the
// rules.
func TestScenarioRulesForMorePeopleThanThereAre(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		_, err := o.client.SetApprovalPolicy(context.Background(), &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{
			{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_CLOSE, People: 3},
			{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND, Roles: []string{"operator"}},
		}})
		if d := o.refused(err, ledger.InvalidArgument); d.GetField() != "rules" || d.GetValue() != "3 people" || d.GetLimit() != "2, the number of other people who have a token with their name and role operator" {
			t.Errorf("%v", d)
		}
	})
}

// Compensation of a failed saga is not attributed to the user who started the saga.
func TestScenarioNobodyHadTheSagaUndone(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.ok(o.client.Reserve(context.Background(), reserve("spring", "o-1", 30000)))
		o.begin("g-1", "", `{"name":"pay","command":"commit","with":{"order_id":"o-1","benefit_key":"coupon:A"}},
			{"name":"more","command":"reserve","with":{"order_id":"o-2","benefit_key":"coupon:A","budget":"spring","amount_minor":100001,"currency":"BRL","ttl":"1h"}}`)
		g := o.becomes("g-1", func(g *cofferv1.Saga) bool { return strings.Contains(g.GetSteps()[0].GetError(), "APPROVAL_REQUIRED") })
		_, id, _ := strings.Cut(g.GetSteps()[0].GetError(), "request ")
		if r := o.request(id[:16]); len(r.GetProposers()) != 0 || r.GetPeople() != 2 {
			t.Errorf("%v", r)
		}
	})
}

// An approval is invalid for another amount, after the reservation has changed, and on second use.
func TestScenarioGivenApprovalIsVoidAfterAChange(t *testing.T) {
	t.Parallel()
	o := openOffice(t)
	o.budget("spring", 1, 100000, nil)
	o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, AboveMinor: 10000, Currency: "BRL", People: 2})
	o.paid("o-1", 50000)
	id := o.waits("ana", refund("o-1", "r-1", 20000)).GetApprovalId()
	for _, change := range []func(){
		func() { o.waits("ana", refund("o-1", "r-1", 30000)) },
		func() { o.ok(o.client.Reverse(t.Context(), refund("o-1", "r-0", 100))) },
	} {
		seen := o.request(id)
		for range 2 {
			if res, err := o.approve("ben", seen); err != nil || len(res.GetApproval().GetApprovers()) != 1 {
				t.Fatalf("%v, %v", res, err)
			}
		}
		change()
		for _, who := range []string{"carla", "ben"} {
			_, err := o.approve(who, seen)
			o.refused(err, ledger.ApprovalChanged)
		}
		if r := o.request(id); len(r.GetApprovers()) != 0 {
			t.Errorf("after the change: %v", r)
		}
	}
	o.expect("spring", 100000, 50100, 0, 50000, 100)
	o.audit()
}

// A request for a different amount ends a rejection. The first amount can then be requested again, and approvers see
// the earlier rejection.
func TestScenarioRejectedAmountIsAskedForAgain(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.paid("o-1", 50000)
		first := o.waits("ana", refund("o-1", "r-1", 20000))
		if _, err := o.as("carla").Reject(t.Context(), first.GetApprovalId(), first.GetVersion(), "no receipt"); err != nil {
			t.Fatal(err)
		}
		o.refused(lastError(o.as("ana").Reverse(t.Context(), refund("o-1", "r-1", 20000))), ledger.ApprovalRejected)
		o.waits("ana", refund("o-1", "r-1", 20001))
		again := o.waits("ana", refund("o-1", "r-1", 20000))
		if no := again.GetStory()[1]; no.GetPerson() != "carla" || no.GetReason() != "no receipt" || no.GetAmountMinor() != 20000 {
			t.Errorf("the story has lost the rejection: %v", again)
		}
		o.refused(lastError(o.approve("ben", first)), ledger.ApprovalChanged)
		o.refused(lastError(o.approve("ana-phone", again)), ledger.PermissionDenied)
		o.expect("spring", 100000, 50000, 0, 50000, 0)
	})
}
