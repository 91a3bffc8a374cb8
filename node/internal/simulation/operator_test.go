package simulation

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	currency = "BRL"
	// plenty is more than all customers of a seed can spend.
	plenty = 10_000_000

	shippingBudget = "SHIPPING"
	couponBudget   = "COUPONS"
	// scarceBudget has little money and a limit per customer, and the operator keeps changing it.
	scarceBudget  = "WELCOME"
	customerLimit = "per-customer"
)

// budget is the operator's record of a budget.
type budget struct {
	funded int64
	// forgiving is true if a late payment must succeed: the policy reclaims, and funds and limits are ample.
	forgiving bool
}

// operator changes budgets and limits while customers use them.
type operator struct {
	changes int
	frozen  bool
	// mostUses is the highest maximum that customerLimit ever had.
	mostUses int64
}

func latePolicy(a *agent) cofferv1.LateCommit {
	return pick(a, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, cofferv1.LateCommit_LATE_COMMIT_RECLAIM,
		cofferv1.LateCommit_LATE_COMMIT_REJECT, cofferv1.LateCommit_LATE_COMMIT_CASE)
}

func startOperator(a *agent) {
	op := &operator{mostUses: 1}
	must(a, (*api).CreateLimit, &cofferv1.Limit{Limit: customerLimit, By: []string{"customer"}, Max: new(op.mostUses)})
	a.createBudget(shippingBudget, plenty)
	a.createBudget(couponBudget, plenty)
	a.createBudget(scarceBudget, 3000, customerLimit)
	if a.has("approvals", 40) {
		requireApprovals(a)
	}
	if a.has("budget changes", 70) {
		a.spawn("operator", a.home, roleOperator, func(a *agent) {
			for range 5 {
				a.pause(time.Second, arrivalPeriod/3)
				op.change(a)
			}
			if op.frozen {
				op.toggleFreeze(a)
			}
		})
	}
	if a.has("early repairs", 40) {
		a.every(15*time.Second, "early repairs", a.home, roleOperator, func(a *agent) {
			for _, c := range a.openCases() {
				if a.faulty.Load() {
					a.repair(c)
				}
			}
		})
	}
	a.checks = append(a.checks, checkFunds, op.checkLimit)
	a.preparations = append(a.preparations, makeRoom)
}

func (a *agent) createBudget(name string, funds int64, limits ...string) {
	policy := &cofferv1.BudgetPolicy{LateCommit: latePolicy(a)}
	a.tell("", "%s has the policy %s", name, policy.GetLateCommit())
	must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: name, Currency: currency, Buckets: pick[uint32](a, 1, 1, 3), Policy: policy, Limits: limits})
	a.budgets[name] = &budget{forgiving: funds == plenty && policy.GetLateCommit() == cofferv1.LateCommit_LATE_COMMIT_RECLAIM}
	a.fund(name, funds, "initial")
}

func (a *agent) fund(name string, amount int64, key string) {
	must(a, (*api).FundBudget, &cofferv1.FundBudgetRequest{Budget: name, AmountMinor: amount, Currency: currency, IdempotencyKey: name + " " + key})
	a.budgets[name].funded += amount
}

func (op *operator) key() string {
	op.changes++
	return fmt.Sprint("change-", op.changes)
}

func (op *operator) change(a *agent) {
	a.counts["budget and limit changes"]++
	switch a.rng.IntN(6) {
	case 0:
		a.fund(scarceBudget, a.between(100, 2000), op.key())
	case 1:
		request := &cofferv1.DefundBudgetRequest{Budget: scarceBudget, AmountMinor: a.between(100, 1000), Currency: currency, IdempotencyKey: op.key()}
		if _, refused := send(a, (*api).DefundBudget, request, ledger.InsufficientBudget); refused == "" {
			a.budgets[scarceBudget].funded -= request.GetAmountMinor()
		}
	case 2:
		op.toggleFreeze(a)
	case 3:
		must(a, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{Budget: scarceBudget, IdempotencyKey: op.key(), Policy: &cofferv1.BudgetPolicy{LateCommit: latePolicy(a)}})
	case 4:
		name := pick(a, couponBudget, scarceBudget)
		buckets := read(a, (*api).GetBudget, name).GetBudget().GetBuckets()%4 + 1
		must(a, (*api).ReshardBudget, &cofferv1.ReshardBudgetRequest{Budget: name, Buckets: buckets, IdempotencyKey: op.key()})
	case 5:
		uses := a.between(0, 2)
		op.mostUses = max(op.mostUses, uses)
		must(a, (*api).UpdateLimit, &cofferv1.UpdateLimitRequest{Limit: customerLimit, Max: &uses})
	}
}

func (op *operator) toggleFreeze(a *agent) {
	if op.frozen = !op.frozen; op.frozen {
		must(a, (*api).FreezeBudget, &cofferv1.FreezeBudgetRequest{Budget: scarceBudget, IdempotencyKey: op.key()})
	} else {
		must(a, (*api).UnfreezeBudget, &cofferv1.UnfreezeBudgetRequest{Budget: scarceBudget, IdempotencyKey: op.key()})
	}
}

// checkFunds requires that no budget was oversold, and that each has exactly the money that the operator gave it.
func checkFunds(a *agent) {
	for _, name := range []string{shippingBudget, couponBudget, scarceBudget} {
		if b := a.balances(name); b.GetFundedMinor() != a.budgets[name].funded || b.GetAvailableMinor() < 0 {
			a.fail("operator", "%s was funded with %d, but has %v", name, a.budgets[name].funded, b)
		}
	}
}

// checkLimit requires that the limit has counted exactly the benefits that are spent, and never more than it allowed.
func (op *operator) checkLimit(a *agent) {
	uses := map[string]int64{}
	for _, acc := range a.accounts {
		if acc.books.spent[scarceBudget] > 0 {
			uses[acc.customer]++
		}
	}
	for _, customer := range customers {
		usage := read(a, (*api).GetLimitUsage, &cofferv1.GetLimitUsageRequest{Limit: customerLimit, Attributes: map[string]string{"customer": customer}}).GetUsage()
		if counted := usage.GetMax() - usage.GetLeft(); uses[customer] > op.mostUses || counted != uses[customer] {
			a.fail("operator", "%s has %d benefits of %s; the limit counts %d and allowed %d", customer, uses[customer], scarceBudget, counted, op.mostUses)
		}
	}
}

// requireApprovals makes large refunds and fundings, and all reclaims, wait for a second person, who approves everything.
func requireApprovals(a *agent) {
	must(a, (*api).SetApprovalPolicy, &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{
		{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, AboveMinor: 300},
		{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM},
		{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_SETTLE_PAYMENT},
		{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND, Currency: guardedCurrency, AboveMinor: guardedFunds},
	}})
	approve := func(c *api, ctx context.Context, r *cofferv1.ApproveRequest) (*cofferv1.ApproveResponse, error) {
		return c.Approve(ctx, r.GetApprovalId(), r.GetVersion(), "looks right")
	}
	a.every(scanInterval, "approver", a.home, roleApprover, func(a *agent) {
		for _, r := range read(a, (*api).ListApprovals, &cofferv1.ListApprovalsRequest{State: cofferv1.ApprovalState_APPROVAL_STATE_OPEN}).GetApprovals() {
			// A request that the ledger cannot apply yet stays listed. If it never ends, its case is reported.
			for _, a.role = range []string{roleApprover, roleSecondApprover}[:r.GetPeople()] {
				_, err := attempt(a, approve, &cofferv1.ApproveRequest{ApprovalId: r.GetApprovalId(), Version: r.GetVersion()})
				a.tell(r.GetOrderId(), "approve %s of %s: %s", r.GetOperation(), r.GetBenefitKey(), verdict(err))
			}
			a.counts["approvals"]++
		}
	})
}

// makeRoom adds the funds and limit allowance that repairs may need.
func makeRoom(a *agent) {
	a.fund(scarceBudget, plenty, "for repairs")
	must(a, (*api).UpdateLimit, &cofferv1.UpdateLimitRequest{Limit: customerLimit, Max: proto.Int64(1000)})
}

// remedyAll works through the open cases of all sites, and returns how many of them it acted on.
func (a *agent) remedyAll() (acted int) {
	for _, s := range a.sites {
		for _, c := range a.at(s).openCases() {
			a := a.at(s)
			a.topic = c.GetOrderId()
			if remedy := a.remedies[c.GetKind()]; remedy != nil {
				remedy(a, c)
				acted++
			} else if a.repair(c) {
				acted++
			}
		}
	}
	return acted
}

// repair sends a case's suggested command without reviewing it. The oracle checks the result.
func (a *agent) repair(c *cofferv1.Case) (sent bool) {
	command := read(a, (*api).GetCase, c.GetCaseId()).GetRepair()
	if command == nil {
		return false
	}
	_, err := attempt(a, execute, command)
	a.tell(c.GetOrderId(), "repair %s: %s: %s", c.GetCaseId(), describe(command), verdict(err))
	a.counts["repairs"]++
	return true
}
