package server

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Some fields have no safe default. A call that is resent after a restore may leave them out, because it has been accepted
// once.

// markOmitted sets c.Omitted for the request m, from which c was converted. The ledger then refuses c, unless it is a repeat.
func markOmitted(ctx context.Context, m proto.Message, c *ledger.Command) {
	if callerFrom(ctx).Resent || c.RepairsOrder() {
		return
	}

	if hold, isHold := m.(*cofferv1.HoldOrderRequest); isHold {
		c.Omitted = omittedOfHold(hold)
	} else {
		c.Omitted = ledger.Omission{Kind: omittedKind(m, c)}
	}
}

// markOmittedInCommand is markOmitted for an item of a batch.
func markOmittedInCommand(ctx context.Context, m *cofferv1.Command, c *ledger.Command) {
	switch m := m.GetCommand().(type) {
	case *cofferv1.Command_CommitOrder:
		markOmitted(ctx, m.CommitOrder, c)
	case *cofferv1.Command_HoldOrder:
		markOmitted(ctx, m.HoldOrder, c)
	case *cofferv1.Command_Settle:
		markOmitted(ctx, m.Settle, c)
	case *cofferv1.Command_Charge:
		markOmitted(ctx, m.Charge, c)
	case *cofferv1.Command_Reserve:
		markOmitted(ctx, m.Reserve, c)
	case *cofferv1.Command_Commit:
		markOmitted(ctx, m.Commit, c)
	case *cofferv1.Command_Reclaim:
		markOmitted(ctx, m.Reclaim, c)
	}
}

// omittedOfHold returns what a HoldOrder request lacks first.
func omittedOfHold(m *cofferv1.HoldOrderRequest) ledger.Omission {
	if m.GetRevision() == 0 {
		return ledger.Omission{Kind: ledger.OmitsRevision}
	}

	lacksType := func(b *cofferv1.CartBenefit) bool { return b.GetCode() != "" && b.GetCodeType() == 0 }
	if i := slices.IndexFunc(m.GetBenefits(), lacksType); i >= 0 {
		return ledger.Omission{Kind: ledger.OmitsCodeTypeOfBenefit, Item: int32(i)}
	}

	lacksPrice := func(l *cofferv1.PricedLine) bool { return l.PriceMinor == nil }
	if i := slices.IndexFunc(m.GetLines(), lacksPrice); i >= 0 {
		return ledger.Omission{Kind: ledger.OmitsPriceOfLine, Item: int32(i)}
	}

	if len(m.GetLines()) == 0 && m.TotalMinor == nil {
		return ledger.Omission{Kind: ledger.OmitsLines}
	}
	return ledger.Omission{}
}

// omittedKind returns what any other request lacks.
func omittedKind(m proto.Message, c *ledger.Command) ledger.OmissionKind {
	switch m := m.(type) {
	case *cofferv1.CommitOrderRequest:
		return ledger.OmittedOfPayment(c.Order.Revision, c.Order.Amount, c.ID)
	case *cofferv1.SettleRequest:
		if m.GetPartial() && m.GetOperationId() == "" {
			return ledger.OmitsOperationID
		}
		return omittedOfCost(m.AmountMinor)
	case *cofferv1.ChargeRequest:
		return omittedOfCost(m.AmountMinor)
	case *cofferv1.CommitRequest:
		return omittedOfCommit(m.AmountMinor)

	case *cofferv1.ReserveRequest:
		namesPayer := m.GetBudget() != "" || m.GetWallet() != ""
		if !namesPayer && m.GetCodeType() == 0 {
			return ledger.OmitsCodeType
		}

	case *cofferv1.ReclaimRequest:
		if isZero(m.AmountMinor) {
			return ledger.StatesZero
		}
	}
	return ledger.OmitsNothing
}

func omittedOfCost(cost *int64) ledger.OmissionKind {
	if cost == nil {
		return ledger.OmitsAmount
	}
	return ledger.OmitsNothing
}

func omittedOfCommit(amount *int64) ledger.OmissionKind {
	if isZero(amount) {
		return ledger.StatesZero
	}
	return ledger.OmitsPayment
}

func isZero(amount *int64) bool { return amount != nil && *amount == 0 }

// checkAmounts rejects a request that is no command on an order or a charge, if it confuses an absent amount with 0.
func checkAmounts(ctx context.Context, m proto.Message) *ledger.Rejection {
	if callerFrom(ctx).Resent {
		return nil
	}

	switch m := m.(type) {
	case *cofferv1.HoldCartRequest:
		lacksPrice := func(l *cofferv1.CartLine) bool { return l.PriceMinor == nil }
		if field := firstOf("lines", m.GetLines(), ".price_minor", lacksPrice); field != "" {
			return ledger.PriceRequired(field)
		}

	// An update without the balance would empty a gift card of 50.
	case *cofferv1.BalanceRecord:
		if m != nil && m.BalanceMinor == nil {
			return ledger.Required("balance_minor", "what is left to spend, or 0", "send the record again with its balance")
		}

	case *cofferv1.Limit:
		if m != nil && m.Max == nil {
			return maxRequired("limit.max")
		}
		return refuseExceptions("limit.exceptions", m.GetExceptions())
	case *cofferv1.UpdateLimitRequest:
		return refuseExceptions("exceptions", m.GetExceptions())
	case *cofferv1.UpdateCodeRequest:
		return refuseExceptions("exceptions", m.GetExceptions())

	// Here an absent amount means all. A refund whose share of a pack of 1,000 rounds to 0 must not void the whole pack.
	case *cofferv1.VoidGrantRequest:
		if m != nil && isZero(m.AmountMinor) {
			return ledger.ZeroIsNotAll("the whole grant")
		}
	case *cofferv1.UndoVoidRequest:
		if m != nil && isZero(m.AmountMinor) {
			return ledger.ZeroIsNotAll("the whole grant")
		}

	// A gift card has paid for the returned goods, so the bank's share is 0. That must not refund a payment of 90.
	case *cofferv1.RefundPaymentRequest:
		if isZero(m.AmountMinor) {
			return ledger.ZeroIsNotAll("all that is left of the payment")
		}
	}
	return nil
}

// refuseExceptions rejects an exception without a maximum, which would block its subject.
func refuseExceptions(list string, all []*cofferv1.LimitException) *ledger.Rejection {
	if field := firstOf(list, all, ".max", func(e *cofferv1.LimitException) bool { return e.Max == nil }); field != "" {
		return maxRequired(field)
	}
	return nil
}

func maxRequired(field string) *ledger.Rejection {
	return ledger.Required(field, "the maximum, or 0 to allow nothing", "send the call again with the maximum")
}

// firstOf returns the path of a field in the first item of a list that lacks it, such as "lines[2].price_minor", or "".
func firstOf[Item any](list string, items []Item, field string, lacks func(Item) bool) string {
	if i := slices.IndexFunc(items, lacks); i >= 0 {
		return fmt.Sprintf("%s[%d]%s", list, i, field)
	}
	return ""
}
