package convert

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file converts messages to commands. It rejects only values that the Go types cannot represent; the domain
// validates the rest.

// CommandOf converts an item of a batch to a command.
func CommandOf(tenant string, m *cofferv1.Command) (ledger.Command, *ledger.Rejection) {
	if m.GetRepairVersion() != 0 {
		return repairOf(tenant, m)
	}

	switch c := m.GetCommand().(type) {
	case *cofferv1.Command_Reserve:
		return ReserveOf(tenant, c.Reserve)
	case *cofferv1.Command_Commit:
		return CommitOf(tenant, c.Commit), nil
	case *cofferv1.Command_Extend:
		return ExtendOf(tenant, c.Extend)
	case *cofferv1.Command_Release:
		return ReleaseOf(tenant, c.Release), nil
	case *cofferv1.Command_Reclaim:
		return ReclaimOf(tenant, c.Reclaim), nil
	case *cofferv1.Command_Reverse:
		return ReverseOf(tenant, c.Reverse), nil
	case *cofferv1.Command_Reinstate:
		return ReinstateOf(tenant, c.Reinstate), nil
	case *cofferv1.Command_Resolve:
		return ResolveOf(tenant, c.Resolve), nil
	case *cofferv1.Command_HoldOrder:
		return HoldOrderOf(tenant, c.HoldOrder)
	case *cofferv1.Command_CommitOrder:
		return CommitOrderOf(tenant, c.CommitOrder), nil
	case *cofferv1.Command_ReleaseOrder:
		return ReleaseOrderOf(tenant, c.ReleaseOrder), nil
	case *cofferv1.Command_RefundOrder:
		return RefundOrderOf(tenant, c.RefundOrder), nil
	case *cofferv1.Command_ReversePayment:
		return reversePaymentOf(tenant, c.ReversePayment)
	case *cofferv1.Command_Charge:
		return ChargeOf(tenant, c.Charge), nil
	case *cofferv1.Command_Refund:
		return RefundOf(tenant, c.Refund)
	case *cofferv1.Command_ReclaimCharge:
		return ChargeCommand(ledger.OpReclaimCharge, tenant, c.ReclaimCharge), nil
	case *cofferv1.Command_Hold:
		return HoldOf(tenant, c.Hold)
	case *cofferv1.Command_Settle:
		return SettleOf(tenant, c.Settle), nil
	case *cofferv1.Command_ReleaseHold:
		return ReleaseHoldOf(tenant, c.ReleaseHold), nil
	default:
		return ledger.Command{}, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "command", Value: "unset",
			Limit: "reserve, commit, extend, release, reclaim, reverse, reinstate, resolve, hold_order, commit_order, release_order, refund_order, charge, refund, reclaim_charge, hold, settle or release_hold", Message: "must specify a command",
		}
	}
}

// orderRequest is implemented by all requests for an order's benefit.
type orderRequest interface {
	GetOrderId() string
	GetBenefitKey() string
	GetAttempt() uint32
	GetBudget() string
}

func orderCommand(op ledger.Op, tenant string, m orderRequest) ledger.Command {
	c := ledger.Command{
		Op: op, Key: ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId(), Benefit: m.GetBenefitKey()}, Attempt: m.GetAttempt(),
	}
	c.Budget = optionalBudget(tenant, m.GetBudget())
	return c
}

// optionalBudget parses a budget name that may be empty. A malformed name such as "funder/" stays nonzero, so that
// validation rejects it.
func optionalBudget(tenant, s string) ledger.BudgetID {
	if s == "" {
		return ledger.BudgetID{}
	}
	id := ledger.ParseBudget(tenant, s)
	if id.IsZero() {
		return ledger.BudgetID{Tenant: tenant, Key: s}
	}
	return id
}

// ReserveOf converts a Reserve request to a command.
func ReserveOf(tenant string, m *cofferv1.ReserveRequest) (ledger.Command, *ledger.Rejection) {
	return reserveOf(tenant, m, m.GetCode() != "")
}

func reserveOf(tenant string, m *cofferv1.ReserveRequest, hasCode bool) (ledger.Command, *ledger.Rejection) {
	c := orderCommand(ledger.OpReserve, tenant, m)
	c.UpTo, c.ZeroCost, c.Wallet = m.GetUpTo(), m.GetZeroCost(), m.GetWallet() != ""
	switch hasBudget := m.GetBudget() != ""; {
	case c.Wallet && hasBudget:
		return c, ledger.Invalid("wallet", ledger.Excerpt(m.GetWallet()), "either a budget or a wallet", "cannot be combined with budget")
	case c.Wallet:
		c.Budget = optionalBudget(tenant, m.GetWallet())
	case !hasBudget && !hasCode:
		return c, ledger.Invalid("budget", "", "1 to 257 bytes", "must not be empty")
	}
	c.Budget.Tenant = tenant
	c.Amount, c.Currency, c.Code, c.Correlation = m.GetAmountMinor(), m.GetCurrency(), m.GetCode(), m.GetCorrelationId()
	c.Quote, c.Attributes, c.CodeType = quoteOf(m.GetQuote()), AttributesOf(m.GetAttributes()), CodeTypes.From(m.GetCodeType())
	var r *ledger.Rejection
	c.TTL, r = DurationOf("ttl", m.GetTtl())
	return c, r
}

// CommitOf converts a Commit request to a command.
func CommitOf(tenant string, m *cofferv1.CommitRequest) ledger.Command {
	c := orderCommand(ledger.OpCommit, tenant, m)
	c.ID, c.Amount, c.Partial, c.Correlation = m.GetPaymentId(), m.GetAmountMinor(), m.GetPartial(), m.GetCorrelationId()
	c.Quote, c.Increase = quoteOf(m.GetQuote()), m.GetIncrease()
	return c
}

// ExtendOf converts an Extend request to a command.
func ExtendOf(tenant string, m *cofferv1.ExtendRequest) (ledger.Command, *ledger.Rejection) {
	c := orderCommand(ledger.OpExtend, tenant, m)
	c.ID, c.Correlation = m.GetOperationId(), m.GetCorrelationId()
	var r *ledger.Rejection
	c.TTL, r = DurationOf("ttl", m.GetTtl())
	return c, r
}

// ReleaseOf converts a Release request to a command.
func ReleaseOf(tenant string, m *cofferv1.ReleaseRequest) ledger.Command {
	c := orderCommand(ledger.OpRelease, tenant, m)
	c.ID, c.Correlation = m.GetOperationId(), m.GetCorrelationId()
	return c
}

// ReclaimOf converts a Reclaim request to a command.
func ReclaimOf(tenant string, m *cofferv1.ReclaimRequest) ledger.Command {
	c := orderCommand(ledger.OpReclaim, tenant, m)
	c.ID, c.Amount, c.Correlation = m.GetOperationId(), m.GetAmountMinor(), m.GetCorrelationId()
	return c
}

// ReverseOf converts a Reverse (refund) request to a command.
func ReverseOf(tenant string, m *cofferv1.ReverseRequest) ledger.Command {
	c := orderCommand(ledger.OpReverse, tenant, m)
	c.ID, c.Amount, c.Correlation = m.GetRefundId(), m.GetAmountMinor(), m.GetCorrelationId()
	c.Lines, c.ZeroCost = refundLinesOf(m.GetLines()), m.GetZeroCost()
	return c
}

// ReinstateOf converts a Reinstate request to a command.
func ReinstateOf(tenant string, m *cofferv1.ReinstateRequest) ledger.Command {
	c := orderCommand(ledger.OpReinstate, tenant, m)
	c.ID, c.Correlation = m.GetRefundId(), m.GetCorrelationId()
	return c
}

// ResolveOf converts a Resolve request to a command. For an order, OPERATION_REFUND is accepted as an alias of
// OPERATION_REVERSE.
func ResolveOf(tenant string, m *cofferv1.ResolveRequest) ledger.Command {
	c := orderCommand(ledger.OpResolve, tenant, m)
	c.ID, c.Target = m.GetId(), opOf(m.GetOperation())
	if c.Target == ledger.OpRefund && !c.Key.IsCharge() {
		c.Target = ledger.OpReverse
	}
	return c
}

// budgetRequest is implemented by all requests that change a budget.
type budgetRequest interface {
	GetBudget() string
	GetIdempotencyKey() string
}

// BudgetCommand returns a budget command with only its budget and idempotency key set.
func BudgetCommand(op ledger.Op, tenant string, m budgetRequest) ledger.Command {
	return ledger.Command{Op: op, Budget: ledger.ParseBudget(tenant, m.GetBudget()), ID: m.GetIdempotencyKey()}
}

// DurationOf converts a duration; nil is zero. It rejects malformed and out-of-range durations instead of rounding
// them.
func DurationOf(field string, d *durationpb.Duration) (time.Duration, *ledger.Rejection) {
	if d == nil {
		return 0, nil
	}
	v := d.AsDuration()
	if d.CheckValid() != nil || v/time.Second != time.Duration(d.GetSeconds()) {
		allowed := "the range of this field in the API reference"
		if field == "ttl" || field == "policy.max_lifetime" {
			allowed = "up to " + ledger.MaxLifetimeLimit.String()
		}
		return 0, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: field, Value: DurationText(d),
			Limit: allowed, Message: "is not a valid duration",
		}
	}
	return v, nil
}

// DurationText formats a duration, even an invalid one.
func DurationText(d *durationpb.Duration) string {
	if v := d.AsDuration(); d.CheckValid() == nil && v/time.Second == time.Duration(d.GetSeconds()) {
		return v.String()
	}
	return fmt.Sprintf("%ds %dns", d.GetSeconds(), d.GetNanos())
}

// TimeOf converts an optional timestamp; nil is the zero time.
func TimeOf(field string, t *timestamppb.Timestamp) (time.Time, *ledger.Rejection) {
	if t == nil {
		return time.Time{}, nil
	}
	if t.CheckValid() != nil || t.GetSeconds() < 0 {
		latest := "9999-12-31T23:59:59Z"
		if field == "cutoff_time" {
			latest = "now"
		}
		return time.Time{}, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: field, Value: fmt.Sprintf("%ds %dns after 1970-01-01", t.GetSeconds(), t.GetNanos()),
			Limit: "1970-01-01T00:00:00Z to " + latest, Message: "is out of range",
		}
	}
	return t.AsTime(), nil
}
