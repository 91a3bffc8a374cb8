package convert

import (
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var orderStates = enumMap[cofferv1.OrderState, difference.State]{
	{cofferv1.OrderState_ORDER_STATE_PAID, difference.Paid},
	{cofferv1.OrderState_ORDER_STATE_CANCELLED, difference.Cancelled},
}

// OrderLineOf converts one line of an order file that is submitted for reconciliation.
func OrderLineOf(m *cofferv1.OrderLine) *difference.Line {
	l := &difference.Line{
		State: orderStates.From(m.GetState()), Currency: m.GetCurrency(),
		Money: m.PaidMinor != nil && m.RefundedMinor != nil, Paid: m.GetPaidMinor(), Refunded: m.GetRefundedMinor(),
		IncludesWallets: m.GetIncludesWallets(), FullyRefunded: m.GetFullyRefunded(), PayoutPending: m.GetPayoutPending(),
	}
	for _, b := range m.GetBenefits() {
		l.Benefits = append(l.Benefits, fact.Line{Benefit: b.GetBenefitKey(), Amount: b.GetAmountMinor()})
	}
	return l
}

// Difference converts a case found by reconciliation to a message.
func Difference(c *casefile.Case) *cofferv1.Difference {
	return &cofferv1.Difference{
		CaseId: c.ID(), Kind: c.Kind.String(), OrderId: c.Order, Budget: c.Budget.String(), AmountMinor: c.Amount, Currency: c.Currency, Evidence: Text(c.Evidence),
	}
}
