package convert

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var planPeriods = enumMap[cofferv1.PlanPeriod, ledger.Period]{
	{cofferv1.PlanPeriod_PLAN_PERIOD_DAY, ledger.PerDay},
	{cofferv1.PlanPeriod_PLAN_PERIOD_WEEK, ledger.PerWeek},
	{cofferv1.PlanPeriod_PLAN_PERIOD_MONTH, ledger.PerMonth},
	{cofferv1.PlanPeriod_PLAN_PERIOD_YEAR, ledger.PerYear},
}

// walletRequest is implemented by the requests that change a wallet.
type walletRequest interface {
	GetWallet() string
	GetIdempotencyKey() string
}

func walletCommand(op ledger.Op, tenant string, m walletRequest, terms *ledger.Terms) ledger.Command {
	return ledger.Command{Op: op, Budget: ledger.ParseBudget(tenant, m.GetWallet()), ID: m.GetIdempotencyKey(), Terms: terms}
}

// grantKey converts a caller's idempotency key for a grant to its stored form.
func grantKey(key string) string {
	c := ledger.Command{ID: key}
	_ = c.AcceptCallerKey() // an invalid key is left unchanged and matches no grant
	return c.ID
}

// priceOf converts the optional price of credits in the given unit.
func priceOf(amount *int64, currency, unit string) (ledger.Price, *ledger.Rejection) {
	switch {
	case amount != nil:
		return ledger.Price{Amount: *amount, Currency: cmp.Or(currency, unit)}, nil
	case currency != "":
		return ledger.Price{}, ledger.Invalid("price_currency", ledger.Excerpt(currency), "with price_minor", "needs a price")
	default:
		return ledger.Price{}, nil
	}
}

// VoidGrantOf converts a VoidGrant request to a command.
func VoidGrantOf(tenant string, m *cofferv1.VoidGrantRequest) (ledger.Command, *ledger.Rejection) {
	terms := &ledger.Terms{Name: grantKey(m.GetGrant()), Size: voidSizeOf(m.GetUpTo()), Total: m.GetTotalMinor()}
	c := walletCommand(ledger.OpVoidGrant, tenant, m, terms)
	c.Amount, c.Correlation = m.GetAmountMinor(), m.GetCorrelationId()

	if hasTotal := m != nil && m.TotalMinor != nil; hasTotal {
		if m.GetUpTo() {
			return c, ledger.TotalStandsAlone(terms.Total)
		}
		terms.Size = ledger.InTotal
	}

	var r *ledger.Rejection
	terms.Spent, r = spentRuleOf(m.GetKeepSpent(), m.GetIntoDebt(), m.GetForgive())
	return c, r
}

func voidSizeOf(upTo bool) ledger.VoidSize {
	if upTo {
		return ledger.UpTo
	}
	return ledger.Exactly
}

// spentRuleOf converts the flags of a void or its undo, of which at most one may be set.
func spentRuleOf(keepSpent, intoDebt, forgive bool) (ledger.SpentRule, *ledger.Rejection) {
	switch {
	case forgive && (keepSpent || intoDebt):
		return 0, ledger.Invalid("forgive", "true", "one of forgive, keep_spent and into_debt", "cannot be combined with keep_spent or into_debt")
	case intoDebt && keepSpent:
		return 0, ledger.Invalid("into_debt", "true", "either into_debt or keep_spent", "cannot be combined with keep_spent")
	case keepSpent:
		return ledger.KeepSpent, nil
	case intoDebt:
		return ledger.OweSpent, nil
	case forgive:
		return ledger.ForgiveSpent, nil
	}
	return 0, nil
}

// renewalOf returns what a grant says of the grants that it replaces, or nil.
func renewalOf(m *cofferv1.GrantRequest) *ledger.Renewal {
	if len(m.GetReplaces()) == 0 && m.GetCarryUpToMinor() == 0 {
		return nil
	}

	r := &ledger.Renewal{CarryUpTo: m.GetCarryUpToMinor()}
	for _, name := range m.GetReplaces() {
		r.Replaces = append(r.Replaces, grantKey(name))
	}

	slices.Sort(r.Replaces)
	r.Replaces = slices.Compact(r.Replaces)
	return r
}

// UndoVoidOf converts an UndoVoid request to a command.
func UndoVoidOf(tenant string, m *cofferv1.UndoVoidRequest) (ledger.Command, *ledger.Rejection) {
	spent, r := spentRuleOf(false, m.GetIntoDebt(), m.GetForgive())
	c := walletCommand(ledger.OpUndoVoid, tenant, m, &ledger.Terms{Name: grantKey(m.GetGrant()), Spent: spent, Size: voidSizeOf(m.GetUpTo())})
	c.Amount, c.Correlation = m.GetAmountMinor(), m.GetCorrelationId()
	return c, r
}

// MergeWalletsOf converts a MergeWallets request to a command.
func MergeWalletsOf(tenant string, m *cofferv1.MergeWalletsRequest) (ledger.Command, *ledger.Rejection) {
	return walletCommand(ledger.OpClose, tenant, m, &ledger.Terms{Name: m.GetInto()}), nil
}

// TransferCreditsOf converts a TransferCredits request to a command.
func TransferCreditsOf(tenant string, m *cofferv1.TransferCreditsRequest) (ledger.Command, *ledger.Rejection) {
	c := walletCommand(ledger.OpTransferCredits, tenant, m, &ledger.Terms{Name: grantKey(m.GetGrant()), Into: m.GetInto()})
	c.Amount, c.Currency = m.GetAmountMinor(), m.GetCurrency()
	return c, nil
}

// ExtendGiftCardOf converts an ExtendGiftCard request to a command.
func ExtendGiftCardOf(tenant string, m *cofferv1.ExtendGiftCardRequest) (ledger.Command, *ledger.Rejection) {
	return UpdateGrantOf(tenant, &cofferv1.UpdateGrantRequest{
		Wallet: m.GetWallet(), IdempotencyKey: m.GetIdempotencyKey(), Grant: ledger.WholeCard,
		ExpireTime: m.GetExpireTime(), NeverExpires: m.GetNeverExpires(),
	})
}

// UpdateGrantOf converts an UpdateGrant request to a command.
func UpdateGrantOf(tenant string, m *cofferv1.UpdateGrantRequest) (ledger.Command, *ledger.Rejection) {
	expires, r := TimeOf("expire_time", m.GetExpireTime())
	if r == nil && (m.GetExpireTime() == nil) != m.GetNeverExpires() {
		r = ledger.Invalid("expire_time", "", "either expire_time or never_expires", "must be set unless never_expires is, and cannot be combined with it")
	}
	return walletCommand(ledger.OpUpdateGrant, tenant, m, &ledger.Terms{Name: grantKey(m.GetGrant()), Ends: expires}), r
}

// SetPlanOf converts a SetPlan request to a command.
func SetPlanOf(tenant string, m *cofferv1.SetPlanRequest) (ledger.Command, *ledger.Rejection) {
	anchor, badAnchor := TimeOf("anchor_time", m.GetAnchorTime())
	ends, badEnd := TimeOf("end_time", m.GetEndTime())
	c := walletCommand(ledger.OpSetPlan, tenant, m, &ledger.Terms{
		Name: m.GetPlan(), Starts: anchor, Ends: ends, Per: planPeriods.From(m.GetPeriod()), Zone: m.GetTimeZone(),
		Rollover: m.GetRolloverCapMinor(), Immediate: m.GetImmediate(), Free: m.GetFree(),
		Amends: true, Cleared: clearedTerms(m),
	})
	c.Amount, c.Currency, c.Priority, c.Kinds = m.GetAmountMinor(), m.GetCurrency(), uint16(min(m.GetPriority(), math.MaxUint16)), sortedNames(m.GetKinds())

	var badPrice *ledger.Rejection
	c.Price, badPrice = priceOf(cmp.Or(m, &cofferv1.SetPlanRequest{}).PriceMinor, m.GetPriceCurrency(), c.Currency)

	var contradiction *ledger.Rejection
	switch {
	case m.GetNeverEnds() && m.GetEndTime() != nil:
		contradiction = ledger.Invalid("never_ends", "true", "either end_time or never_ends", "cannot be combined with end_time")
	case m.GetAllKinds() && len(m.GetKinds()) > 0:
		contradiction = ledger.Invalid("all_kinds", "true", "either kinds or all_kinds", "cannot be combined with kinds")
	}
	return c, cmp.Or(badAnchor, badEnd, badPrice, contradiction)
}

// clearedTerms returns the terms for which a request states the zero value.
func clearedTerms(m *cofferv1.SetPlanRequest) (cleared ledger.PlanTerms) {
	m = cmp.Or(m, &cofferv1.SetPlanRequest{})

	for term, isCleared := range map[ledger.PlanTerms]bool{
		ledger.PlanRollover: m.RolloverCapMinor != nil && m.GetRolloverCapMinor() == 0,
		ledger.PlanPriority: m.Priority != nil && m.GetPriority() == 0,
		ledger.PlanFree:     m.Free != nil && !m.GetFree(),
		ledger.PlanKinds:    m.GetAllKinds(),
		ledger.PlanEnd:      m.GetNeverEnds(),
	} {
		if isCleared {
			cleared |= term
		}
	}
	return cleared
}

// EndPlanOf converts an EndPlan request to a command.
func EndPlanOf(tenant string, m *cofferv1.EndPlanRequest) (ledger.Command, *ledger.Rejection) {
	return walletCommand(ledger.OpEndPlan, tenant, m, &ledger.Terms{Name: m.GetPlan()}), nil
}

// nonBudgetPreviewOf returns the command to preview if m is for a wallet, an order or a charge.
func nonBudgetPreviewOf(tenant string, m *cofferv1.PreviewRequest) (ledger.Command, *ledger.Rejection) {
	switch of := m.GetOf().(type) {
	case *cofferv1.PreviewRequest_Grant:
		return GrantOf(tenant, of.Grant)
	case *cofferv1.PreviewRequest_VoidGrant:
		return VoidGrantOf(tenant, of.VoidGrant)
	case *cofferv1.PreviewRequest_UndoVoid:
		return UndoVoidOf(tenant, of.UndoVoid)
	case *cofferv1.PreviewRequest_UpdateGrant:
		return UpdateGrantOf(tenant, of.UpdateGrant)
	case *cofferv1.PreviewRequest_SetPlan:
		return SetPlanOf(tenant, of.SetPlan)
	case *cofferv1.PreviewRequest_EndPlan:
		return EndPlanOf(tenant, of.EndPlan)
	case *cofferv1.PreviewRequest_UpdateWallet:
		return UpdateWalletOf(tenant, of.UpdateWallet)
	case *cofferv1.PreviewRequest_MergeWallets:
		return MergeWalletsOf(tenant, of.MergeWallets)
	case *cofferv1.PreviewRequest_TransferCredits:
		return TransferCreditsOf(tenant, of.TransferCredits)
	case *cofferv1.PreviewRequest_ExtendGiftCard:
		return ExtendGiftCardOf(tenant, of.ExtendGiftCard)
	default:
		return CommandOf(tenant, m.GetCommand())
	}
}

// RefundOf converts a Refund request to a command. It rejects an amount without a refund ID, because the ledger would
// ignore that amount and refund the whole charge.
func RefundOf(tenant string, m *cofferv1.RefundRequest) (ledger.Command, *ledger.Rejection) {
	c := ChargeCommand(ledger.OpRefund, tenant, m)
	c.ID, c.Amount = m.GetRefundId(), m.GetAmountMinor()
	if c.Amount != 0 && c.ID == "" {
		return c, ledger.CheckID("refund_id", c.ID)
	}
	return c, nil
}

// previewedWallet converts one side of a preview's change of a wallet, which may be nil.
func previewedWallet(v *views.Budget) *cofferv1.Wallet {
	if v == nil {
		return nil
	}
	return WithPlans(WalletOf(&v.Budget, v.Total, v.Grants), &v.Buckets[0])
}

// WithPlans adds the recurring and scheduled grants of a wallet's bucket to m, with its end and its successor.
func WithPlans(m *cofferv1.Wallet, b *ledger.Bucket) *cofferv1.Wallet {
	m.MergedInto, m.ExpireTime = b.MergedInto().String(), Timestamp(b.End())
	m.ExpiringTotalMinor = max(b.ExpiringTotal(), m.GetExpiringMinor())

	for _, p := range b.Plans() {
		if !p.Recurring() {
			m.ScheduledGrants = append(m.ScheduledGrants, &cofferv1.ScheduledGrant{
				Grant: p.Name, AmountMinor: p.Amount, Priority: uint32(p.Priority), Kinds: p.Kinds, StartTime: Timestamp(p.Next), ExpireTime: Timestamp(p.Ends),
				Free: p.Free, PriceMinor: p.Price.Amount, PriceCurrency: p.Price.Currency, Overage: p.Overage,
			})
			continue
		}
		next := time.Time{}
		if p.Renews() {
			next = p.Next
		}
		m.Plans = append(m.Plans, &cofferv1.WalletPlan{
			Plan: p.Name, AmountMinor: p.Amount, Period: planPeriods.To(p.Cycle.Per), AnchorTime: Timestamp(p.Cycle.Anchor), TimeZone: p.Cycle.Zone,
			RolloverCapMinor: p.Rollover, Priority: uint32(p.Priority), Kinds: p.Kinds, EndTime: Timestamp(p.Ends), NextGrantTime: Timestamp(next), Grant: p.Current.Key,
			Free: p.Free, PriceMinor: p.Price.Amount, PriceCurrency: p.Price.Currency, ShortPeriodEndTime: Timestamp(p.ShortPeriodEnd()),
		})
	}
	return m
}
