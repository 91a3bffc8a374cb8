package scripts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// check is a property that holds whatever the rules are, so it also fails if a script expects the wrong result. It
// judges by what the story has sent and been told.
type check func(n *node, history []exchange) error

// checks returns those that run after every step. That a correlation ID has no effect is checked by a variant; see
// script.run.
func (n *node) checks() []check {
	checks := []check{purchasesStaySpent, redemptionsArePaid, closedPeriodsStay}
	if n.inherited {
		return checks
	}

	// These add up all calls about an order or a charge.
	return append(checks, shippedIsPaid, deliveredWorkIsBilled)
}

// purchasesStaySpent checks that what a payment bought stays spent until a refund asks for it.
func purchasesStaySpent(n *node, history []exchange) error {
	for key, before := range n.before.spent {
		returned := before - n.seen.spent[key]
		bought := !key.IsCharge() && !strings.HasPrefix(key.Order, "redemption-")
		if returned <= 0 || !bought {
			continue
		}
		if slices.ContainsFunc(history, func(x exchange) bool { return asksForUntoldAmount(x, key.Order) }) {
			continue
		}
		if askedBeforeStory := slices.Contains(n.interrupted, key.Order); askedBeforeStory {
			continue
		}

		if paysOutAfterReversal(history, n.before.calls, key.Order) {
			continue
		}

		var told int64
		for _, x := range history[n.before.calls:] {
			told += toldRefund(x, key)
		}
		if returned > told {
			return fmt.Errorf("%s has returned %d minor units, and refunds account for %d", key, returned, told)
		}
	}
	return nil
}

// toldRefund returns what a response says that its call has refunded of a benefit.
func toldRefund(x exchange, key ledger.OrderKey) (amount int64) {
	if x.order() != key.Order {
		return 0
	}

	switch r := x.response.(type) {
	case *cofferv1.ReverseResponse:
		if o := r.GetOutcome(); o.GetBenefitKey() == key.Benefit && !o.GetReplayed() {
			amount = o.GetAmountMinor()
		}

	case interface{ GetOrder() *cofferv1.Order }:
		refund := r.GetOrder().GetRefund()
		isNew := !r.GetOrder().GetReplayed() && refund.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_APPLIED
		for _, share := range refund.GetShares() {
			if isNew && share.GetBenefitKey() == key.Benefit {
				amount += share.GetAmountMinor()
			}
		}
	}
	return amount
}

// paysOutAfterReversal reports whether one of history[since:] is a payout of a payment of which a part was reversed. If it
// takes the rest, the benefits return under the ID of that reversal.
func paysOutAfterReversal(history []exchange, since int, order string) bool {
	reversed := map[string]bool{}
	for i, x := range history {
		switch r := x.request.(type) {
		case *cofferv1.ReversePaymentRequest:
			if r.GetOrderId() == order && r.AmountMinor != nil {
				reversed[r.GetPaymentId()] = true
			}
		case *cofferv1.RefundOrderRequest:
			if i >= since && r.GetOrderId() == order && r.PaymentAmountMinor != nil && reversed[r.GetPaymentId()] {
				return true
			}
		}
	}
	return false
}

// asksForUntoldAmount reports whether a call may refund benefits of an order, now or later, without telling how much.
func asksForUntoldAmount(x exchange, order string) bool {
	switch r := x.response.(type) {
	case *cofferv1.RefundPaymentResponse:
		return r.GetPayment().GetOrderId() == order

	case *cofferv1.SubmitFactsResponse:
		kind := short(r.GetResults()[0].GetFact().GetFact().GetKind())
		return x.order() == order && (kind == "payment_reversed" || !strings.HasPrefix(kind, "payment_"))

	case *cofferv1.ExecuteResponse, *cofferv1.ApproveResponse: // a repair, or a refund that needed approval
		return true

	case interface{ GetOrder() *cofferv1.Order }:
		refund := r.GetOrder().GetRefund()
		waits := refund.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_WAITING
		return x.order() == order && (waits || refund.GetNote() != "")

	default:
		return false
	}
}

// audit checks all invariants of the store.
func (n *node) audit() error {
	n.resume()
	report, err := n.store.Auditor().Audit(n.ctx, nil)
	if err != nil || report.OK() {
		return err
	}
	return fmt.Errorf("the audit fails: %s", storetest.Failures(report))
}
