package console_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// comparePriced compares the order "priced" with an order file, and returns the form of the repair.
func (s *till) comparePriced(state cofferv1.OrderState, paid int64) (path string) {
	line := &cofferv1.OrderLine{OrderId: "priced", State: state, Currency: "BRL", PaidMinor: &paid, RefundedMinor: new(int64)}
	res, err := s.api.Reconcile(context.Background(), &cofferv1.ReconcileRequest{Grace: durationpb.New(0), Orders: []*cofferv1.OrderLine{line}})
	s.must(nil, err)
	return "repair-case?id=" + res.GetDifferences()[0].GetCaseId()
}

func TestLatePaymentOffersItsRepair(t *testing.T) {
	t.Parallel()
	s, support := openTill(t)
	rejecting := &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_REJECT}
	s.must(s.api.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "LATE", Currency: "BRL", Policy: rejecting}))
	s.must(s.api.FundBudget(t.Context(), &cofferv1.FundBudgetRequest{Budget: "LATE", AmountMinor: 1000, Currency: "BRL", IdempotencyKey: "late"}))
	s.must(s.api.HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{
		OrderId: "priced", Revision: 1, TotalMinor: new(int64(5000)), Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: "LATE", AmountMinor: 1000}},
	}))
	s.must(s.api.ReleaseOrder(t.Context(), &cofferv1.ReleaseOrderRequest{OrderId: "priced"}))
	s.payPriced("pi_1", 4000)

	p := support.open(pricedPage)
	p.has(t, ">underpaid<", "Repair the order")
	p.omits(t, "Collect the difference", "repair-case")

	s.as(t, "operator").perform(pricedPage, "repair-case")
	support.open(pricedPage).has(t, ">paid<", "Ready to ship.")
}

func TestFinanceProposesARepair(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "finance", Roles: []string{"finance"}})
	b := s.as(t, "finance")
	s.holdPriced(1, 8000)

	preview := b.preview(b.open(s.comparePriced(cofferv1.OrderState_ORDER_STATE_PAID, 3000)), "revision", "1")
	preview.has(t, "This will wait for 1 approval.")

	b.fill(preview)
	b.open(pricedPage).has(t, ">not paid<")
	b.open("cases?order=priced&kind=APPROVAL_ASKED").has(t, "case?id=APPROVAL_ASKED")
}

func TestRepairAsksWhetherWalletsReturn(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b := s.as(t, "operator")
	s.holdPriced(1, 8000)
	s.payPriced("pi_1", 3000)

	form := b.open(s.comparePriced(cofferv1.OrderState_ORDER_STATE_CANCELLED, 3000))
	b.preview(form, "wallets", "").has(t, "Choose what happens to gift cards")
	b.open("repair-cases?kind=COMMITTED_NOT_PAID").has(t, "applies to none of these cases")

	preview := b.preview(form, "wallets", "Return to the customer")
	preview.has(t, "Refund of card", "50.00 BRL")

	b.fill(preview)
	b.open(pricedPage).has(t, ">not paid<")
}
