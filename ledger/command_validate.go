package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Validate rejects a command with a missing, malformed or out-of-range field. It does not depend on state. The
// command must be normalized.
func (c *Command) Validate() *Rejection {
	if !c.Op.Valid() {
		return Invalid("operation", fmt.Sprint(uint8(c.Op)), "a known operation", "is unknown")
	}
	if r := checkOptionalID("correlation_id", c.Correlation); r != nil {
		return r
	}
	if r := c.checkCaller(); r != nil {
		return r
	}
	if r := c.checkRedemption(); r != nil {
		return r
	}
	if c.Op.OnBudget() {
		return c.validateBudget()
	}
	if c.Op.OnOrder() {
		return c.validateCart()
	}
	if c.Op == OpAdjust && c.Step == nil {
		return Invalid("operation", c.Op.String(), "HOLD_ORDER", "is internal")
	}
	if r := c.Key.check(); r != nil {
		return r
	}
	if r := c.checkKeyKind(); r != nil {
		return r
	}
	if c.Attempt > MaxAttempts {
		return Invalid("attempt", fmt.Sprint(c.Attempt), fmt.Sprintf("1 to %d", MaxAttempts), "is out of range")
	}
	if !c.Budget.IsZero() || c.Op.Opens() && !c.HasCode() {
		field := "budget"
		if c.Key.IsCharge() || c.Wallet {
			field = "wallet"
		}
		if r := c.Budget.check(field); r != nil {
			return r
		}
	}
	return c.validateOrder()
}

// idField returns the name of the request field that carries a command's ID.
func idField(op Op) string {
	switch op {
	case OpCommit:
		return "payment_id"
	case OpReverse, OpReinstate, OpRefund:
		return "refund_id"
	case OpResolve:
		return "id"
	default:
		return "operation_id"
	}
}

func (c *Command) validateOrder() *Rejection {
	check := checkOptionalID
	if c.Op == OpReverse || c.Op == OpReinstate {
		check = checkID
	}
	if r := check(idField(c.Op), c.ID); r != nil {
		return r
	}
	if r := c.checkOptions(); r != nil {
		return r
	}
	if c.Stage != 0 {
		if r := c.validateTotal(); r != nil {
			return r
		}
	}
	switch c.Op {
	case OpReserve, OpHold, OpCharge:
		return c.validateOpening()
	case OpRefund:
		return c.checkRefund()
	case OpReclaimCharge:
		return c.checkNoID(c.Op)
	case OpSettle:
		if c.Amount == 0 && !c.Partial { // for a Settle, 0 means zero cost rather than the whole hold
			return nil
		}
		return checkAmount("amount_minor", c.Amount)
	case OpExtend:
		return checkTTL(c.TTL)
	case OpCommit:
		if c.Amount < 0 {
			return Invalid("amount_minor", itoa(c.Amount), "0 (the full held amount) to 9223372036854775807 minor units", "is negative")
		}
		if c.Partial && c.Amount == 0 && !c.exact() {
			return Invalid("amount_minor", "0", "1 to 9223372036854775807 minor units", "must be positive for a partial commit")
		}
		return c.validateCommitQuote()
	case OpReclaim:
		if c.Amount < 0 {
			return Invalid("amount_minor", itoa(c.Amount), "0 (the full released or expired amount) to 9223372036854775807 minor units", "is negative")
		}
	case OpReverse:
		return c.validateReverse()
	case OpResolve:
		return c.validateResolve()
	}
	return nil
}

// validateOpening checks a command that opens an attempt.
func (c *Command) validateOpening() *Rejection {
	if r := c.checkCost(); r != nil {
		return r
	}
	if r := CheckUnit("currency", c.Currency); r != nil {
		return r
	}
	if r := CheckAttributes(c.Attributes); r != nil {
		return r
	}
	if r := c.checkNoID(c.Op); r != nil || c.Op == OpCharge {
		return r
	}
	if c.Op == OpReserve && c.Quote != nil {
		if r := c.Quote.validate(c.Amount); r != nil {
			return r
		}
	}
	return checkTTL(c.TTL)
}

// checkNoID rejects an ID on a command that may happen only once per attempt. The ID would be part of the idempotency
// key, so a second command with another ID would not be recognized as a duplicate.
func (c *Command) checkNoID(op Op) *Rejection {
	if c.ID == "" {
		return nil
	}
	return Invalid("id", Excerpt(c.ID), "empty for "+op.String(), "is not valid for a "+strings.ToLower(op.String()))
}

// The operations whose outcome a caller can ask for.
var (
	resolvableOnOrders  = []Op{OpReserve, OpCommit, OpExtend, OpRelease, OpReclaim, OpReverse, OpReinstate}
	resolvableOnCharges = []Op{OpCharge, OpRefund, OpReclaimCharge, OpHold, OpSettle, OpExtend, OpRelease}
)

// listOps returns a text such as "HOLD, SETTLE or RELEASE", for at least two operations.
func listOps(ops []Op) string {
	names := make([]string, len(ops))
	for i, op := range ops {
		names[i] = op.String()
	}

	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

func (c *Command) validateResolve() *Rejection {
	resolvable := resolvableOnOrders
	if c.Key.IsCharge() {
		resolvable = resolvableOnCharges
	}
	if !slices.Contains(resolvable, c.Target) {
		return Invalid("operation", c.Target.String(), listOps(resolvable), "cannot be resolved")
	}

	switch c.Target {
	case OpReverse, OpReinstate:
		return checkID("id", c.ID)
	case OpReserve, OpHold, OpCharge, OpReclaimCharge:
		return c.checkNoID(c.Target)
	default:
		return nil
	}
}

func (c *Command) validateBudget() *Rejection {
	if r := c.Budget.check("budget"); r != nil {
		return r
	}
	if c.Op != OpCreate && c.Op != OpBreakage {
		if r := checkID("idempotency_key", c.ID); r != nil {
			return r
		}
	}
	switch c.Op {
	case OpFund, OpDefund:
		if r := checkAmount("amount_minor", c.Amount); r != nil {
			return r
		}
		if r := CheckUnit("currency", c.Currency); r != nil || c.Op == OpDefund {
			return r
		}
		return c.checkTerms()
	case OpVoidGrant, OpUndoVoid, OpUpdateGrant, OpSetPlan, OpEndPlan:
		return c.checkGrantCommand()
	case OpTransferCredits:
		return c.checkTransferCredits()
	case OpCreate:
		return c.validateCreate()
	case OpClose:
		if c.Terms != nil {
			return c.MergeInto().check("into")
		}
	case OpReshard:
		return checkBuckets(c.Buckets)
	case OpMove:
		return c.validateMove()
	case OpUpdate:
		if c.Changes == 0 || c.Changes >= 1<<len(budgetFields) {
			return Invalid("update", "nothing", "one or more of "+strings.Join(budgetFieldNames(), ", "), "changes no field")
		}
		return c.validatePolicy(c.Changes)
	}
	return nil
}

// checkLimitNames checks the names of limits that a budget lists.
func checkLimitNames(names []string) *Rejection {
	if len(names) > MaxLimits {
		return Invalid("limits", fmt.Sprint(len(names)), fmt.Sprint(MaxLimits), "exceeds the maximum count")
	}
	for i, name := range names {
		if r := checkID("limits", name); r != nil {
			return r
		}
		if i > 0 && names[i-1] >= name {
			return Invalid("limits", Excerpt(name), "each limit once, sorted", "is repeated or out of order")
		}
	}
	return nil
}

func checkBuckets(n int) *Rejection {
	if n < 1 || n > MaxBuckets {
		return Invalid("buckets", itoa(int64(n)), "1 to 256", "is out of range")
	}
	return nil
}

func (c *Command) validateMove() *Rejection {
	switch {
	case c.From > Unallocated:
		return Invalid("from", itoa(int64(c.From)), "0 to 256", "is out of range")
	case c.To >= MaxBuckets:
		return Invalid("to", itoa(int64(c.To)), "0 to 255", "is out of range")
	case c.From == c.To:
		return Invalid("to", itoa(int64(c.To)), "a bucket other than from", "is the same bucket")
	}
	return checkAmount("amount_minor", c.Amount)
}

func (c *Command) validateCreate() *Rejection {
	if r := CheckTenant("tenant", c.Budget.Tenant); r != nil {
		return r
	}
	if r := CheckUnit("currency", c.Currency); r != nil {
		return r
	}
	if r := checkBuckets(c.Buckets); r != nil {
		return r
	}
	if r := c.validateKind(); r != nil {
		return r
	}
	return c.validatePolicy(^Changes(0))
}

// validatePolicy checks the command's policy and limits, given the set of fields that the command supplies.
func (c *Command) validatePolicy(supplied Changes) *Rejection {
	if r := checkLimitNames(c.Limits); r != nil {
		return r
	}
	p := &c.Policy
	if p.LateCommit > LateCase || p.Exhaustion > Strict || p.OnUnavailable > SkipBenefit || p.Risk > RiskStrict {
		return Invalid("policy", fmt.Sprintf("%d/%d/%d/%d", p.LateCommit, p.Exhaustion, p.OnUnavailable, p.Risk), "a known policy", "is unknown")
	}
	if p.Region != "" {
		if r := CheckRegion("policy.region", p.Region); r != nil {
			return r
		}
	}
	if o := p.OverCommit; o.Percent < 0 || o.Percent > 1000 {
		return Invalid("policy.over_commit.percent", itoa(int64(o.Percent)), "0 to 1000", "is out of range")
	} else if o.Amount < 0 {
		return Invalid("policy.over_commit.amount_minor", itoa(o.Amount), "0 or more", "is negative")
	}
	if d := p.MaxLifetime; supplied&ChangeMaxLifetime != 0 && (d < time.Second || d > MaxLifetimeLimit) {
		return Invalid("policy.max_lifetime", d.String(), "1s to "+MaxLifetimeLimit.String(), "is out of range")
	}
	if p.ReversalSink != (BudgetID{}) {
		if r := p.ReversalSink.check("policy.reversal_sink"); r != nil {
			return r
		}
		if p.ReversalSink.Tenant != c.Budget.Tenant {
			return BudgetMissing(p.ReversalSink)
		}
		if p.ReversalSink == c.Budget {
			return Invalid("policy.reversal_sink", p.ReversalSink.String(), "another budget, or empty for the unallocated bucket", "is the budget itself")
		}
	}
	if r := checkOptionalID("display_name", p.DisplayName); r != nil {
		return r
	}
	if p.AlertSpent < 0 || p.AlertSpent > 100 {
		return Invalid("alert_spent_percent", itoa(int64(p.AlertSpent)), "1 to 100, 0 for none", "is out of range")
	}
	if p.AlertDry < 0 || p.AlertDry > MaxLifetimeLimit {
		return Invalid("alert_dry_within", p.AlertDry.String(), "up to "+MaxLifetimeLimit.String()+", 0s for none", "is out of range")
	}
	if p.Retention != 0 && (p.Retention < MinRetention || p.Retention > MaxRetention) {
		return Invalid("policy.retention", p.Retention.String(), MinRetention.String()+" to "+MaxRetention.String()+", 0s for the server's default", "is out of range")
	}
	return cmp.Or(p.checkTimes(), p.checkDiscount(c.Kind), p.MoreAlerts.check())
}

// validateKind checks the settings that depend on whether the budget is a wallet.
func (c *Command) validateKind() *Rejection {
	p := &c.Policy
	switch {
	case c.Kind > KindWallet:
		return Invalid("kind", fmt.Sprint(uint8(c.Kind)), "PROMOTION or WALLET", "is unknown")
	case c.Kind == KindWallet && c.Buckets != 1:
		return Invalid("buckets", itoa(int64(c.Buckets)), "1", "is not valid for a wallet")
	case c.Kind != KindWallet && p.RefundGrace != 0:
		return Invalid("policy.refund_grace", p.RefundGrace.String(), "0s", "is for wallets only")
	case c.Kind != KindWallet && p.SettleIntoDebt:
		return Invalid("policy.settle_into_debt", "true", "false", "is for wallets only")
	case p.RefundGrace < 0 || p.RefundGrace > MaxLifetimeLimit:
		return Invalid("policy.refund_grace", p.RefundGrace.String(), "0s to "+MaxLifetimeLimit.String(), "is out of range")
	case c.Kind == KindWallet && p.ReversalSink != (BudgetID{}):
		return walletSinkRejection(p.ReversalSink)
	}
	for _, f := range [...]struct {
		name string
		v    int64
	}{
		{"policy.overdraft_minor", p.Overdraft},
		{"policy.debt_cap_minor", p.DebtCap},
		{"policy.alert_below_minor", p.AlertBelow},
		{"policy.more_alerts_below_minor", cmp.Or(p.MoreAlerts.List()...)}, // the highest
	} {
		if c.Kind != KindWallet && f.v != 0 {
			return Invalid(f.name, itoa(f.v), "0", "is for wallets only")
		}
		if f.v < 0 || f.v > MaxSum {
			return Invalid(f.name, itoa(f.v), fmt.Sprintf("0 to %d minor units", int64(MaxSum)), "is out of range")
		}
	}
	return nil
}

// checkTTL rejects a TTL that would truncate to zero milliseconds. The budget sets the upper bound.
func checkTTL(d time.Duration) *Rejection {
	if d < time.Millisecond {
		return Invalid("ttl", d.String(), "1ms up to the budget's maximum lifetime", "must be positive")
	}
	return nil
}

// checkRedemption checks Command.Grant, if there is one.
func (c *Command) checkRedemption() *Rejection {
	grant := c.Grant
	if grant == nil {
		return nil
	}

	order, _ := grant.PayingOrder()
	paysForIt := order == c.Key && grant.Amount == c.Amount && grant.Currency == c.Currency
	if c.Op != OpReserve || grant.Op != OpFund || !paysForIt {
		return Invalid("grant", Excerpt(grant.ID), "the FUND that this RESERVE pays for", "does not belong to the command")
	}
	return grant.Validate()
}
