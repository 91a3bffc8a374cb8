package blackbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (l *testRegion) ShareCode(ctx context.Context, id ledger.BudgetID, name string) (confirmed, unconfirmed []string, err error) {
	return l.shares.ShareCode(ctx, id, name)
}

func everywhere(code string, terms *cofferv1.CodeTerms) *cofferv1.CreateCodeRequest {
	return &cofferv1.CreateCodeRequest{Budget: "SPRING", Code: code, Terms: terms, AllRegions: true}
}

func (l *testRegion) offerEverywhere(code string, terms *cofferv1.CodeTerms) *cofferv1.RegionConfirmations {
	l.Helper()
	return answered(l.client.CreateCode(l.Context(), everywhere(code, terms)))(l.world).GetRegions()
}

func (l *testRegion) coupon(code string) *cofferv1.Coupon {
	l.Helper()
	return answered(l.client.GetCode(l.Context(), &cofferv1.GetCodeRequest{Code: code}))(l.world).GetCoupon()
}

func (l *testRegion) listed() []string {
	l.Helper()
	return answered(l.store.Definition(l.Context(), ledger.ParseBudget("default", "SPRING")))(l.world).Limits
}

func (l *testRegion) requireApproval(ops ...ledger.Op) {
	l.Helper()
	p := approval.Policy{Tenant: "default"}
	for _, op := range ops {
		p.Rules = append(p.Rules, approval.Rule{Op: op})
	}
	answered(l.store.Approvals.SetPolicy(l.Context(), p, ledger.Caller{Person: "ana"}))(l.world)
}

// approveOnlyRequest lets two people approve the one open request, which must be for op.
func (l *testRegion) approveOnlyRequest(op ledger.Op) {
	l.Helper()
	open, _, err := l.store.Approvals.List(l.Context(), "default", approval.Open, db.Page{})
	if err != nil || len(open) != 1 || open[0].Command.Op != op {
		l.Fatalf("the open requests are %v, %v, want one for %s", open, err, op)
	}

	for _, person := range []string{"ben", "carla"} {
		vote := &approval.Vote{Person: person, Roles: []string{"approver"}, Version: open[0].Version}
		answered(l.store.Approvals.Vote(l.Context(), "default", open[0].ID, vote))(l.world)
	}
}

func TestCodeIsCreatedOnce(t *testing.T) {
	t.Parallel()
	all := openRegions(t, 90_000, "eu", "us", "ap")
	eu, us, ap := all[0], all[1], all[2]
	terms := &cofferv1.CodeTerms{Uses: new(int64(30)), UsesPerCustomer: 1, Payload: `{"percent":20}`, Fold: true}

	ap.cut.Store(true)
	eu.confirmedBy(eu.offerEverywhere("Save-20", terms), "us", "ap")
	eu.updateCode(&cofferv1.UpdateCodeRequest{Code: "SAVE20", Paused: new(true)})
	ap.cut.Store(false)
	ap.poll()
	if c := ap.coupon("SAVE20"); !c.GetPaused() || !c.GetCopied() || c.GetCode() != "Save-20" || c.GetTerms().GetPayload() != terms.GetPayload() {
		t.Errorf("the late copy is %v", c)
	}

	ap.clock.Advance(time.Second)
	ap.updateCode(&cofferv1.UpdateCodeRequest{Code: "SAVE20", Paused: new(false)})
	passes(all...)
	eu.confirmedBy(eu.offerEverywhere("Save-20", terms), "ap,us", "")
	total := int64(0)
	for _, l := range all {
		total += l.coupon("SAVE20").GetTerms().GetUses()
		l.expectDifference("")
	}
	if total != 30 {
		t.Errorf("the regions have %d uses, want 30", total)
	}

	us.mustRedeem("SAVE20", "first", "home", "us", "customer", "c")
	us.refused(us.redeem("SAVE20", "second", "home", "us", "customer", "C"), ledger.CodeRefused)
	for _, l := range all {
		l.audit()
	}
}

func TestOnlyNewValidCodesAreCopied(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.offer("LOCAL", nil)
	eu.refused(lastError(eu.client.CreateCode(t.Context(), everywhere("LOCAL", nil))), ledger.CodeExists)

	cutOff(true, eu, us)
	eu.offerEverywhere("LEAKED", nil)
	eu.revoke("LEAKED")
	cutOff(false, eu, us)
	passes(eu, us)
	for _, code := range []string{"LOCAL", "LEAKED"} {
		us.refused(lastError(us.client.GetCode(t.Context(), &cofferv1.GetCodeRequest{Code: code})), ledger.CodeNotFound)
	}
}

func TestCodeThatCannotWorkEverywhereIsRejected(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	unique, local := everywhere(secretCode, nil), everywhere("SAVE20", nil)
	unique.Kind, local.Budget = cofferv1.CodeKind_CODE_KIND_UNIQUE, eu.budget("LOCAL", 1, 1000, nil)
	eu.refused(lastError(eu.client.CreateCode(t.Context(), unique)), ledger.InvalidArgument)
	eu.refused(lastError(eu.client.CreateCode(t.Context(), local)), ledger.InvalidArgument)

	five := &cofferv1.CodeTerms{Uses: new(int64(5))}
	for i := range region.MaxCodes {
		eu.offer(fmt.Sprint("CODE-", i), five)
	}
	eu.refused(lastError(eu.client.CreateCode(t.Context(), everywhere("ONE-MORE", five))), ledger.OperationLimit)
	eu.confirmedBy(eu.offerEverywhere("UNLIMITED", nil), "us", "")

	typo := &cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "TYPO", Terms: &cofferv1.CodeTerms{Uses: new(int64(0))}}
	if res := answered(us.client.CreateCode(t.Context(), typo))(us.world); res.GetProblem() == "" {
		t.Errorf("a code that has no uses anywhere gets no warning: %v", res)
	}
}

func TestCopyNeverReplacesACode(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	us.offerCode(&cofferv1.CreateCodeRequest{Budget: us.budget("LOCAL", 1, 1000, nil), Code: "SAVE20"})
	eu.confirmedBy(eu.offerEverywhere("SAVE20", nil), "", "us")
	us.expectDifference("code SAVE20 cannot be copied to region us")

	us.revoke("SAVE20")
	pollOnce(eu, us)
	us.expectDifference("")
	if c := us.coupon("SAVE20"); c.GetBudget() != "SPRING" {
		t.Errorf("once its text is free, the code is %v", c)
	}
}

func TestCodeCreatedInTwoRegionsOpensACase(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	cutOff(true, eu, us)
	for _, l := range []*testRegion{eu, us} {
		l.offerEverywhere("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(20))})
	}
	cutOff(false, eu, us)
	pollOnce(eu, us)
	us.expectDifference("was created in both regions")

	eu.updateCode(&cofferv1.UpdateCodeRequest{Code: "SAVE20", Uses: new(int64(20))})
	passes(eu, us)
	us.expectDifference("")
	if total := eu.coupon("SAVE20").GetTerms().GetUses() + us.coupon("SAVE20").GetTerms().GetUses(); total != 20 {
		t.Errorf("the regions have %d uses, want 20", total)
	}
}

func TestLimitIsCreatedOnce(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	vip := []*cofferv1.LimitException{{Attributes: map[string]string{"customer": "vip"}, Max: new(int64(2))}}
	first := &cofferv1.Limit{Limit: "first", Max: new(int64(10)), AllRegions: true}
	answered(eu.client.CreateLimit(t.Context(), first))(eu.world)
	answered(eu.client.CreateLimit(t.Context(), &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1)), Exceptions: vip, AllRegions: true}))(eu.world)
	list := &cofferv1.UpdateBudgetRequest{Budget: "SPRING", IdempotencyKey: "k", Limits: &cofferv1.BudgetLimits{Names: []string{"first", "once"}}}
	answered(eu.client.UpdateBudget(t.Context(), list))(eu.world)

	passes(eu, us)
	if got := us.listed(); !slices.Equal(got, []string{"first", "once"}) {
		t.Fatalf("us lists %v", got)
	}
	if res := answered(eu.client.CreateLimit(t.Context(), first))(eu.world); !res.GetReplayed() {
		t.Errorf("creating the limit again gives %v", res)
	}

	served := 0
	for i, customer := range []string{"c", "c", "vip", "vip", "vip"} {
		if us.order(fmt.Sprint("o", i), "customer", customer) == nil {
			served++
		}
	}
	if served != 3 {
		t.Errorf("%d orders were served, want 1 of c and 2 of vip", served)
	}

	for i := range 20 {
		pollOnce(eu, us)
		if us.order(fmt.Sprint("new-", i), "customer", fmt.Sprint(i)) == nil {
			served++
		}
	}
	if served != 10 {
		t.Errorf("%d orders were served, want 10", served)
	}
	us.expectDifference("")
	us.audit()
}

func TestCopyOfALimitWaitsForApproval(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	us.requireApproval(ledger.OpLimit, ledger.OpUpdate)
	eu.limit(&cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1)), AllRegions: true})

	passes(eu, us)
	us.refused(lastError(us.client.GetLimit(t.Context(), "once")), ledger.LimitNotFound)
	us.approveOnlyRequest(ledger.OpLimit)

	passes(eu, us)
	if got := us.listed(); len(got) != 0 {
		t.Fatalf("without approval, us lists %v", got)
	}
	us.approveOnlyRequest(ledger.OpUpdate)

	passes(eu, us)
	if got := us.listed(); len(got) != 1 {
		t.Errorf("us lists %v", got)
	}
	us.expectDifference("")
	us.audit()
}

func TestCopyOpensNoWayAroundARule(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.limit(&cofferv1.Limit{Limit: "first", Max: new(int64(10)), AllRegions: true})
	eu.requireApproval(ledger.OpLimit)
	eu.offerEverywhere("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(20))})
	passes(eu, us)

	raiseCode := &cofferv1.UpdateCodeRequest{Code: "SAVE20", Uses: new(int64(1000))}
	raiseLimit := &cofferv1.UpdateLimitRequest{Limit: "first", Max: new(int64(1000))}
	us.refused(lastError(us.client.UpdateCode(t.Context(), raiseCode)), ledger.PermissionDenied)
	us.refused(lastError(us.client.UpdateLimit(t.Context(), raiseLimit)), ledger.PermissionDenied)
	us.confirmedBy(us.updateCode(&cofferv1.UpdateCodeRequest{Code: "SAVE20", Paused: new(true)}).GetRegions(), "eu", "")

	us.requireApproval(ledger.OpLimit)
	us.refused(lastError(us.client.UpdateCode(t.Context(), raiseCode)), ledger.ApprovalRequired)
}
