package simulation

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The approver of the seeds agrees to everything within seconds, so requests that wait or are denied have scripts.

// guard makes an operation wait for an approval, whatever its amount.
func (a *agent) guard(operation cofferv1.ApprovalOperation) {
	must(a, (*api).SetApprovalPolicy, &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{{Operation: operation}}})
}

// denyRequest has an approver reject the only open request.
func (a *agent) denyRequest() {
	open := read(a, (*api).ListApprovals, &cofferv1.ListApprovalsRequest{State: cofferv1.ApprovalState_APPROVAL_STATE_OPEN}).GetApprovals()
	if len(open) != 1 {
		a.abort("the open requests are %v, want one", open)
	}

	approver := *a
	approver.role = roleApprover
	must(&approver, withdraw, open[0])
}

// resolutionOf returns the request that resolves the fact behind the open case of a kind.
func (a *agent) resolutionOf(kind string) *cofferv1.ResolveFactRequest {
	open := a.openCases()
	for _, c := range open {
		if c.GetKind() == kind {
			source, event, _ := strings.Cut(c.GetSubject(), "/")
			return &cofferv1.ResolveFactRequest{Source: source, EventId: event, Reason: "agreed"}
		}
	}

	a.abort("the open cases are %v, want one of kind %s", caseIDs(open), kind)
	return nil
}

func (a *agent) expectVerdict(order string, want cofferv1.OrderVerdict) {
	got := read(a, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: order}).GetOrder().GetVerdict()
	if got != want {
		a.abort("the verdict is %s, want %s", got, want)
	}
}

// payTotal pays for order "o" with a coupon of 1000, any other benefits, and the payment "p" of the rest.
func (a *agent) payTotal(others ...*cofferv1.CartBenefit) {
	held := must(a, (*api).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: 1, Currency: currency, Ttl: durationpb.New(longHold), TotalMinor: new(int64(10000)),
		Benefits: append(others, benefit("coupon", couponBudget, 1000)),
	})
	must(a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: "o", Revision: 1, PaymentId: "p", AmountMinor: held.DueMinor, Paid: true})
}

func (a *agent) chargeBack() {
	must(a, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{OrderId: "o", ReversalId: "back", PaymentId: "p", Wallets: keepWallets})
}

func TestRedemptionThatWaitsBeyondItsRetentionIsReturned(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		must(a, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: currency})
		must(a, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: couponBudget, Code: "LARGE-CREDITS"})
		a.guard(cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND)

		mustFail(a, (*api).RedeemCode, &cofferv1.RedeemCodeRequest{
			Wallet: "acme", IdempotencyKey: "large", Code: "LARGE-CREDITS", AmountMinor: 200, Currency: currency,
			Attributes: map[string]string{"customer": "ann"},
		}, ledger.ApprovalRequired)

		// A younger order shows that the archiver has passed the redemption.
		a.payTotal()
		a.awaitArchivedCoupon()
		a.expect(1200, 1)

		restart(a)
		a.denyRequest()
		a.expect(1000, 0)
	})
}

func TestDeniedReversalKeepsACase(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		must(a, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
			Budget: couponBudget, IdempotencyKey: "keep", Policy: &cofferv1.BudgetPolicy{Retention: durationpb.New(soloRetention)},
		})
		a.guard(cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND)
		a.payTotal()
		a.chargeBack()

		a.quiesce(2 * factDeadline)
		a.expectVerdict("o", cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW)
		mustFail(a, resolveFact, a.resolutionOf("FACT_EXCEPTION"), ledger.FactIllegalState)

		a.denyRequest()
		must(a, resolveFact, a.resolutionOf("FACT_EXCEPTION"))
		restart(a)

		a.expect(1000, 1)
		a.expectVerdict("o", cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID)
	})
}
