package scripts

import (
	"fmt"
	"maps"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// shippedIsPaid checks that a customer whose order says "ship" has given exactly its total.
func shippedIsPaid(n *node, history []exchange) error {
	if len(history) == n.before.calls {
		return nil
	}
	last, ok := history[len(history)-1].response.(interface{ GetOrder() *cofferv1.Order })
	if !ok || last.GetOrder().GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		return nil
	}

	o := last.GetOrder()
	books := shopBooks{totals: map[uint64]int64{}, payments: map[string]int64{}, reversals: map[string]*cofferv1.ReversePaymentRequest{}}
	for _, x := range history {
		books.record(x, o.GetOrderId())
	}
	total, stated := books.totals[o.GetVerdictRevision()]
	if !stated || books.incomplete {
		return nil
	}

	given := books.bank()
	for key, spent := range n.seen.spent {
		if key.Order == o.GetOrderId() {
			given += spent
		}
	}
	if given+o.GetToCollectMinor() != total {
		return fmt.Errorf("order %s ships for %d minor units, and its total is %d", o.GetOrderId(), given, total)
	}
	return nil
}

// shopBooks is what a shop has sent about one order.
type shopBooks struct {
	totals   map[uint64]int64
	payments map[string]int64
	// reversals holds nil for one that is undone.
	reversals map[string]*cofferv1.ReversePaymentRequest
	// incomplete is set by a call whose worth depends on the rules, or by a person's acceptance.
	incomplete bool
}

func (b *shopBooks) record(x exchange, order string) {
	if x.rejection != nil || x.order() != order && x.order() != "" {
		return
	}

	switch r := x.request.(type) {
	case *cofferv1.HoldCartRequest:
		cart := x.response.(*cofferv1.HoldCartResponse)
		b.totals[cart.GetRevision()] = cart.GetTotalMinor()

	case *cofferv1.HoldOrderRequest:
		if r.TotalMinor != nil {
			b.totals[x.response.(*cofferv1.HoldOrderResponse).GetOrder().GetRevision()] = r.GetTotalMinor()
		}
		for _, benefit := range r.GetBenefits() {
			b.incomplete = b.incomplete || benefit.GetCurrency() != r.GetCurrency()
		}

	case *cofferv1.CommitOrderRequest:
		b.payments[r.GetPaymentId()] = max(b.payments[r.GetPaymentId()], r.GetAmountMinor())
		b.incomplete = b.incomplete || r.AmountMinor == nil

	case *cofferv1.ReversePaymentRequest:
		if _, seen := b.reversals[r.GetReversalId()]; !seen {
			b.reversals[r.GetReversalId()] = r
		}
		if r.GetUndo() {
			b.reversals[r.GetReversalId()] = nil
		}

	case *cofferv1.RefundOrderRequest, *cofferv1.ReverseRequest, *cofferv1.SubmitFactsRequest, *cofferv1.StartPaymentRequest,
		*cofferv1.ResolveFactRequest, *cofferv1.CloseStatementRequest:
		b.incomplete = true

	case *cofferv1.ExecuteRequest: // the repair of a whole order
		b.incomplete = b.incomplete || r.GetCommands()[0].GetRepairVersion() != 0

	case *cofferv1.ApproveRequest:
		approved := x.response.(*cofferv1.ApproveResponse).GetApproval()
		resolvesFact := slices.ContainsFunc(approved.GetValues(), func(v *cofferv1.ApprovalValue) bool { return v.GetField() == "waiver" })
		b.incomplete = b.incomplete || resolvesFact || approved.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM
	}
}

// bank returns what the customer is charged.
func (b *shopBooks) bank() (sum int64) {
	standing := maps.Clone(b.payments)
	for _, r := range b.reversals {
		switch {
		case r == nil:
		case r.AmountMinor == nil:
			standing[r.GetPaymentId()] = 0
		default:
			standing[r.GetPaymentId()] -= r.GetAmountMinor()
		}
	}

	for _, amount := range standing {
		sum += max(0, amount)
	}
	return sum
}
