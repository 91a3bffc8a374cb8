package ledger

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Policy holds a budget's settings. All can be updated while the budget is in use.
type Policy struct {
	LateCommit    LateCommit
	Exhaustion    Exhaustion
	OnUnavailable OnUnavailable
	// Risk selects the cases that freeze the budget.
	Risk Risk
	// SettleIntoDebt treats a settlement above its hold as delivered work, which DebtCap limits instead of Overdraft. A
	// late settlement may then exceed its hold too. That is the default.
	SettleIntoDebt bool
	// Zeros marks those of DebtCap, OverCommit and SettleIntoDebt whose zero value does not mean the default.
	Zeros StatedZeros
	// Automatic is set if Discount needs no code.
	Automatic  bool
	OverCommit OverCommit
	// ReversalSink is the budget that receives this budget's refunds once this budget is closed. If it is zero, they go
	// to this budget's unallocated bucket.
	ReversalSink BudgetID
	// MaxLifetime bounds the time from a reservation's creation to its expiry, including extensions.
	MaxLifetime time.Duration
	// Overdraft is how many minor units a new charge may take a wallet's available balance below zero. DebtCap is the
	// same limit for work that was already delivered; see [Policy.Debt].
	Overdraft, DebtCap int64
	// RefundGrace is how long credits refunded to an expired grant remain valid. With 0 they expire immediately,
	// except for money that an order returns, which gets 30 days.
	RefundGrace time.Duration
	// DisplayName is a human-readable name. It does not affect decisions.
	DisplayName string
	// Starts and Ends bound the interval [Starts, Ends) in which the budget accepts new reservations. Zero means
	// unbounded. Existing reservations are unaffected.
	Starts, Ends time.Time
	// AlertSpent and AlertDry are alert thresholds. The leader writes a THRESHOLD entry when AlertSpent percent of
	// the funds are spent, or when the budget would be exhausted within AlertDry. Zero disables an alert.
	AlertSpent int32
	AlertDry   time.Duration
	// Retention is how long entries and settled orders are kept before they are archived. Zero means the node's
	// default.
	Retention time.Duration
	// Region is set if the budget is one region's share of a multi-region budget. Each region then has a budget with
	// the same name and separate funds.
	Region string
	// AlertBelow and each of MoreAlerts make a wallet write a THRESHOLD entry when spending leaves it below that amount; see
	// [Budget.Alerts]. Zero and nil disable them.
	AlertBelow int64
	MoreAlerts *MoreAlerts
	// Discount is what a campaign takes off a cart, as canonical text that the ledger does not interpret.
	Discount string
}

// Bounds of discounts.
const (
	maxDiscountBytes = 4 << 10
	// MaxAutomatic is the maximum number of a tenant's automatic campaigns that have not ended.
	MaxAutomatic = 25
)

// Changes is the set of fields that an UPDATE changes, with one bit per element of budgetFields.
type Changes uint32

// Fields that an UPDATE can change.
const (
	ChangeLateCommit Changes = 1 << iota
	ChangeExhaustion
	ChangeOnUnavailable
	changeOverCommitPercent
	changeOverCommitAmount
	ChangeReversalSink
	ChangeMaxLifetime
	ChangeLimits
	ChangeDisplayName
	ChangeStarts
	ChangeEnds
	ChangeAlertSpent
	ChangeAlertDry
	ChangeRisk
	ChangeRetention
	ChangeRegion
	ChangeOverdraft
	ChangeDebtCap
	ChangeRefundGrace
	ChangeAlertBelow
	ChangeSettleIntoDebt
	changeDiscountText
	changeAutomatic
	ChangeMoreAlerts

	ChangeOverCommit = changeOverCommitPercent | changeOverCommitAmount
	ChangeDiscount   = changeDiscountText | changeAutomatic
)

// budgetField describes an updatable field of a budget: its request name, how to format it for canonical requests and
// histories, and how to copy it.
type budgetField struct {
	name string
	text func(*Budget) string
	copy func(to, from *Budget)
}

// fieldOf builds a budgetField from a function that returns a pointer to the field and a function that formats it.
func fieldOf[T any](name string, field func(*Budget) *T, text func(T) string) budgetField {
	return budgetField{name, func(b *Budget) string { return text(*field(b)) }, func(to, from *Budget) { *field(to) = *field(from) }}
}

// budgetFields is in the bit order of Changes. The names and formats are stored in receipts and must never change.
// Append new fields at the end.
var budgetFields = [...]budgetField{
	fieldOf("policy.late_commit", func(b *Budget) *LateCommit { return &b.Policy.LateCommit }, LateCommit.String),
	fieldOf("policy.exhaustion", func(b *Budget) *Exhaustion { return &b.Policy.Exhaustion }, Exhaustion.String),
	fieldOf("policy.on_unavailable", func(b *Budget) *OnUnavailable { return &b.Policy.OnUnavailable }, OnUnavailable.String),
	fieldOf("policy.over_commit.percent", func(b *Budget) *int32 { return &b.Policy.OverCommit.Percent }, formatInt32),
	fieldOf("policy.over_commit.amount_minor", func(b *Budget) *int64 { return &b.Policy.OverCommit.Amount }, itoa).withZero(ZeroOverCommit),
	fieldOf("policy.reversal_sink", func(b *Budget) *BudgetID { return &b.Policy.ReversalSink }, BudgetID.String),
	fieldOf("policy.max_lifetime_ms", func(b *Budget) *time.Duration { return &b.Policy.MaxLifetime }, milliseconds),
	fieldOf("limits", func(b *Budget) *[]string { return &b.Limits }, func(names []string) string { return strings.Join(names, ",") }),
	fieldOf("display_name", func(b *Budget) *string { return &b.Policy.DisplayName }, func(s string) string { return s }),
	fieldOf("start_time", func(b *Budget) *time.Time { return &b.Policy.Starts }, formatTime),
	fieldOf("end_time", func(b *Budget) *time.Time { return &b.Policy.Ends }, formatTime),
	fieldOf("alert_spent_percent", func(b *Budget) *int32 { return &b.Policy.AlertSpent }, formatInt32),
	fieldOf("alert_dry_within_ms", func(b *Budget) *time.Duration { return &b.Policy.AlertDry }, milliseconds),
	fieldOf("policy.risk", func(b *Budget) *Risk { return &b.Policy.Risk }, Risk.String),
	fieldOf("policy.retention_ms", func(b *Budget) *time.Duration { return &b.Policy.Retention }, milliseconds),
	fieldOf("policy.region", func(b *Budget) *string { return &b.Policy.Region }, func(s string) string { return s }),
	fieldOf("policy.overdraft_minor", func(b *Budget) *int64 { return &b.Policy.Overdraft }, itoa),
	fieldOf("policy.debt_cap_minor", func(b *Budget) *int64 { return &b.Policy.DebtCap }, itoa).withZero(ZeroDebtCap),
	fieldOf("policy.refund_grace_ms", func(b *Budget) *time.Duration { return &b.Policy.RefundGrace }, milliseconds),
	fieldOf("policy.alert_below_minor", func(b *Budget) *int64 { return &b.Policy.AlertBelow }, itoa),
	fieldOf("policy.settle_into_debt", func(b *Budget) *bool { return &b.Policy.SettleIntoDebt }, strconv.FormatBool).withZero(ZeroSettleIntoDebt),
	fieldOf("discount", func(b *Budget) *string { return &b.Policy.Discount }, func(s string) string { return s }),
	fieldOf("discount.automatic", func(b *Budget) *bool { return &b.Policy.Automatic }, strconv.FormatBool),
	fieldOf("policy.more_alerts_below_minor", func(b *Budget) **MoreAlerts { return &b.Policy.MoreAlerts }, (*MoreAlerts).String),
}

// The number of leading elements of budgetFields that version 1 of the canonical form includes, by command.
const (
	createFieldsV1 = 7  // CREATE
	updateFieldsV1 = 13 // UPDATE
)

// walletFieldsFrom is the index in budgetFields of the first field that applies only to wallets. The canonical form of
// CREATE has the fields from there on in different positions.
const walletFieldsFrom = 16

func formatInt32(v int32) string { return itoa(int64(v)) }

func milliseconds(d time.Duration) string { return itoa(d.Milliseconds()) }

// budgetFieldNames returns the names of budgetFields.
func budgetFieldNames() []string {
	names := make([]string, len(budgetFields))
	for i := range budgetFields {
		names[i] = budgetFields[i].name
	}
	return names
}

// Texts returns the budget's updatable fields as strings, in the bit order of Changes.
func (b *Budget) Texts() []string {
	texts := make([]string, len(budgetFields))
	for i := range budgetFields {
		texts[i] = budgetFields[i].text(b)
	}
	return texts
}

// asBudget returns a budget with the command's policy and limits.
func (c *Command) asBudget() *Budget { return &Budget{Policy: c.Policy, Limits: c.Limits} }

// formatTime formats t for errors and canonical requests. It returns "" for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// checkOpen rejects new spending if the budget is revoked, frozen, closed or outside its schedule.
func (b *Budget) checkOpen(now time.Time) *Rejection {
	switch p := &b.Policy; {
	case b.Revoked:
		return b.refuseRevoked()
	case b.State == BudgetFrozen:
		return &Rejection{Code: BudgetFrozenCode, State: b.State.String(), Message: b.label() + " is frozen"}
	case b.State == BudgetClosed:
		return &Rejection{Code: BudgetClosedCode, State: b.State.String(), Message: b.label() + " is closed"}
	case now.Before(p.Starts):
		return &Rejection{Code: BudgetNotStarted, State: b.State.String(), Limit: "from " + formatTime(p.Starts) + " on", Message: b.label() + " has not started"}
	case !p.Ends.IsZero() && !now.Before(p.Ends):
		return &Rejection{Code: BudgetEnded, State: b.State.String(), Limit: "before " + formatTime(p.Ends), Message: b.label() + " has ended"}
	}
	return nil
}

// checkVersion rejects an update whose sender has seen another version of b.
func (b *Budget) checkVersion(c *Command) *Rejection {
	outdated := func(field string, seen uint64) *Rejection {
		return &Rejection{
			Code: BudgetChanged, Field: field, Value: itoa(int64(seen)), Limit: itoa(int64(b.Version)), State: b.State.String(),
			Message: "is not the current version of " + b.label(),
		}
	}

	switch {
	case c.Version != 0 && c.Version != b.Version:
		return outdated("version", c.Version)
	case c.ExpectedVersion != nil && *c.ExpectedVersion != b.Version:
		return outdated("expected_version", *c.ExpectedVersion)
	}
	return nil
}

// update applies the fields that c.Changes selects.
func update(v *BudgetView, c *Command) BudgetDecision {
	b := *v.Budget
	if b.State == BudgetClosed {
		return illegalBudgetState(v.Budget, c, "OPEN or FROZEN")
	}
	if r := b.checkVersion(c); r != nil {
		return BudgetDecision{Rejection: r}
	}
	requested := c.asBudget()
	for i := range budgetFields {
		if c.Changes&(1<<i) != 0 {
			budgetFields[i].copy(&b, requested)
		}
	}
	r := cmp.Or(b.Policy.checkTimes(), b.Policy.checkDiscount(b.Kind))
	if r == nil && c.Changes&ChangeRegion != 0 {
		r = b.checkRegionChange(v.Budget.Policy.Region)
	}
	if r == nil && c.Changes&ChangeReversalSink != 0 {
		r = checkSink(&b, v.Sink)
	}
	if r == nil && c.Changes&ChangeLimits != 0 {
		r = checkLimitList(b.Limits, v.Limits, b.Currency)
	}
	if r != nil {
		return BudgetDecision{Rejection: r}
	}
	if c.Changes&walletChanges != 0 {
		return updateWallet(v, c, &b)
	}
	return appendMarker(v, c, EntryUpdate, &b)
}

// checkTimes rejects an end time that is not after the start time.
func (p *Policy) checkTimes() *Rejection {
	if p.Starts.IsZero() || p.Ends.IsZero() || p.Starts.Before(p.Ends) {
		return nil
	}
	return Invalid("end_time", formatTime(p.Ends), "after "+formatTime(p.Starts), "is not after the start")
}

// checkDiscount rejects a discount that a budget of the given kind cannot store.
func (p *Policy) checkDiscount(kind BudgetKind) *Rejection {
	switch {
	case len(p.Discount) > maxDiscountBytes:
		return Invalid("discount", fmt.Sprint(len(p.Discount), " bytes"), fmt.Sprint(maxDiscountBytes, " bytes"), "exceeds the maximum size")
	case p.Discount == "" && p.Automatic:
		return Invalid("discount.automatic", "true", "false", "requires a discount")
	case p.Discount != "" && kind == KindWallet:
		return Invalid("discount", "set", "none", "is for campaigns only")
	}
	return nil
}

// ChangesDiscount reports whether the command gives a campaign a discount, replaces it or removes it.
func (c *Command) ChangesDiscount() bool {
	return c.Op == OpCreate && c.Policy.Discount != "" || c.Op == OpUpdate && c.Changes&ChangeDiscount != 0
}

// checkSink rejects a reversal sink that cannot receive b's money. sink is nil if it does not exist.
func checkSink(b, sink *Budget) *Rejection {
	id := b.Policy.ReversalSink
	switch {
	case id.IsZero():
		return nil
	case b.Kind == KindWallet:
		return walletSinkRejection(id)
	case sink == nil:
		r := BudgetMissing(id)
		r.Field = "policy.reversal_sink"
		return r
	case sink.Currency != b.Currency:
		return &Rejection{
			Code: CurrencyMismatch, Field: "policy.reversal_sink", Value: sink.Currency,
			Limit: b.Currency, Message: "has a different currency",
		}
	case sink.Kind != KindPromotion:
		return &Rejection{
			Code: BudgetKindMismatch, Field: "policy.reversal_sink", Value: id.String(), Limit: "a budget of kind PROMOTION",
			Message: "is of kind " + sink.Kind.String(),
		}
	}
	return nil
}

func walletSinkRejection(id BudgetID) *Rejection {
	return Invalid("policy.reversal_sink", id.String(), "empty", "is not supported for a wallet, which keeps its own refunds")
}
