package convert

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/order"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// RefundOrderOf converts a RefundOrder request to a command.
func RefundOrderOf(tenant string, m *cofferv1.RefundOrderRequest) ledger.Command {
	c := ledger.Command{
		Op: ledger.OpUndoRefund, Key: ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId()}, ID: m.GetRefundId(),
		Correlation: m.GetCorrelationId(), Order: &ledger.OrderCommand{},
	}
	if !m.GetUndo() {
		c.Op = ledger.OpRefundOrder
		c.Order.Refund = &ledger.RefundRequest{
			Lines: refundLinesOf(m.GetLines()), Amounts: m.GetAmountsMinor(),
			Everything: m.GetEverything(), KeepWallets: m.GetKeepWallets(), Payment: m.GetPaymentId(),
			Fee: m.GetFeeMinor(), Goodwill: m.GetGoodwillMinor(), GoodwillLine: m.GetGoodwillLineId(), Provisional: m.GetProvisional(),
			Cards: ledger.ReturnedCards{Wallets: m.GetGiftCardWallets(), NotIssued: m.GetGiftCardNotIssued(), Override: m.GetGiftCardOverride()},
		}
		if m != nil {
			c.Order.Refund.PaymentAmount = m.PaymentAmountMinor
			c.Order.ExpectedOwed = m.ExpectedOwedMinor
		}
	}
	return c
}

// reversePaymentOf converts a ReversePayment request to a command.
func reversePaymentOf(tenant string, m *cofferv1.ReversePaymentRequest) (ledger.Command, *ledger.Rejection) {
	c := ledger.Command{
		Op: ledger.OpUndoRefund, Key: ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId()}, ID: m.GetReversalId(),
		Correlation: m.GetCorrelationId(), Order: &ledger.OrderCommand{},
	}
	if r := ledger.CheckID("reversal_id", c.ID); r != nil || m.GetUndo() {
		return c, r
	}

	wallets := reversalWallets.From(m.GetWallets())
	if m.GetNeverReceived() { // no benefit moves
		wallets = fact.WalletsKeep
	}
	if wallets == 0 {
		const allowed = "REVERSAL_WALLETS_RETURN or REVERSAL_WALLETS_KEEP"
		return c, ledger.Invalid("wallets", "unset", allowed, "must say whether gift cards and store credit return")
	}

	c.Op = ledger.OpRefundOrder
	c.Order.Refund = &ledger.RefundRequest{
		Reversal: true, Everything: true, KeepWallets: wallets == fact.WalletsKeep, Payment: m.GetPaymentId(), PaymentAmount: m.AmountMinor,
		NeverReceived: m.GetNeverReceived(),
	}
	return c, nil
}

// refundCommandMessage implements MessageOf for a refund, a reversal or the undo of either.
func refundCommandMessage(c *ledger.Command) *cofferv1.Command {
	if c.Op == ledger.OpUndoRefund || !c.Order.Refund.Reversal {
		return &cofferv1.Command{Command: &cofferv1.Command_RefundOrder{RefundOrder: refundOrderMessage(c)}}
	}

	r := c.Order.Refund
	m := &cofferv1.ReversePaymentRequest{
		OrderId: c.Key.Order, ReversalId: c.ID, PaymentId: r.Payment, AmountMinor: r.PaymentAmount, CorrelationId: c.Correlation,
		Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN, NeverReceived: r.NeverReceived,
	}
	if r.KeepWallets {
		m.Wallets = cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP
	}
	return &cofferv1.Command{Command: &cofferv1.Command_ReversePayment{ReversePayment: m}}
}

// refundOrderMessage is the inverse of RefundOrderOf.
func refundOrderMessage(c *ledger.Command) *cofferv1.RefundOrderRequest {
	m := &cofferv1.RefundOrderRequest{
		OrderId: c.Key.Order, RefundId: c.ID, Undo: c.Op == ledger.OpUndoRefund, CorrelationId: c.Correlation,
	}
	if !m.Undo {
		r := c.Order.Refund
		m.Lines, m.AmountsMinor = refundLineMessages(r.Lines), r.Amounts
		m.Everything, m.KeepWallets, m.PaymentId = r.Everything, r.KeepWallets, r.Payment
		m.PaymentAmountMinor, m.ExpectedOwedMinor = r.PaymentAmount, c.Order.ExpectedOwed
		m.FeeMinor, m.GoodwillMinor = r.Fee, r.Goodwill
		m.GoodwillLineId, m.Provisional = r.GoodwillLine, r.Provisional
		m.GiftCardWallets, m.GiftCardNotIssued, m.GiftCardOverride = r.Cards.Wallets, r.Cards.NotIssued, r.Cards.Override
	}
	return m
}

// orderRefundMessage converts a refund, which may be nil.
func orderRefundMessage(r *ledger.OrderRefund) *cofferv1.OrderRefund {
	if r == nil {
		return nil
	}
	m := &cofferv1.OrderRefund{
		RefundId: r.ID, State: orderRefundStates.To(r.State), UnmatchedLineIds: r.Unmatched, Note: Text(r.Note),
		SparePaymentId: r.SparePayment, PaymentId: r.Payment, PaymentAmountMinor: r.PaymentAmount, Reversal: r.Reversal,
		OtherPaymentIds: r.OtherPayments, Returned: returnMessage(r.Return), NeverReceived: r.NeverReceived,
	}
	for _, s := range r.Shares {
		m.Shares = append(m.Shares, &cofferv1.RefundShare{
			BenefitKey: s.Benefit, Budget: s.Budget.String(), Currency: s.Currency, AmountMinor: s.Amount,
		})
	}
	return m
}

// readOrderRefund is the inverse of orderRefundMessage.
func readOrderRefund(tenant string, m *cofferv1.OrderRefund) *ledger.OrderRefund {
	if m == nil {
		return nil
	}
	r := &ledger.OrderRefund{
		ID: m.GetRefundId(), State: orderRefundStates.From(m.GetState()),
		Unmatched: m.GetUnmatchedLineIds(), Note: m.GetNote(), SparePayment: m.GetSparePaymentId(),
		Payment: m.GetPaymentId(), PaymentAmount: m.PaymentAmountMinor, Reversal: m.GetReversal(), OtherPayments: m.GetOtherPaymentIds(),
		Return: readReturn(m.GetReturned()), NeverReceived: m.GetNeverReceived(),
	}
	for _, s := range m.GetShares() {
		r.Shares = append(r.Shares, ledger.BenefitAmount{
			Benefit: s.GetBenefitKey(), Budget: optionalBudget(tenant, s.GetBudget()),
			Currency: s.GetCurrency(), Amount: s.GetAmountMinor(),
		})
	}
	return r
}

// OrderSummaryOf converts the summary of the order with the given ID.
func OrderSummaryOf(id string, s *order.Summary) *cofferv1.GetOrderResponse {
	m := &cofferv1.GetOrderResponse{
		Order: OrderOf(&ledger.Result{Key: ledger.OrderKey{Order: id}, Order: s.Order}), Status: orderStatuses.To(s.State),
		PaidRevision: s.Paid, LastRevision: s.Last, PaymentIds: s.Payments, Changing: s.Changing, Archived: s.Archived,
	}
	summarizeLines(m, s)
	for _, p := range s.Successes {
		m.Payments = append(m.Payments, &cofferv1.OrderPayment{
			PaymentId: p.ID, Revision: p.Revision, AmountMinor: p.Amount, StandingMinor: p.Standing, Currency: p.Currency, Returned: p.Returned,
			UncapturedMinor: p.Uncaptured, Collection: p.IsCollection,
		})
	}
	for _, r := range s.Refunds {
		m.Refunds = append(m.Refunds, orderRefundMessage(r))
	}
	return m
}
